"""Cooperative scheduling for long loops that have to run on the event loop."""

import asyncio
from collections.abc import Iterable
from time import perf_counter
from typing import Final, Self

SLICE_SECONDS: Final = 0.005


class _TimeSliced[T]:
    # Not an async generator, which would have to be closed when a loop exits early.

    def __init__(self, items: Iterable[T]) -> None:
        self._items = iter(items)
        self._deadline = perf_counter() + SLICE_SECONDS

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> T:
        for item in self._items:
            if perf_counter() >= self._deadline:
                await asyncio.sleep(0)
                self._deadline = perf_counter() + SLICE_SECONDS
            return item
        raise StopAsyncIteration


def time_sliced[T](items: Iterable[T]) -> _TimeSliced[T]:
    """Wrap ``items`` for ``async for``, so that a long CPU-bound loop lets other tasks run every few milliseconds.

    Those tasks run between items, so pass a copy of any collection that they may modify.
    """
    return _TimeSliced(items)
