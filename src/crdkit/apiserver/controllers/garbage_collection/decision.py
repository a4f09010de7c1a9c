"""The rules by which the garbage collector decides what to do with an object, given its owners and dependents."""

from collections.abc import Sequence
from enum import Enum
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation.objectmeta import FOREGROUND_DELETION, ORPHAN
from crdkit.apiserver.registry import delete_options


class OwnerState(Enum):
    """The result of looking up the owner that an ownerReference names."""

    PRESENT = "present"
    WAITING = "waiting"
    """It is in foreground deletion, waiting for its dependents."""
    ABSENT = "absent"
    INVALID = "invalid"
    """It is namespaced but the dependent is cluster-scoped. Such a dependent is never collected."""
    UNKNOWN = "unknown"
    """Its kind is not served in that API version. The dependent stays as it is, whatever its other owners."""


class Owner(NamedTuple):
    """The UID in an ownerReference, and whether that owner exists, is being deleted or is gone."""

    uid: str
    state: OwnerState


class Dependents(NamedTuple):
    """A summary of an object's dependents for the garbage collector. ``some`` is true if it has at least one."""

    some: bool = False
    blocking: bool = False
    """Whether any has blockOwnerDeletion."""
    waiting: bool = False
    """Whether any is itself in foreground deletion, which may indicate a cycle."""


@record
class Keep:
    """The garbage collector's decision to leave an object alone."""


@record
class Delete:
    """The garbage collector's decision to delete an object.

    ``propagation`` is the propagationPolicy, or None to let the object's finalizers decide. If ``unblock`` is true,
    blockOwnerDeletion is first cleared in the object's ownerReferences. That keeps two objects that own each other
    from waiting for each other forever.
    """

    propagation: str | None = None
    unblock: bool = False


@record
class RemoveOwners:
    """The garbage collector's decision to keep an object but drop its references to the owners with these UIDs."""

    uids: frozenset[str]


@record
class RemoveFinalizer:
    """The garbage collector's decision to let a deletion finish by removing the object's ``finalizer``.

    With ``orphan``, the object is first removed from the ownerReferences of its dependents.
    """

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
    """Return the propagationPolicy to delete an object with: Background, unless a finalizer asks for another."""
    finalizers = metadata.get("finalizers") or ()
    if ORPHAN in finalizers:
        return delete_options.ORPHAN
    return delete_options.FOREGROUND if FOREGROUND_DELETION in finalizers else delete_options.BACKGROUND


def decide(metadata: JsonObject, owners: Sequence[Owner], dependents: Dependents) -> Decision:
    """Decide whether to keep or delete an object, drop its stale owner references, or remove its finalizer."""
    if metadata.get("deletionTimestamp") is not None:
        return _decide_terminating(metadata, dependents)
    states = [owner.state for owner in owners]
    if not owners or OwnerState.INVALID in states or OwnerState.UNKNOWN in states:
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
