"""Preserves the client's spelling of JSON in a patch, such as ``1.50`` for 1.5, where kube-apiserver does.

kube-apiserver patches JSON text, while crdkit patches parsed values. The difference shows in two places: ``test``
operations compare spellings, and some errors quote the patched object with its spelling and key order.
"""

import json
import json.decoder
import json.scanner
import re
from contextlib import suppress
from typing import Any, Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.gocompat.fmt import Ordered, Rendered
from crdkit.apimachinery.gocompat.json import decode_utf8
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.patch import json_patch, merge_patch

type _PathTree = dict[str, _PathTree]

_MAX_BYTES: Final = 100_000
"""The literals of a larger patch are not preserved, because parsing them is slow."""
_KEEPS_VALUES: Final = frozenset(("add", "remove", "replace"))
_COPIES_NOTHING: Final = frozenset((*_KEEPS_VALUES, "move", "test"))
_NON_CANONICAL_LITERAL: Final = re.compile(rb"[\\<>&]|[0-9][.eE]|-0|[0-9]{17}|\xe2\x80[\xa8\xa9]")
"""Matches if a document may have a literal that Go would encode differently."""
_ESCAPED_IN_HTML: Final = re.compile("[<>&\u2028\u2029]")


def render_merge_patched(body: bytes, patch: JsonObject, original: JsonObject, *, typed: bool) -> str:
    """Apply a merge patch, and return the JSON text that kube-apiserver would quote in an error message.

    Values are spelled as in ``body``, the unparsed patch, so ``1.50`` stays ``1.50``. Keys are sorted. For a
    built-in kind (``typed``), they are sorted only at the top level and in the nested objects that the patch
    touches.
    """
    raw = _decode_raw(body, escape_html=True)
    patched = merge_patch.apply_patch(original, patch if raw is None else raw)
    return fmt.to_json(_order_untouched(patched, original) if typed else patched)


def render_json_patched(
    body: bytes,
    operations: list[JsonObject],
    original: JsonObject,
    patched: JsonObject,
    kube: KubeVersion,
    *,
    typed: bool,
) -> str:
    """Format ``patched``, the result of a JSON Patch, as kube-apiserver would quote it in an error message.

    Values are spelled as in ``body``, the unparsed patch, so ``1.50`` stays ``1.50``. For a built-in kind
    (``typed``), keys are sorted only at the top level and in the nested objects that the patch touches. May modify
    ``original``.
    """
    raw = _decode_raw(body, keep_order=True, escape_html=True)
    if raw is not None and all(operation.get("op") in _KEEPS_VALUES and operation["path"] for operation in operations):
        raw_operations = [
            {**operation, "value": raw_operation.fields.get("value")}
            for operation, raw_operation in zip(operations, raw, strict=True)
        ]
        with suppress(json_patch.PatchFailed):  # an operation descends into a value added by another
            patched = json_patch.apply_patch(original, raw_operations, kube)
    return fmt.to_json(_order_unvisited(patched, _visited_paths(operations)) if typed else patched)


def check_tests(body: bytes, operations: list[JsonObject], original: JsonObject, kube: KubeVersion) -> None:
    """Run a JSON Patch's ``test`` operations on the text of the values, so that ``1.50`` differs from ``1.5``.

    This is how kube-apiserver compares them. ``body`` is the unparsed patch. May modify ``original``. Raises
    `PatchFailed`.
    """
    kinds = {str(operation.get("op")) for operation in operations}
    if "test" not in kinds or not kinds <= _COPIES_NOTHING or not _NON_CANONICAL_LITERAL.search(body):
        return
    if (raw := _decode_raw(body)) is not None:
        raw_operations = [
            {**operation, "value": raw_operation["value"]} if "value" in operation else operation
            for operation, raw_operation in zip(operations, raw, strict=True)
        ]
        json_patch.apply_patch(original, raw_operations, kube)


def _visited_paths(operations: list[JsonObject]) -> _PathTree:
    """Return a tree of the objects and lists that the paths of a JSON Patch pass through.

    For example, an operation on ``/a/b/c`` gives ``{"a": {"b": {}}}``.
    """
    visited: _PathTree = {}
    for operation in operations:
        for path in (operation.get("path"), operation.get("from")):
            node = visited
            for token in json_patch.split_pointer(path)[:-1] if isinstance(path, str) else ():
                node = node.setdefault(token, {})
    return visited


def _order_unvisited(patched: Any, visited: _PathTree | None) -> Any:
    """Prepare the result of a JSON Patch for printing with the same key order as in kube-apiserver.

    For a patch of ``/spec/size``, ``visited`` is ``{"spec": {}}``, and only the keys of the root and of ``spec`` are
    to be sorted. Every other object is wrapped in `Ordered`, which keeps its key order.
    """
    if type(patched) is list:
        return [_order_unvisited(item, (visited or {}).get(str(index))) for index, item in enumerate(patched)]
    if type(patched) is not dict:
        return patched
    fields = {name: _order_unvisited(value, (visited or {}).get(name)) for name, value in patched.items()}
    return Ordered(fields) if visited is None else fields


def _order_untouched(patched: Any, original: Any) -> Any:
    """Prepare the result of a merge patch for printing with the same key order as in kube-apiserver.

    Objects that the patch did not touch are wrapped in `Ordered`, which prevents their keys from being sorted.
    """
    if type(patched) is list:
        return [_order_untouched(item, item) for item in patched] if patched is original else patched
    if type(patched) is not dict:
        return patched
    before = original if type(original) is dict else {}
    fields = {name: _order_untouched(value, before.get(name)) for name, value in patched.items()}
    return Ordered(fields) if patched is original else fields


def _decode_raw(body: bytes, *, keep_order: bool = False, escape_html: bool = False) -> Any:
    """Parse a patch, keeping the spelling of numbers and strings, such as ``1.50``. Return None if it is too large.

    The options affect how the result is later printed. ``keep_order`` prevents sorting of its keys, and
    ``escape_html`` writes ``<``, ``>`` and ``&`` as Unicode escapes, as Go does.
    """
    if len(body) > _MAX_BYTES:
        return None
    decoder = json.JSONDecoder(
        parse_int=_literal,
        parse_float=_literal,
        object_pairs_hook=(lambda pairs: Ordered(dict(pairs))) if keep_order else None,
    )
    decoder.parse_string = _scan_and_escape_string if escape_html else _scan_string  # type: ignore[attr-defined]
    decoder.scan_once = json.scanner.py_make_scanner(decoder)  # type: ignore[attr-defined]
    return decoder.decode(decode_utf8(body))


def _literal(source: str) -> Rendered:
    return Rendered(source, source)


def _scan_string(source: str, start: int, strict: bool = True) -> tuple[Rendered, int]:
    end = json.decoder.scanstring(source, start, strict)[1]  # type: ignore[attr-defined]
    return _literal(source[start - 1 : end]), end


def _scan_and_escape_string(source: str, start: int, strict: bool = True) -> tuple[Rendered, int]:
    raw, end = _scan_string(source, start, strict)
    return _literal(_ESCAPED_IN_HTML.sub(lambda match: f"\\u{ord(match[0]):04x}", raw.json)), end
