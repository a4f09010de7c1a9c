"""Encoding of watch events. Watchers that request the same format share the encoded bytes."""

from collections.abc import Hashable, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.responses import response_formats
from crdkit.apiserver.storage.types import Entry, Event

MAX_CACHED_BYTES: Final = 4 * 1024 * 1024
_MAX_CACHED_BATCH: Final = 256 * 1024


class EventCache(LRUCache[Hashable, bytes]):
    """A small cache of the JSON of recent watch events, so that an event sent to many watchers is encoded only once."""

    def __init__(self) -> None:
        super().__init__(MAX_CACHED_BYTES)


def event_line(event_type: str, obj: bytes) -> bytes:
    """Wrap an encoded object in a WatchEvent, as one line of JSON."""
    return b'{"type":"%s","object":%s}\n' % (event_type.encode(), obj)


def split_event_line(line: bytes) -> tuple[str, bytes]:
    """Return the event type and the encoded object of a WatchEvent line built by `event_line`."""
    end = line.index(b'","object":')
    return line[len(b'{"type":"') : end].decode(), line[end + len(b'","object":') : line.rindex(b"}")]


class EventEncoder:
    """Encodes the events of one watch. The constructor raises `StatusError` (400) for an invalid includeObject."""

    def __init__(self, endpoint: Endpoint, request: Request, cache: EventCache) -> None:
        self._endpoint, self._format, self._cache = endpoint, request.response_format, cache
        self._policy = response_formats.include_object_policy(request, endpoint.resource.info.kube)
        self._variant = (endpoint.resource.serial, self._format.kind, self._format.version, self._policy)
        self._needs_columns = self._format.kind == "Table"
        self._read = response_formats.object_reader(endpoint, request)

    async def encode(self, event_type: str, entry: Entry, revision: int) -> bytes:
        """Return one line of a watch response: an event for the stored object ``entry``.

        The object gets ``revision`` as its resourceVersion, which for a DELETED event is newer than the entry's own.
        Raises `StatusError` if the object cannot be converted to the requested version.
        """
        if not self._format.kind:
            return event_line(event_type, await self._endpoint.resource.render_at(entry, revision))
        return self._encode_object(event_type, await self._read(entry, revision))

    async def encode_shared(self, event_type: str, entry: Entry, revision: int) -> bytes:
        """Return a watch event as a line of JSON, cached so that other watchers of the same event can reuse it."""
        key = (self._variant, event_type, entry.key, revision)
        line = self._cache.get(key)
        if line is None:
            line = await self.encode(event_type, entry, revision)
            self._cache.put(key, line, len(line))
        return line

    def bookmark(self, revision: int, *, initial_end: bool = False) -> bytes:
        """Encode a BOOKMARK event. ``initial_end`` marks it as the end of the initial events (KEP-3157)."""
        resource = self._endpoint.resource
        metadata: JsonObject = {"resourceVersion": str(revision)}
        if initial_end:
            metadata["annotations"] = {response_formats.INITIAL_EVENTS_END: "true"}
        obj = {"kind": resource.info.kind, "apiVersion": resource.info.api_version, "metadata": metadata}
        return self.add_columns(self._encode_object("BOOKMARK", obj))

    def add_columns(self, lines: bytes) -> bytes:
        """Insert the column definitions into the first event of a watch that requested Table output.

        ``lines`` are encoded events about to be sent. Later calls, and other formats, return them unchanged.
        """
        if not self._needs_columns:
            return lines
        self._needs_columns = False
        columns = b'"columnDefinitions":%s,' % json.encode(self._endpoint.table.definitions())
        return lines.replace(b'"columnDefinitions":null,', columns, 1)

    def cached_batch(self, batch: Sequence[Event]) -> bytes | None:
        """Return the JSON lines that another watch has already encoded for the same events, or None.

        Only a watch without selectors may use the result, because it contains every event in ``batch``.
        """
        return self._cache.get(self._batch_key(batch))

    def cache_batch(self, batch: Sequence[Event], lines: bytes) -> None:
        """Cache ``lines``, the JSON of all events in ``batch``, so that other watches need not encode them again."""
        if len(lines) <= _MAX_CACHED_BATCH:
            self._cache.put(self._batch_key(batch), lines, len(lines))

    def _batch_key(self, batch: Sequence[Event]) -> Hashable:
        # Two watches that see the same key have nested prefixes, so the first event, last event and length identify a
        # batch. Revisions alone do not: an expiring etcd lease deletes keys of many namespaces in one revision.
        first, last = batch[0], batch[-1]
        return self._variant, first.key, first.revision, last.key, last.revision, len(batch)

    def _encode_object(self, event_type: str, obj: JsonObject) -> bytes:
        if self._format.kind == "Table":
            obj = response_formats.object_table(self._endpoint, self._format.version, obj, self._policy)
            obj["columnDefinitions"] = None
        elif self._format.kind:
            obj = response_formats.partial_metadata(obj, self._format.version)
        return event_line(event_type, json.encode(obj))
