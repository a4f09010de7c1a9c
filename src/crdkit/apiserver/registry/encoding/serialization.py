"""Encodes objects so that responses can be assembled from stored bytes without parsing them.

The JSON of every object starts with apiVersion, kind and the opening of metadata. This prefix is called the *head*.
To build a response, the server swaps in the head for the requested API version and inserts the resourceVersion,
which is not stored. A stored object is called *canonical* if these two edits are enough, because it needs no
conversion, pruning or defaulting.
"""

from collections.abc import Awaitable, Sequence
from contextlib import suppress
from typing import Final, NamedTuple, cast

import orjson

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.storage.types import Entry, Revision

MAX_ENTRIES: Final = 200_000
"""The number of cached entries per resource. Each takes about 190 bytes."""
MAX_BYTES: Final = 32 * 1024 * 1024
"""The cache size per resource for objects whose stored bytes cannot be served as they are."""

_HEAD_FIELDS: Final = ("apiVersion", "kind", "metadata")
_MANAGED_FIELDS: Final = b',"managedFields":['
_RESOURCE_VERSION: Final = b',"resourceVersion":"%d"'
_BEFORE_RESOURCE_VERSION: Final = ("name", "generateName", "namespace", "selfLink", "uid")
_AFTER_RESOURCE_VERSION: Final = (
    "generation",
    "creationTimestamp",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
    "labels",
    "annotations",
    "ownerReferences",
    "finalizers",
    "managedFields",
)
_MANAGED_FIELDS_ENTRY: Final = ("manager", "operation", "apiVersion", "time", "fieldsType", "fieldsV1", "subresource")


class Encoded(NamedTuple):
    """An object encoded as JSON in the format used for storage.

    ``data`` has the apiVersion of the storage version, and no resourceVersion. Responses insert the resourceVersion
    at the byte position ``offset``. The metadata ends before the position ``metadata_end``. ``source`` is the object
    that was encoded, if decoding ``data`` would give the same values.
    """

    data: bytes
    offset: int
    metadata_end: int
    source: JsonObject | None = None


class Serialization(NamedTuple):
    """The cached information needed to put one revision of a stored object into a response.

    ``data`` is the object's JSON after conversion and defaulting, or None if that equals the stored bytes.
    ``offset`` and ``metadata_end`` are positions in the JSON, as in `Encoded`.
    """

    revision: int
    offset: int
    metadata_end: int
    data: bytes | None = None


