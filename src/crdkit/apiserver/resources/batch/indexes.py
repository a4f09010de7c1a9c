"""The completion indexes of Indexed Jobs, written as increasing intervals such as ``1,3-5``."""

from collections.abc import Iterable
from itertools import pairwise

from crdkit.apimachinery.gocompat import fmt, numeric


class IndexesError(ValueError):
    """A string of Job completion indexes, such as ``1,3-5``, is malformed or out of range."""


def parse_indexes(string: str, completions: int) -> list[range]:
    """Parse Job completion indexes such as ``1,3-5`` into ranges.

    Raises `IndexesError` unless they are well-formed, increasing and less than ``completions``.
    """
    intervals, previous = [], -1
    for fragment in string.split(",") if string else ():
        if fragment.count("-") > 1:
            raise IndexesError(
                f"the fragment {fmt.quote(fragment)} violates the requirement that an index interval can have at most "
                "two parts separated by '-'"
            )
        bounds = [_parse_index(bound, completions) for bound in fragment.split("-")]
        for before, after in (*pairwise(bounds), (previous, bounds[0])):
            if before >= after:
                raise IndexesError(f"non-increasing order, previous: {before}, current: {after}")
        previous = bounds[-1]
        intervals.append(range(bounds[0], previous + 1))
    return intervals


def first_overlap(intervals: Iterable[range]) -> int | None:
    """Return the lowest Job completion index that is in two intervals, or None: ``1-4`` and ``3-5`` give 3."""
    ordered = sorted(intervals, key=lambda interval: interval.start)
    return next((after.start for before, after in pairwise(ordered) if after.start < before.stop), None)


def _parse_index(string: str, completions: int) -> int:
    try:
        index = numeric.atoi(string)
    except ValueError as error:
        raise IndexesError(f"cannot convert string to integer for index: {fmt.quote(string)}") from error
    if index >= completions:
        raise IndexesError(f"too large index: {fmt.quote(string)}")
    return index
