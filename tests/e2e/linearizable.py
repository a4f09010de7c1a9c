"""A linearizability checker for the history of one object.

A history is linearizable if each operation appears to take effect at one instant between its request and its
response. This is Wing and Gong's backtracking search with Lowe's memoization.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

ABSENT: Final = -1
"""The state of an object that does not exist. Any other state is the value last written."""

Step = Callable[[int], int | None]
"""Maps a state to the next one, or to None if the observed response is impossible in that state."""


@dataclass(frozen=True)
class Operation:
    """One request. If ``completed`` is infinite, it may have taken effect at any later time, or never."""

    step: Step
    invoked: float
    completed: float
    description: str = ""

    @property
    def known(self) -> bool:
        return self.completed != math.inf


def is_linearizable(operations: Sequence[Operation]) -> bool:
    ordered = sorted(operations, key=lambda operation: operation.invoked)
    known = sum(1 << number for number, operation in enumerate(ordered) if operation.known)
    initial = (0, ABSENT)
    visited, stack = {initial}, [initial]
    while stack:
        done, state = stack.pop()
        if done & known == known:
            return True
        for number in _candidates(ordered, done):
            after = ordered[number].step(state)
            node = (done | 1 << number, after)
            if after is not None and node not in visited:
                visited.add(node)
                stack.append(node)
    return False


def _candidates(ordered: Sequence[Operation], done: int) -> list[int]:
    """Return the indexes of the pending operations that were invoked before any pending operation completed."""
    indexes: list[int] = []
    first_completion = math.inf
    for number, operation in enumerate(ordered):
        if done >> number & 1:
            continue
        if operation.invoked > first_completion:
            break
        indexes.append(number)
        first_completion = min(first_completion, operation.completed)
    return [number for number in indexes if ordered[number].invoked <= first_completion]


# The sequential model of an object


def read(value: int) -> Step:
    return lambda state: state if state == value else None


def create(number: int) -> Step:
    return lambda state: number if state == ABSENT else None


def update(expected: int, number: int) -> Step:
    return lambda state: number if state == expected else None


def delete() -> Step:
    return lambda state: None if state == ABSENT else ABSENT


def conflict(*, expected: int = ABSENT) -> Step:
    """Model a 409 response: the object exists, and its value is not ``expected``."""
    return lambda state: None if state in (ABSENT, expected) else state