class SerializationCache:
    """Encodes the objects of one API version of a resource, and caches each object's latest response encoding."""

    def __init__(self, info: ResourceInfo) -> None:
        self._typed = info.typed
        self.stored_head = _head(info, info.stored_api_version)
        self.served_head = _head(info, info.api_version)
        self._entries: dict[str, Serialization] = {}
        self._in_flight: dict[str, Encoded] = {}
        self._bytes = 0

    def encode(self, obj: JsonObject) -> Encoded:
        """Encode an object. Custom resources have sorted keys, and built-in kinds keep Go's field order."""
        before, after = (_encode_struct_metadata if self._typed else _encode_sorted_metadata)(obj["metadata"])
        content = obj.copy()
        for name in _HEAD_FIELDS:
            content.pop(name, None)
        data, exact = json.encode_checked(content, sort=not self._typed)
        if not exact:
            data = json.unsigned_zeros(data)
        parts = (self.stored_head, before, after, b"," if content else b"", data[1:])
        offset = len(self.stored_head) + len(before)
        return Encoded(b"".join(parts), offset, offset + len(after), obj if exact else None)

    def render(self, data: bytes, offset: int, revision: int) -> bytes:
        """Return stored JSON for a response, with a resourceVersion inserted at ``offset`` unless ``revision`` is 0."""
        resource_version = _RESOURCE_VERSION % revision if revision else b""
        return b"".join((self.served_head, data[len(self.stored_head) : offset], resource_version, data[offset:]))

    def list_items(
        self, entries: Sequence[Entry], serializations: Sequence[Serialization], metadata_head: bytes = b""
    ) -> ListItems:
        """Return a `ListItems` that can later encode the stored ``entries`` as the ``items`` of a list response.

        ``serializations`` must have one element for each entry, in the same order. With ``metadata_head``, the items
        have that head, and nothing after their metadata.
        """
        head = metadata_head or (b'{"metadata":{' if self._typed else self.served_head)
        return ListItems(entries, serializations, len(self.stored_head), head, only_metadata=bool(metadata_head))

    def get(self, entry: Entry) -> Serialization | None:
        """Return the cached response encoding of a storage entry, or None."""
        cached = self._entries.get(entry.key)
        if cached is not None and cached.revision == entry.revision:
            return cached
        written = self._in_flight.get(entry.key)
        if written is None or written.data != entry.value:
            return None
        return Serialization(entry.revision, written.offset, written.metadata_end)

    def is_canonical(self, entry: Entry) -> bool:
        """Return whether responses can reuse an object's stored bytes without conversion, pruning or defaulting.

        The result is also False if this cache knows nothing about the object's revision.
        """
        cached = self.get(entry)
        return cached is not None and cached.data is None

    def add(self, entry: Entry, served: Encoded) -> Serialization:
        """Cache the JSON that clients receive for the stored object ``entry``, and return it as a `Serialization`.

        ``served`` is that JSON, after conversion and defaulting. It never replaces a newer revision in the cache.
        """
        data = None if served.data == entry.value else served.data
        added = Serialization(entry.revision, served.offset, served.metadata_end, data)
        if self._entries.get(entry.key, added).revision <= entry.revision:
            self.forget(entry.key)
            self._entries[entry.key] = added
            self._bytes += len(added.data or b"")
            while len(self._entries) > MAX_ENTRIES or self._bytes > MAX_BYTES:
                self.forget(next(iter(self._entries)))
        return added

    async def track_write(self, key: str, canonical: Encoded, write: Awaitable[Revision]) -> Revision:
        """Await ``write``, which stores the JSON ``canonical`` at ``key``, and return the new revision.

        The JSON is cached for use in responses, so it must need no conversion, pruning or defaulting. It is
        available even during the write, because a watch may send the object before the write returns.
        """
        self._in_flight[key] = canonical
        try:
            revision = await write
        finally:
            self._in_flight.pop(key, None)
        self.add(Entry(key, canonical.data, revision), canonical)
        return revision

    def cached_keys(self) -> list[str]:
        """Return the storage keys that have a cached entry."""
        return list(self._entries)

    def forget(self, key: str) -> None:
        """Drop the cached response encoding of the object at a storage key, if there is one."""
        if (removed := self._entries.pop(key, None)) is not None:
            self._bytes -= len(removed.data or b"")


class ListItems:
    """A batch of stored objects to send in a list response. Its ``size`` in bytes is known without encoding it."""

    __slots__ = ("_head", "_only_metadata", "_serializations", "_start", "entries", "size")

    def __init__(
        self,
        entries: Sequence[Entry],
        serializations: Sequence[Serialization],
        start: int,
        head: bytes,
        *,
        only_metadata: bool,
    ) -> None:
        self.entries, self._serializations = entries, serializations
        self._start, self._head, self._only_metadata = start, head, only_metadata
        if only_metadata:
            ends = [served.metadata_end + 1 for served in serializations]
        else:
            ends = [len(served.data or entry.value) for entry, served in zip(entries, serializations, strict=True)]
        versions = _RESOURCE_VERSION * len(entries) % tuple([entry.revision for entry in entries])
        self.size = sum(ends) + len(versions) + len(entries) * (len(head) - start + 1) - 1

    def items(self) -> list[bytes]:
        """Return the JSON of each item."""
        head, start, only_metadata = self._head, self._start, self._only_metadata
        template = b"%b%b" + _RESOURCE_VERSION + (b"%b}" if only_metadata else b"%b")
        items = []
        for entry, (revision, offset, end, served) in zip(self.entries, self._serializations, strict=True):
            data = served or entry.value
            rest = data[offset:end] if only_metadata else data[offset:]
            items.append(template % (head, data[start:offset], revision, rest))
        return items

    def encode(self) -> bytes:
        """Return the JSON of all items, separated by commas."""
        return b",".join(self.items())


