"""The garbage collector's decision for each combination of owner states."""

from typing import Any

import pytest

from crdkit.apiserver.controllers.garbage_collection.decision import (
    KEEP,
    Decision,
    Delete,
    Dependents,
    Owner,
    OwnerState,
    RemoveFinalizer,
    RemoveOwners,
    decide,
)

A, B, C = "a", "b", "c"
PRESENT, WAITING, ABSENT, INVALID = OwnerState.PRESENT, OwnerState.WAITING, OwnerState.ABSENT, OwnerState.INVALID

NONE = Dependents()
SOME = Dependents(some=True)
BLOCKED = Dependents(some=True, blocking=True)
CYCLE = Dependents(some=True, blocking=True, waiting=True)


def owned(*states: OwnerState) -> list[Owner]:
    return [Owner(uid, state) for uid, state in zip((A, B, C), states, strict=False)]


@pytest.mark.parametrize(
    ("owners", "dependents", "expected"),
    [
        # No owners, or all present
        ((), NONE, KEEP),
        ((), BLOCKED, KEEP),
        ((PRESENT,), NONE, KEEP),
        ((PRESENT, PRESENT), SOME, KEEP),
        # All owners absent
        ((ABSENT,), NONE, Delete()),
        ((ABSENT, ABSENT), BLOCKED, Delete()),
        # Some owners present
        ((ABSENT, PRESENT), NONE, RemoveOwners(frozenset((A,)))),
        ((PRESENT, ABSENT, WAITING), NONE, RemoveOwners(frozenset((B, C)))),
        ((PRESENT, WAITING), CYCLE, RemoveOwners(frozenset((B,)))),
        # An owner in foreground deletion
        ((WAITING,), NONE, Delete()),
        ((WAITING,), SOME, Delete("Foreground")),
        ((WAITING, ABSENT), BLOCKED, Delete("Foreground")),
        ((WAITING,), CYCLE, Delete("Foreground", unblock=True)),
        # Invalid references
        ((INVALID,), NONE, KEEP),
        ((ABSENT, INVALID), NONE, KEEP),
        ((PRESENT, ABSENT, INVALID), NONE, KEEP),
    ],
)
def test_live_object(owners: tuple[OwnerState, ...], dependents: Dependents, expected: Decision) -> None:
    assert decide({"name": "it"}, owned(*owners), dependents) == expected


@pytest.mark.parametrize(
    ("finalizers", "dependents", "expected"),
    [
        (None, NONE, KEEP),
        (["example.com/hold"], BLOCKED, KEEP),
        (["foregroundDeletion"], NONE, RemoveFinalizer("foregroundDeletion")),
        (["example.com/hold", "foregroundDeletion"], SOME, RemoveFinalizer("foregroundDeletion")),
        (["foregroundDeletion"], BLOCKED, KEEP),
        (["orphan"], NONE, RemoveFinalizer("orphan", orphan=True)),
        (["orphan"], BLOCKED, RemoveFinalizer("orphan", orphan=True)),
    ],
)
@pytest.mark.parametrize("owners", [(), (PRESENT,), (ABSENT,), (WAITING,), (INVALID,)])
def test_terminating_object(
    finalizers: Any, dependents: Dependents, expected: Decision, owners: tuple[OwnerState, ...]
) -> None:
    metadata = {"name": "it", "deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": finalizers}
    assert decide(metadata, owned(*owners), dependents) == expected


@pytest.mark.parametrize("finalizer", ["orphan", "foregroundDeletion"])
def test_finalizers_have_no_effect_before_deletion(finalizer: str) -> None:
    assert decide({"finalizers": [finalizer]}, [], NONE) == KEEP
