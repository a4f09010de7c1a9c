"""Converts compact JSON to the format of a response: indented JSON, YAML, protobuf or gzip."""

import re
import zlib
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.offload import run_by_size, run_in_thread
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.protobuf import envelope
from crdkit.apiserver.endpoints.messages import PROTOBUF, YAML
from crdkit.apiserver.registry.responses.watch_events import split_event_line

# Larger documents take more than about 10 ms and are converted in a worker thread.
_MAX_INLINE_BYTES: Final = 32 * 1024
_MAX_INLINE_YAML_BYTES: Final = 4 * 1024

_TOKEN: Final = re.compile(rb'"(?>[^"\\]++|\\.)*+"?|[{}\[\],:]|[^\s{}\[\],:"]++')
_LENGTH_BYTES: Final = 4
_GZIP_WBITS: Final = 16 + zlib.MAX_WBITS

_recent_protobuf: Final[LRUCache[tuple[KubeVersion, bytes], bytes]] = LRUCache(2 << 20)
"""Caches protobuf encodings by JSON document, since a write's response and its watch events have the same object."""


async def render(document: bytes, media_type: str, kube: KubeVersion, *, pretty: bool = False) -> bytes:
    """Convert a compact JSON document to a response body in JSON, YAML or protobuf.

    ``pretty`` indents JSON. As in kube-apiserver, JSON ends with a newline only if it is not indented.
    """
    if media_type == YAML:
        return await _convert(_to_yaml, document, _MAX_INLINE_YAML_BYTES)
    if media_type == PROTOBUF:
        return await _convert(partial(_to_protobuf, kube), document)
    if pretty:
        return await _convert(indent, document)
    return document if document.endswith(b"\n") else document + b"\n"


async def render_protobuf_events(kube: KubeVersion, lines: bytes) -> bytes:
    """Convert watch events from lines of JSON to length-prefixed protobuf frames."""
    return await _convert(partial(_to_frames, kube), lines)


def split_json_events(lines: bytes) -> Iterator[str]:
    """Yield the watch events in lines of JSON, each with its newline."""
    for line in lines.splitlines(keepends=True):
        yield line.decode(errors="replace")


def split_protobuf_events(frames: bytes) -> Iterator[bytes]:
    """Yield the watch events in length-prefixed protobuf frames, without their lengths."""
    end = 0
    while end < len(frames):
        start = end + _LENGTH_BYTES
        end = start + int.from_bytes(frames[end:start], "big")
        yield frames[start:end]


async def _convert(convert: Callable[[bytes], bytes], data: bytes, max_inline: int = _MAX_INLINE_BYTES) -> bytes:
    return convert(data) if len(data) <= max_inline else await run_by_size("responses", len(data), convert, data)


def _to_yaml(document: bytes) -> bytes:
    from crdkit.apimachinery.gocompat import yaml  # noqa: PLC0415 (start-up time)

    return yaml.encode(json.decode(document))


def _to_protobuf(kube: KubeVersion, document: bytes) -> bytes:
    encoded = _recent_protobuf.get((kube, document))
    if encoded is None:
        encoded = envelope.encode(json.decode(document), kube)
        _recent_protobuf.put((kube, document), encoded, len(document) + len(encoded))
    return encoded


def _to_frames(kube: KubeVersion, lines: bytes) -> bytes:
    events = map(split_event_line, lines.splitlines())
    return b"".join([envelope.encode_watch_event(event_type, _to_protobuf(kube, obj)) for event_type, obj in events])


def indent(document: bytes) -> bytes:
    """Indent JSON by two spaces, preserving the exact spelling of numbers and strings.

    A document so deeply nested that indentation would inflate it more than twentyfold is returned unchanged.
    """
    output, max_size = bytearray(), max(20 * len(document), _MAX_INLINE_BYTES)
    depth, previous = 0, b""
    for match in _TOKEN.finditer(document):
        token = match[0]
        opened, closing = previous in (b"{", b"["), token in (b"}", b"]")
        depth += opened - closing
        if opened != closing or previous == b",":  # an empty object or array stays on one line
            output += b"\n" + b"  " * depth
            if len(output) > max_size:
                return document
        output += b": " if token == b":" else token
        previous = token
    return bytes(output)


async def compress(body: bytes | Iterable[bytes]) -> bytes:
    """Compress a body with gzip at the fastest level, in a worker thread."""
    return await run_in_thread(_gzip, [body] if isinstance(body, bytes) else body)


def _gzip(chunks: Iterable[bytes]) -> bytes:
    compressor = zlib.compressobj(zlib.Z_BEST_SPEED, zlib.DEFLATED, _GZIP_WBITS)
    return b"".join([compressor.compress(chunk) for chunk in chunks]) + compressor.flush()
