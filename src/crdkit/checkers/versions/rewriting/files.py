"""Changes some documents in the content of a manifest file, and copies the others byte for byte."""

import json as standard_json
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from itertools import groupby

from yaml import YAMLError

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, DocumentError
from crdkit.checkers.versions.rewriting.editor import edit


def map_documents(data: bytes, change: Callable[[bytes, int], bytes | None]) -> bytes:
    """Replace each part between ``---`` lines with the result of a function, or leave it out if that is None.

    The function gets the part and its first line number.
    """
    separators = [b"", *documents.SEPARATOR.findall(data)]
    parts: list[bytes] = []
    for separator, (part, line) in zip(separators, documents.split(data), strict=True):
        if (changed := change(part, line)) is not None:
            parts.append(separator + changed if parts else changed)
    return b"".join(parts)


def with_line_ends(text: str, original: bytes) -> bytes:
    """Encode a text that has line feeds, with the line ends of the ``original``."""
    return text.replace("\n", "\r\n" if b"\r\n" in original else "\n").encode()


def has_values(data: bytes, values: Sequence[JsonObject]) -> bool:
    """Return whether kubectl would read exactly these objects from UTF-8 content."""
    found = [item.value if isinstance(item, Document) else None for item in documents.scan_text(data, "")]
    return deep_equal(found, list(values))


def is_json(data: bytes) -> bool:
    """Return whether a document is JSON, and not only YAML that looks like it."""
    try:
        json.decode(data)
    except json.JsonError:
        return False
    return True


def rewrite(data: bytes, values: Sequence[JsonObject | None]) -> bytes:
    """Give the objects in well-formed UTF-8 content these values, in order. An object is left out for None.

    Raises `DocumentError` if a document cannot be changed with certainty.
    """
    remaining = iter(values)
    return map_documents(data, lambda part, line: _rewrite_part(part, line, remaining))


def _rewrite_part(part: bytes, line: int, values: Iterator[JsonObject | None]) -> bytes | None:
    """Rewrite a YAML document, which may be a List, or a stream of JSON documents."""
    found = list(documents.parsed(documents.parse_text(part, "")))
    result, position, is_left_out = b"", 0, bool(found)
    for source, group in groupby(found, lambda document: document.source):
        pairs = [(document, next(values)) for document in group]
        start = part.index(source.data, position)
        result += part[position:start]
        position = start + len(source.data)
        if any(value is not None for _, value in pairs):
            result += _rewrite_document(source.data, line + source.first_line - 1, pairs)
            is_left_out = False
    return None if is_left_out else result + part[position:]


def _rewrite_document(data: bytes, line: int, pairs: list[tuple[Document, JsonObject | None]]) -> bytes:
    if all(deep_equal(document.value, value) for document, value in pairs):
        return data
    values = [value for _, value in pairs if value is not None]
    old, new = (pairs[0][0].value, values[0]) if pairs[0][0].list_path == ROOT else _lists(data, values)
    for text in _attempts(data, old, new):
        if has_values(result := with_line_ends(text, data), values):
            return result
    raise DocumentError("this document's YAML cannot be edited safely; convert it without --in-place", line)


def _lists(data: bytes, items: list[JsonObject]) -> tuple[JsonObject, JsonObject]:
    """Return the List in a document, and the same with other items."""
    old = json.decode(data) if is_json(data) else documents.read_yaml(documents.with_line_feeds(data))[0]
    new = {**old, "items": items}
    if old.get("kind") == f"{items[0].get('kind')}List":
        new["apiVersion"] = items[0].get("apiVersion")
    return old, new


def _attempts(data: bytes, old: JsonObject, new: JsonObject) -> Iterator[str]:
    """Yield texts that may have the value ``new``, starting with the one that changes least."""
    text, as_json = data.decode().replace("\r\n", "\n"), is_json(data)
    with suppress(YAMLError):  # libyaml rejects a few documents that kubectl reads. The caller reports that.
        yield edit(text, old, new, is_json=as_json, keeps_aliases=True)
        yield edit(text, old, new, is_json=as_json, keeps_aliases=False)
    if as_json:
        yield standard_json.dumps(new, indent=2, ensure_ascii=False)
