"""Tests of the linearizability checker itself."""

from __future__ import annotations

import math

import pytest

from tests.e2e.linearizable import ABSENT, Operation, conflict, create, delete, is_linearizable, read, update

CREATE = Operation(create(1), 0, 1)

HISTORIES = {
    "a read that overlaps a write may miss it": (True, [Operation(read(ABSENT), 0.5, 2), CREATE]),
    "a read after a write must see it": (False, [CREATE, Operation(read(ABSENT), 1.5, 2)]),
    "reads are monotonic": (
        False,
        [CREATE, Operation(update(1, 2), 2, 9), Operation(read(2), 3, 4), Operation(read(1), 5, 6)],
    ),
    "one of two updates conflicts": (
        True,
        [CREATE, Operation(update(1, 2), 2, 4), Operation(conflict(expected=1), 2, 4), Operation(read(2), 5, 6)],
    ),
    "two updates of one state cannot both succeed": (
        False,
        [CREATE, Operation(update(1, 2), 2, 4), Operation(update(1, 3), 2, 4)],
    ),
    "a write of unknown outcome may have succeeded": (
        True,
        [CREATE, Operation(update(1, 2), 2, math.inf), Operation(read(2), 5, 6)],
    ),
    "a write of unknown outcome may have failed": (
        True,
        [CREATE, Operation(update(1, 2), 2, math.inf), Operation(read(1), 5, 6)],
    ),
    "a write cannot take effect before it is invoked": (
        False,
        [CREATE, Operation(update(1, 2), 9, math.inf), Operation(read(2), 5, 6)],
    ),
    "a deleted object cannot be read": (False, [CREATE, Operation(delete(), 2, 3), Operation(read(1), 4, 5)]),
}


@pytest.mark.parametrize("name", HISTORIES)
def test_histories(name: str) -> None:
    expected, history = HISTORIES[name]
    assert is_linearizable(history) == expected
