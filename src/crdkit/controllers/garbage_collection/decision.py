"""The garbage collector's policy: a pure function of an object, its owners and its dependents."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum
from typing import Final, NamedTuple

from crdkit.meta.records import record
from crdkit.meta.types import JsonObject
from crdkit.meta.validation.objectmeta import FOREGROUND_DELETION, ORPHAN
from crdkit.registry import delete_options


class OwnerState(Enum):
    """The state of an owner, as seen from one dependent."""

    PRESENT = "present"
    """It exists, or is assumed to because its kind is not served."""
    WAITING = "waiting"
    """It is in foreground deletion, waiting for its dependents."""
    ABSENT = "absent"
    INVALID = "invalid"
    """It is namespaced but the dependent is cluster-scoped. Such a dependent is never collected."""


class Owner(NamedTuple):
    """A resolved owner reference."""

    uid: str
    state: OwnerState


class Dependents(NamedTuple):
    """A summary of an object's dependents."""

    some: bool = False
    blocking: bool = False
    """Whether any has blockOwnerDeletion."""
    waiting: bool = False
    """Whether any is itself in foreground deletion, which may indicate a cycle."""


@record
class Keep:
    """Leave the object alone."""


@record
class Delete:
    """Delete the object, with `default_policy` unless ``propagation`` is set.

    ``unblock`` first clears blockOwnerDeletion on its owner references, to break a cycle.
    """

    propagation: str | None = None
    unblock: bool = False


@record
class RemoveOwners:
    """Remove the owner references with these UIDs."""

    uids: frozenset[str]


@record
class RemoveFinalizer:
    """Remove a finalizer. With ``orphan``, first remove the object from its dependents' owner references."""

    finalizer: str
    orphan: bool = False


Decision = Keep | Delete | RemoveOwners | RemoveFinalizer

KEEP: Final = Keep()


def waits_for_dependents(metadata: JsonObject) -> bool:
    """Return whether an object is in foreground deletion."""
    return metadata.get("deletionTimestamp") is not None and FOREGROUND_DELETION in (metadata.get("finalizers") or ())


def orphans_dependents(metadata: JsonObject) -> bool:
    """Return whether an object is being deleted with the Orphan policy."""
    return metadata.get("deletionTimestamp") is not None and ORPHAN in (metadata.get("finalizers") or ())


def default_policy(metadata: JsonObject) -> str:
    """Return the propagation policy that an object's own finalizers request."""
    finalizers = metadata.get("finalizers") or ()
    if ORPHAN in finalizers:
        return delete_options.ORPHAN
    return delete_options.FOREGROUND if FOREGROUND_DELETION in finalizers else delete_options.BACKGROUND


def decide(metadata: JsonObject, owners: Sequence[Owner], dependents: Dependents) -> Decision:
    """Return the action to take on the object with this metadata."""
    if metadata.get("deletionTimestamp") is not None:
        return _decide_terminating(metadata, dependents)
    states = [owner.state for owner in owners]
    if not owners or OwnerState.INVALID in states:
        return KEEP
    if OwnerState.PRESENT in states:
        dangling = frozenset(owner.uid for owner in owners if owner.state is not OwnerState.PRESENT)
        return RemoveOwners(dangling) if dangling else KEEP
    if OwnerState.WAITING in states and dependents.some:
        return Delete(delete_options.FOREGROUND, unblock=dependents.waiting)
    return Delete()


def _decide_terminating(metadata: JsonObject, dependents: Dependents) -> Decision:
    if orphans_dependents(metadata):
        return RemoveFinalizer(ORPHAN, orphan=True)
    if waits_for_dependents(metadata) and not dependents.blocking:
        return RemoveFinalizer(FOREGROUND_DELETION)
    return KEEP
