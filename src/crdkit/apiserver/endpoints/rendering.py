"""Converts compact JSON to the format of a response: indented JSON, YAML, protobuf or gzip."""

import re
from collections.abc import Callable, Iterable, Iterator
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.offload import run_by_size, run_in_thread
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.endpoints import protobuf
from crdkit.apiserver.endpoints.messages import PROTOBUF, YAML

# Larger documents take more than about 10 ms and are converted in a worker thread.
_MAX_INLINE_BYTES: Final = 32 * 1024
_MAX_INLINE_YAML_BYTES: Final = 4 * 1024

_TOKEN: Final = re.compile(rb'"(?>[^"\\]++|\\.)*+"?|[{}\[\],:]|[^\s{}\[\],:"]++')
_GZIP_LEVEL: Final = 1


async def render(document: bytes, media_type: str, kube: KubeVersion, *, pretty: bool = False) -> bytes:
    """Convert a compact JSON document to a response body in JSON, YAML or protobuf.

    ``pretty`` indents JSON. As in kube-apiserver, JSON ends with a newline only if it is not indented.
    """
    if media_type == YAML:
        return await _convert(_to_yaml, document, _MAX_INLINE_YAML_BYTES)
    if media_type == PROTOBUF:
        return await protobuf.render(kube, document)
    if pretty:
        return await _convert(indent, document)
    return document if document.endswith(b"\n") else document + b"\n"


def split_json_events(lines: bytes) -> Iterator[str]:
    """Yield the watch events in lines of JSON, each with its newline."""
    for line in lines.splitlines(keepends=True):
        yield line.decode(errors="replace")


async def _convert(convert: Callable[[bytes], bytes], data: bytes, max_inline: int = _MAX_INLINE_BYTES) -> bytes:
    return convert(data) if len(data) <= max_inline else await run_by_size("responses", len(data), convert, data)


def _to_yaml(document: bytes) -> bytes:
    from crdkit.apimachinery.gocompat import yaml  # noqa: PLC0415 (start-up time)

    return yaml.encode(json.decode(document))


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
    """Compress a body with gzip at a fast level, in a worker thread."""
    return await run_in_thread(_gzip, [body] if isinstance(body, bytes) else body)


def _gzip(chunks: Iterable[bytes]) -> bytes:
    # zlib takes five times as long, which is more than the rest of a list request.
    from isal import isal_zlib  # noqa: PLC0415 (start-up time)

    compressor = isal_zlib.compressobj(_GZIP_LEVEL, isal_zlib.DEFLATED, 16 + isal_zlib.MAX_WBITS)
    return b"".join([*map(compressor.compress, chunks), compressor.flush()])
