"""The garbage collector's decision for each combination of owner states."""

from __future__ import annotations

from typing import Any

import pytest

from crdkit.controllers.garbage_collection.decision import (
    KEEP,
    Decision,
    Delete,
    Dependents,
    Finish,
    Owner,
    Release,
    Standing,
    decide,
)

A, B, C = "a", "b", "c"
LIVING, WAITING, ABSENT, IMPOSSIBLE = Standing.LIVING, Standing.WAITING, Standing.ABSENT, Standing.IMPOSSIBLE

NONE = Dependents()
SOME = Dependents(some=True)
BLOCKED = Dependents(some=True, blocking=True)
CYCLE = Dependents(some=True, blocking=True, waiting=True)


def owned(*states: Standing) -> list[Owner]:
    return [Owner(uid, state) for uid, state in zip((A, B, C), states, strict=False)]


@pytest.mark.parametrize(
    ("owners", "dependents", "expected"),
    [
        # No owners, or all present
        ((), NONE, KEEP),
        ((), BLOCKED, KEEP),
        ((LIVING,), NONE, KEEP),
        ((LIVING, LIVING), SOME, KEEP),
        # All owners absent
        ((ABSENT,), NONE, Delete()),
        ((ABSENT, ABSENT), BLOCKED, Delete()),
        # Some owners present
        ((ABSENT, LIVING), NONE, Release(frozenset((A,)))),
        ((LIVING, ABSENT, WAITING), NONE, Release(frozenset((B, C)))),
        ((LIVING, WAITING), CYCLE, Release(frozenset((B,)))),
        # An owner in foreground deletion
        ((WAITING,), NONE, Delete()),
        ((WAITING,), SOME, Delete("Foreground")),
        ((WAITING, ABSENT), BLOCKED, Delete("Foreground")),
        ((WAITING,), CYCLE, Delete("Foreground", unblock=True)),
        # Invalid references
        ((IMPOSSIBLE,), NONE, KEEP),
        ((ABSENT, IMPOSSIBLE), NONE, KEEP),
        ((LIVING, ABSENT, IMPOSSIBLE), NONE, KEEP),
    ],
)
def test_live_object(owners: tuple[Standing, ...], dependents: Dependents, expected: Decision) -> None:
    assert decide({"name": "it"}, owned(*owners), dependents) == expected


@pytest.mark.parametrize(
    ("finalizers", "dependents", "expected"),
    [
        (None, NONE, KEEP),
        (["example.com/hold"], BLOCKED, KEEP),
        (["foregroundDeletion"], NONE, Finish("foregroundDeletion")),
        (["example.com/hold", "foregroundDeletion"], SOME, Finish("foregroundDeletion")),
        (["foregroundDeletion"], BLOCKED, KEEP),
        (["orphan"], NONE, Finish("orphan", orphan=True)),
        (["orphan"], BLOCKED, Finish("orphan", orphan=True)),
    ],
)
@pytest.mark.parametrize("owners", [(), (LIVING,), (ABSENT,), (WAITING,), (IMPOSSIBLE,)])
def test_terminating_object(
    finalizers: Any, dependents: Dependents, expected: Decision, owners: tuple[Standing, ...]
) -> None:
    metadata = {"name": "it", "deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": finalizers}
    assert decide(metadata, owned(*owners), dependents) == expected


@pytest.mark.parametrize("finalizer", ["orphan", "foregroundDeletion"])
def test_finalizers_have_no_effect_before_deletion(finalizer: str) -> None:
    assert decide({"finalizers": [finalizer]}, [], NONE) == KEEP
