"""Predicts the next write of a client that rewrites an object at long intervals."""

from bisect import bisect_right
from collections.abc import Sequence
from heapq import nlargest
from itertools import pairwise
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apiserver.test_hooks.matching import WRITE_VERBS
from crdkit.apiserver.trace.entries import Origin, RequestEntry

_BACKOFF: Final = 2
"""The factor by which the pause of a client that retries grows."""
_MARGIN: Final = 1.15


def next_write_time(writes: Sequence[RequestEntry], requests: Sequence[RequestEntry]) -> float:
    """Return the Unix time by which each loop among some writes would have written again, or 0 if they show none.

    A loop has at least two pauses between writes of one object. A pause in which the test has written anything does not
    count, since the write after it may be a reaction. ``requests`` are all requests of the same period.
    """
    steps = [request.time for request in requests if request.origin is Origin.TEST and request.info.verb in WRITE_VERBS]
    due = 0.0
    for series in grouped(writes, _writer_and_object).values():
        times = pairwise(write.time for write in series)
        pauses = [end - start for start, end in times if bisect_right(steps, start) == bisect_right(steps, end)]
        if len(pauses) > 1:
            longest, second = nlargest(2, pauses)
            due = max(due, series[-1].time + min(longest, second * _BACKOFF) * _BACKOFF * _MARGIN)
    return due


def _writer_and_object(write: RequestEntry) -> tuple[str, ...]:
    info = write.info
    return write.user, write.agent, info.group, info.resource, info.namespace, write.effects.generate_name or write.name