def decode_metadata(stored: bytes) -> JsonObject:
    """Return the metadata in an object's stored JSON. It may lack managedFields, which are slow to parse."""
    # A built-in kind has them last. A custom resource has sorted keys, so its UID and other fields come after them.
    metadata = metadata_before_managed_fields(stored)
    if "uid" not in metadata:
        metadata = json.decode(stored)["metadata"]
    return metadata


def metadata_before_managed_fields(stored: bytes) -> JsonObject:
    """Return the fields of a stored object's metadata that precede managedFields, or none if that is not possible."""
    metadata: JsonObject = {}
    if (end := stored.find(_MANAGED_FIELDS)) >= 0:
        with suppress(orjson.JSONDecodeError, KeyError):
            metadata = orjson.loads(stored[:end] + b"}}")["metadata"]
    return metadata


def decode_around_managed_fields(data: bytes, metadata_end: int) -> JsonObject:
    """Decode an `Encoded` object. Its managedFields may stay JSON, as a value that can only be encoded again."""
    start = data.find(_MANAGED_FIELDS, 0, metadata_end)
    if start >= 0:
        end = data.index(b"]", start) + 1
        # If that bracket does not end the list, the rest has unbalanced quotes or braces, and cannot be parsed.
        with suppress(json.JsonError):
            obj: JsonObject = json.decode(data[:start] + data[end:])
            obj["metadata"]["managedFields"] = orjson.Fragment(b"[" + data[start + len(_MANAGED_FIELDS) : end])
            return obj
    return cast("JsonObject", json.decode(data))


def _head(info: ResourceInfo, api_version: str) -> bytes:
    return json.encode({"kind": info.kind, "apiVersion": api_version, "metadata": {}}, sort=not info.typed)[:-2]


def _encode_sorted_metadata(metadata: JsonObject) -> tuple[bytes, bytes]:
    """Encode a custom resource's metadata in two parts, between which responses insert the resourceVersion.

    Keys are sorted, and the opening brace is omitted. An example result is ``(b'"name":"a"', b',"uid":"1"}')``.
    """
    stored = metadata.copy()
    stored.pop("resourceVersion", None)
    data = json.encode_without_floats(stored, sort=True)
    offset = data.rindex(b',"uid":') if "uid" in stored else len(data) - 1
    return data[1:offset], data[offset:]


def _encode_struct_metadata(metadata: JsonObject) -> tuple[bytes, bytes]:
    """Encode a built-in object's metadata in two parts, between which responses insert the resourceVersion.

    Keys are in Go's field order, and the opening brace is omitted. An example result is ``(b'"name":"a"',
    b',"generation":1}')``.
    """
    before, after = _select(metadata, _BEFORE_RESOURCE_VERSION), _select(metadata, _AFTER_RESOURCE_VERSION)
    if entries := after.get("managedFields"):
        after["managedFields"] = in_struct_order(entries)
    return json.encode_without_floats(before)[1:-1], b"," + json.encode_without_floats(after)[1:] if after else b"}"


def in_struct_order(managed_fields: list[JsonObject]) -> list[JsonObject]:
    """Return managedFields entries with their keys in the field order of Go's ManagedFieldsEntry."""
    return [_select(entry, _MANAGED_FIELDS_ENTRY) for entry in managed_fields]


def _select(obj: JsonObject, names: Sequence[str]) -> JsonObject:
    return {name: obj[name] for name in names if name in obj}
