"""Benchmark results, and a timer for short functions."""

import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

_MIN_ROUNDS: Final = 3


class Skipped(Exception):
    """A prerequisite of the benchmark is missing. The message names it."""


@dataclass(frozen=True, slots=True)
class Row:
    """One result, and the value that it should not exceed."""

    name: str
    value: float
    unit: str
    goal: float | None = None


def microseconds(action: Callable[[], object], seconds: float) -> float:
    """Return the duration of one call, as the median over rounds of about 10 ms to reduce noise."""
    action()
    start = time.perf_counter()
    action()
    calls = max(1, int(0.01 / max(time.perf_counter() - start, 1e-7)))
    samples: list[float] = []
    end = time.perf_counter() + seconds
    while len(samples) < _MIN_ROUNDS or time.perf_counter() < end:
        start = time.perf_counter()
        for _ in range(calls):
            action()
        samples.append((time.perf_counter() - start) / calls)
    return sorted(samples)[len(samples) // 2] * 1e6
