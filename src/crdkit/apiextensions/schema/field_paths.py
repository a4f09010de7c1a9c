"""Looks up simple JSON paths, such as ``.spec.size`` or ``.labels['app']``, in a schema.

CRDs use such paths in ``selectableFields`` and in the ``fieldPath`` of a validation rule. The syntax and the errors
are kube-apiserver's, so this cannot use the parser of crdkit's own options.
"""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.paths import ROOT, FieldPath

_PART: Final = re.compile(r"(?s:'(?:.*?)(?<!\\)'|'.*|[.\[\]]|[^.\[\]'][^.\[\]]*)")
_ESCAPE: Final = re.compile(r"\\.")
_ESCAPES: Final = {
    r"\a": "\a", r"\b": "\b", r"\f": "\f", r"\n": "\n", r"\r": "\r", r"\t": "\t", r"\v": "\v", r"\'": "'", r"\\": "\\",
}  # fmt: skip

_NO_FIELD: Final = "does not refer to a valid field"
_UNEXPECTED_END: Final = "unexpected end of JSON path"


class InvalidFieldPath(ValueError):
    """Raised when a JSON path in a CRD, such as ``.spec.size``, is malformed or names no field of the schema."""


class ResolvedPath(NamedTuple):
    """The result of looking up a JSON path such as ``.spec.size`` in a schema.

    ``path`` is the form used in error messages, and ``names`` is ``("spec", "size")``. ``node`` is the field's
    schema, or None for a map value that has none.
    """

    path: FieldPath
    names: tuple[str, ...]
    node: Structural | None


def resolve(path: str, schema: Structural, *, brackets: bool = True) -> ResolvedPath:
    """Find the field that a JSON path such as ``.spec.size`` names in a schema. Raises `InvalidFieldPath`.

    Paths cannot enter lists. ``brackets`` allows the ``['name']`` notation in addition to ``.name``.
    """
    at, names = ROOT, list[str]()
    node: Structural | None = schema
    parts = (match.group() for match in _PART.finditer(path))
    for part in parts:
        if part == "[" and not brackets:
            raise InvalidFieldPath("array notation is not allowed")
        if part not in (".", "["):
            raise InvalidFieldPath(f"expected [ or . but got: {part}")
        name = _bracketed(parts) if part == "[" else _next(parts)
        if node is None:
            raise InvalidFieldPath(_NO_FIELD)
        at, node = _step(at, node, name)
        names.append(name)
        if part == "[" and (closing := _next(parts)) != "]":
            raise InvalidFieldPath(f"expected ] but got {closing}")
    return ResolvedPath(at, tuple(names), node)


def _next(parts: Iterator[str]) -> str:
    part = next(parts, None)
    if part is None:
        raise InvalidFieldPath(_UNEXPECTED_END)
    return part


def _bracketed(parts: Iterator[str]) -> str:
    part = _next(parts)
    if len(part) < 2 or not (part.startswith("'") and part.endswith("'")):
        raise InvalidFieldPath(f"expected single quoted string but got {part}")
    return _ESCAPE.sub(_unescape, part[1:-1])


def _unescape(match: re.Match[str]) -> str:
    escape = match.group()
    if escape not in _ESCAPES:
        raise InvalidFieldPath(f"invalid string literal: invalid escape char {escape}")
    return _ESCAPES[escape]


def _step(at: FieldPath, node: Structural, name: str) -> tuple[FieldPath, Structural | None]:
    if node.properties:
        if name not in node.properties:
            raise InvalidFieldPath(_NO_FIELD)
        return at / name, node.properties[name]
    if node.additional_properties is None:
        raise InvalidFieldPath(_NO_FIELD)
    return at.key(name), node.values


def scale_field(path: str) -> FieldPath:
    """Return the field that a path of the scale subresource names. The server splits such a path at every dot."""
    return FieldPath(path.removeprefix(".").split("."))
