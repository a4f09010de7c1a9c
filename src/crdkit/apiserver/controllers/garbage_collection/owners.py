"""Find out whether the owner that an ownerReference names still exists."""

from typing import Final

from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import NAMESPACE
from crdkit.apiserver.controllers.garbage_collection.decision import OwnerState, waits_for_dependents
from crdkit.apiserver.controllers.garbage_collection.index import DependencyIndex
from crdkit.apiserver.controllers.garbage_collection.kinds import KindMapper, Location, type_of
from crdkit.apiserver.controllers.garbage_collection.objects import Objects
from crdkit.apiserver.controllers.garbage_collection.remote import RemoteObjects
from crdkit.apiserver.registry.encoding.serialization import decode_metadata
from crdkit.apiserver.storage.cache import Cache

_MAX_CACHED_BYTES: Final = 1024 * 1024


class OwnerResolver:
    """Checks whether the owners named in ownerReferences exist. It caches results, as many objects share an owner."""

    def __init__(
        self, cache: Cache, objects: Objects, remote: RemoteObjects, kinds: KindMapper, index: DependencyIndex
    ) -> None:
        self._cache = cache
        self._objects = objects
        self._remote = remote
        self._kinds = kinds
        self._index = index
        self._decoded: LRUCache[tuple[str, int], tuple[str, OwnerState]] = LRUCache(_MAX_CACHED_BYTES)

    async def state(self, reference: JsonObject, namespace: str) -> OwnerState:
        """Look up whether the owner in an ownerReference exists, is gone or is in foreground deletion.

        ``namespace`` is the namespace of the dependent object, or "" if that object is cluster-scoped. Raises
        `ExtensionError` if the owner's extension API server fails.
        """
        location = self._kinds.locate(reference)
        if location is not None and location.namespaced and not namespace:
            return OwnerState.INVALID
        # The owner may have been deleted together with its CRD, so that its kind is no longer served.
        if self._index.saw_deletion_as(reference.get("uid", ""), type_of(reference)):
            return OwnerState.ABSENT
        if location is None:
            return OwnerState.UNKNOWN
        state = self._state_in(location, namespace, reference)
        if state is OwnerState.ABSENT and location.remote:  # The watch may not have reported a new owner yet.
            metadata = await self._remote.fetch(location.remote, namespace, reference.get("name", ""))
            if metadata and metadata.get("uid") == reference.get("uid"):
                return _state_of(metadata)
        return state

    def is_watched(self, reference: JsonObject, namespace: str) -> bool:
        """Return whether an event will report the deletion of an owner that exists."""
        location = self._kinds.locate(reference)
        return location is not None and self._state_in(location, namespace, reference) is not OwnerState.ABSENT

    def is_elsewhere(self, reference: JsonObject, namespace: str) -> bool:
        """Return whether an ownerReference wrongly points to an object in a namespace other than ``namespace``."""
        location = self._kinds.locate(reference)
        if location is None or not location.namespaced or self._index.saw_deletion(reference.get("uid", "")):
            return False
        names = {entry.key.removeprefix(NAMESPACE.prefix) for entry in self._cache.list(NAMESPACE.prefix).entries}
        return any(self._state_in(location, name, reference) is not OwnerState.ABSENT for name in names - {namespace})

    def was_deleted(self, reference: JsonObject) -> bool:
        """Return whether the object with an ownerReference's UID is known to be deleted, or in foreground deletion."""
        uid = reference.get("uid", "")
        return self._index.is_waiting(uid) or self._index.saw_deletion(uid)

    def describe_absence(self, reference: JsonObject, namespace: str) -> str:
        """Return why the owner in an ownerReference does not count, such as ``its owner Job a was deleted``."""
        owner = f"{reference.get('kind')} {reference.get('name')}"
        location = self._kinds.locate(reference)
        if location is None or self.was_deleted(reference):
            return f"its owner {owner} was deleted"
        if self.is_elsewhere(reference, namespace):
            return f"its owner {owner} is in another namespace"
        if entry := self._objects.get(location.key(namespace, reference.get("name", ""))):
            uid = decode_metadata(entry.value).get("uid")
            return f'its ownerReference has the UID "{reference.get("uid")}", but {owner} has "{uid}"'
        return f"its owner {owner} does not exist"

    def _state_in(self, location: Location, namespace: str, reference: JsonObject) -> OwnerState:
        entry = self._objects.get(location.key(namespace, reference.get("name", "")))
        if entry is None:
            return OwnerState.ABSENT
        decoded = self._decoded.get((entry.key, entry.revision))
        if decoded is None:
            metadata = decode_metadata(entry.value)
            decoded = metadata.get("uid", ""), _state_of(metadata)
            self._decoded.put((entry.key, entry.revision), decoded, len(entry.key))
        uid, state = decoded
        return state if uid == reference.get("uid") else OwnerState.ABSENT


def _state_of(metadata: JsonObject) -> OwnerState:
    return OwnerState.WAITING if waits_for_dependents(metadata) else OwnerState.PRESENT
