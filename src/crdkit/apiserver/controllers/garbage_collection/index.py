"""Tracks ownerReferences, so that the garbage collector knows which objects to check after each write."""

from collections.abc import Iterable
from dataclasses import field

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.controllers.garbage_collection.decision import (
    Dependents,
    orphans_dependents,
    waits_for_dependents,
)


@record(frozen=False)
class _Owner:
    dependents: dict[str, bool] = field(default_factory=dict)
    """The blockOwnerDeletion flag of each dependent, by storage key."""
    blocking: int = 0
    deleted: bool = False
    """Whether the owner's deletion has been observed."""
    types: frozenset[tuple[str, str]] = frozenset()
    """Each apiVersion and kind with which the owner was served when it was deleted."""
    waiting_key: str = ""
    """The owner's storage key while it is in foreground deletion."""


class DependencyIndex:
    """The garbage collector's graph of which objects own which.

    Owners are identified by UID, and dependents by storage key, such as ``/registry/pods/default/web``.
    """

    def __init__(self) -> None:
        self._owners: dict[str, _Owner] = {}
        self._references: dict[str, tuple[str, ...]] = {}
        self._waiting: dict[str, str] = {}

    def __len__(self) -> int:
        """Return the number of entries in the ownership graph; 0 means that there is nothing to garbage-collect."""
        return len(self._owners) + len(self._references) + len(self._waiting)

    def tracks(self, key: str) -> bool:
        """Return whether the object at a key has owners or is in foreground deletion."""
        return key in self._references or key in self._waiting

    def saw_deletion(self, uid: str) -> bool:
        """Return whether the owner with this UID was deleted. Deletions are remembered only while dependents remain."""
        owner = self._owners.get(uid)
        return owner is not None and owner.deleted

    def saw_deletion_as(self, uid: str, owner_type: tuple[str, str]) -> bool:
        """Return whether the owner with this UID was deleted while it was served with an apiVersion and kind."""
        owner = self._owners.get(uid)
        return owner is not None and owner_type in owner.types

    def is_waiting(self, uid: str) -> bool:
        """Return whether the owner with this UID is in foreground deletion."""
        owner = self._owners.get(uid)
        return owner is not None and bool(owner.waiting_key)

    def dependents(self, uid: str) -> list[str]:
        """Return the storage keys of an owner's dependents."""
        owner = self._owners.get(uid)
        return list(owner.dependents) if owner is not None else []

    def summary(self, uid: str) -> Dependents:
        """Summarize an owner's dependents: whether it has any, and whether any block its foreground deletion."""
        owner = self._owners.get(uid)
        if owner is None or not owner.dependents:
            return Dependents()
        waiting = bool(self._waiting) and any(key in self._waiting for key in owner.dependents)
        return Dependents(some=True, blocking=owner.blocking > 0, waiting=waiting)

    def put(self, key: str, metadata: JsonObject) -> Iterable[str]:
        """Record the owners and the deletion state of a created or updated object.

        Returns the storage keys of the objects that the garbage collector must now check, which may include this
        one.
        """
        affected: dict[str, None] = {}
        references = {
            reference.get("uid", ""): bool(reference.get("blockOwnerDeletion"))
            for reference in metadata.get("ownerReferences") or ()
        }
        for uid in self._references.get(key, ()):
            if uid not in references:
                self._unlink(uid, key, affected)
        for uid, blocks in references.items():
            self._link(uid, key, blocks=blocks, affected=affected)
        if references:
            self._references[key] = tuple(references)
            affected[key] = None
        else:
            self._references.pop(key, None)
        self._update_waiting(key, metadata, affected)
        if orphans_dependents(metadata):
            affected[key] = None
        return affected

    def remove(self, key: str, uid: str, types: frozenset[tuple[str, str]] = frozenset()) -> Iterable[str]:
        """Forget a deleted object, and return the storage keys that the garbage collector must now check.

        These are the keys of its dependents, and of any owner whose foreground deletion can now finish. ``types`` has
        each apiVersion and kind with which the object is served.
        """
        affected: dict[str, None] = {}
        for owner_uid in self._references.pop(key, ()):
            self._unlink(owner_uid, key, affected)
        self._waiting.pop(key, None)
        if (owner := self._owners.get(uid)) is not None:
            owner.deleted = True
            owner.types = types
            owner.waiting_key = ""
            affected |= dict.fromkeys(owner.dependents)
            self._drop_if_unused(uid, owner)
        return affected

    def _link(self, uid: str, key: str, *, blocks: bool, affected: dict[str, None]) -> None:
        owner = self._owners.get(uid)
        if owner is None:
            owner = self._owners[uid] = _Owner()
        before = owner.dependents.get(key, False)
        owner.dependents[key] = blocks
        owner.blocking += blocks - before
        if before and not blocks:
            self._wake_if_unblocked(owner, affected)

    def _unlink(self, uid: str, key: str, affected: dict[str, None]) -> None:
        owner = self._owners[uid]
        owner.blocking -= owner.dependents.pop(key)
        self._wake_if_unblocked(owner, affected)
        self._drop_if_unused(uid, owner)

    @staticmethod
    def _wake_if_unblocked(owner: _Owner, affected: dict[str, None]) -> None:
        if owner.waiting_key and not owner.blocking:
            affected[owner.waiting_key] = None

    def _drop_if_unused(self, uid: str, owner: _Owner) -> None:
        if not owner.dependents and not owner.waiting_key:
            del self._owners[uid]

    def _update_waiting(self, key: str, metadata: JsonObject, affected: dict[str, None]) -> None:
        """Record that the object at ``key`` has entered or left foreground deletion, if its ``metadata`` shows that.

        The garbage collector must then check its dependents, and on entering also the object itself. Their storage
        keys are added to ``affected``.
        """
        uid = metadata.get("uid", "")
        if waits_for_dependents(metadata) == (key in self._waiting):
            return
        owner = self._owners.setdefault(uid, _Owner())
        if key in self._waiting:
            del self._waiting[key]
            owner.waiting_key = ""
        else:
            self._waiting[key] = uid
            owner.waiting_key = key
            affected[key] = None
        affected |= dict.fromkeys(owner.dependents)
        self._drop_if_unused(uid, owner)
