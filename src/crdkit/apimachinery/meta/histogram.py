"""Latency histograms that can be updated without importing the Prometheus client."""

from bisect import bisect_left
from collections.abc import Collection, Iterator, Sequence


class Histogram:
    """The count, sum and bucket counts of durations. ``bounds`` are the ascending upper bounds in seconds."""

    __slots__ = ("bounds", "buckets", "count", "seconds")

    def __init__(self, bounds: Sequence[float]) -> None:
        self.bounds = bounds
        self.count = 0
        self.seconds = 0.0
        self.buckets = [0] * (len(bounds) + 1)

    def observe(self, seconds: float) -> None:
        """Record one duration."""
        self.count += 1
        self.seconds += seconds
        self.buckets[bisect_left(self.bounds, seconds)] += 1


def cumulative(histograms: Sequence[Histogram], exposed: Collection[float]) -> Iterator[tuple[str, float]]:
    """Add up histograms that have the same buckets, and yield the result as Prometheus ``(le, count)`` pairs.

    Only the upper bounds in ``exposed`` are yielded, followed by ``+Inf``.
    """
    total = 0
    for index, bound in enumerate(histograms[0].bounds):
        total += sum(histogram.buckets[index] for histogram in histograms)
        if bound in exposed:
            yield f"{bound:g}", total
    yield "+Inf", sum(histogram.count for histogram in histograms)
