"""Converts the JSON of objects, lists and watch events to protobuf, and caches the results.

Each cache is keyed by the JSON that was converted, so no write can make an entry wrong.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator
from hashlib import sha256
from itertools import batched
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import ENTRY_OVERHEAD, LRUCache
from crdkit.apimachinery.meta.offload import SMALL_JSON, run_by_size
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.protobuf import envelope
from crdkit.apimachinery.scheme.protobuf.codec import Codec
from crdkit.apiserver.registry.chunked_body import ChunkedBody, ListBody, joined_if_small
from crdkit.apiserver.registry.responses.watch_events import split_event_line

_LENGTH_BYTES: Final = 4
_PARTS_PER_CHUNK: Final = 64
_MANY_EVENTS: Final = 16
"""So many events at once are probably the initial events of a watch, which other watches will need later."""

type _Cache = LRUCache[Hashable, bytes]

recent: Final[_Cache] = LRUCache(2 << 20)
"""Single objects and live events. The response to a write and the events of all its watches have the same object."""
listed: Final[_Cache] = LRUCache(32 << 20)
"""The items of lists and the initial events of watches. They are kept apart so that writes do not evict them."""


async def render(kube: KubeVersion, document: bytes) -> bytes:
    """Convert the JSON of an object to a protobuf body."""
    return await _convert(_encode_object, kube, document)


async def render_list(kube: KubeVersion, body: ListBody) -> bytes | ChunkedBody:
    """Convert a list to a protobuf body. Only one of its items at a time is decoded."""
    parts = await _convert(_encode_list, kube, body)
    chunks = map(b"".join, batched(parts, _PARTS_PER_CHUNK, strict=False))
    return joined_if_small(ChunkedBody(sum(map(len, parts)), chunks))


async def render_events(kube: KubeVersion, lines: bytes) -> bytes:
    """Convert watch events from lines of JSON to length-prefixed protobuf frames."""
    return await _convert(_encode_events, kube, lines)


def split_events(frames: bytes) -> Iterator[bytes]:
    """Yield the watch events in length-prefixed protobuf frames, without their lengths."""
    end = 0
    while end < len(frames):
        start = end + _LENGTH_BYTES
        end = start + int.from_bytes(frames[end:start], "big")
        yield frames[start:end]


async def _convert[D: (bytes, ListBody), T](encode: Callable[[KubeVersion, D], T], kube: KubeVersion, data: D) -> T:
    if len(data) <= SMALL_JSON:
        return encode(kube, data)
    return await run_by_size("responses", len(data), encode, kube, data)


def _encode_object(kube: KubeVersion, document: bytes) -> bytes:
    key = kube, document
    if (encoded := recent.get(key)) is None:
        encoded = envelope.encode(json.decode_own(document), kube)
        recent.put(key, encoded, len(document) + len(encoded))
    return encoded


def _encode_list(kube: KubeVersion, body: ListBody) -> list[bytes]:
    empty = json.decode_own(body.without_items())
    encoder = envelope.encoder_for(empty["apiVersion"], empty["kind"], kube)
    return encoder.enclose_list(empty, lambda codec: _listed_messages(codec, body.items()))


def _encode_events(kube: KubeVersion, lines: bytes) -> bytes:
    key = kube, lines
    if (frames := recent.get(key)) is not None:
        return frames
    types, documents = zip(*map(split_event_line, lines.split(b"\n")[:-1]), strict=True)
    if len(documents) >= _MANY_EVENTS:
        first = json.decode_own(documents[0])
        encoder = envelope.encoder_for(first["apiVersion"], first["kind"], kube)
        objects = map(encoder.enclose, _listed_messages(encoder.codec, documents))
        return b"".join(map(envelope.encode_watch_event, types, objects))
    encoded = [_encode_object(kube, document) for document in documents]
    frames = b"".join(map(envelope.encode_watch_event, types, encoded))
    recent.put(key, frames, len(lines) + len(frames))
    return frames


def _listed_messages(codec: Codec, documents: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the protobuf messages of stored objects of one kind, through the cache `listed`.

    Those that do not fit beside the earlier ones are not cached. Each would evict one that the next list needs first.
    """
    remaining_bytes = listed.max_bytes
    for document in documents:
        # Only the kind and apiVersion precede the metadata. Events have them, but lists and messages do not.
        key = codec, sha256(document[document.index(b'"metadata":') :]).digest()
        if (message := listed.get(key)) is None:
            message = codec.encode(json.decode_own(document))
            if len(message) + ENTRY_OVERHEAD <= remaining_bytes:
                listed.put(key, message, len(message))
        remaining_bytes -= len(message) + ENTRY_OVERHEAD
        yield message
