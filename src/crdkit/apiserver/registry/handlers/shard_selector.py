"""The shardSelector parameter, with which each replica of a controller lists and watches a part of a collection.

A selector is a CEL expression that is only parsed, such as ``shardRange(object.metadata.uid, '0x0000000000000000',
'0x8000000000000000')``. Several ranges are joined by ``||``. See KEP-5866.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.status import StatusError, bad_request
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.cel.ast import Call, Ident, Literal, Node, Select
from crdkit.cel.errors import CompileError
from crdkit.cel.parser.parser import parse as parse_expression

_FIELDS: Final = ("object.metadata.uid", "object.metadata.namespace")
_BOUND: Final = re.compile(r"0x(?:[0-9a-f]{16}|10{16})")
_FNV_OFFSET: Final = 0xCBF29CE484222325
_FNV_PRIME: Final = 0x100000001B3


class ShardSelector(NamedTuple):
    """Selects the objects for which the 64-bit FNV-1a hash of a ``field`` is in one of some ``ranges``."""

    field: str
    ranges: Sequence[range]

    def __str__(self) -> str:
        calls = (f"shardRange({self.field}, '{part.start:#018x}', '{part.stop:#018x}')" for part in self.ranges)
        return " || ".join(calls)

    def matches(self, metadata: JsonObject) -> bool:
        """Return whether the object with some metadata belongs to the shard."""
        value = metadata.get(self.field.removeprefix("object.metadata."), "")
        digest = _FNV_OFFSET
        for byte in value.encode():
            digest = (digest ^ byte) * _FNV_PRIME % 2**64
        return any(digest in part for part in self.ranges)


def parse(text: str) -> ShardSelector:
    """Parse a shard selector. Raises `StatusError` (400)."""
    if not text.strip():
        raise _invalid("empty shard selector is not allowed; omit the parameter for unfiltered lists")
    try:
        root = parse_expression(text.strip(), {}).root
    except CompileError as error:
        message = str(error).partition("\n")[0].split(": ", 2)[-1]  # The first issue, without its position.
        raise _invalid(f"CEL parse error: {message}") from error
    parsed = list(_ranges(root))
    field = parsed[0][0]
    for other, _ in parsed:
        if other != field:
            raise _invalid(f"all shard ranges must use the same field, got {quote(field)} and {quote(other)}")
    return ShardSelector(field, [part for _, part in parsed])


def _ranges(node: Node) -> Iterator[tuple[str, range]]:
    """Yield the field and the range of each call of shardRange in an expression."""
    if not isinstance(node, Call):
        raise _invalid("expected shardRange() call or || operator")
    if node.function == "_||_":
        for operand in node.arguments:
            yield from _ranges(operand)
        return
    if node.function != "shardRange":
        raise _invalid(f"unsupported function {quote(node.function)}; only shardRange() and || are allowed")
    if len(node.arguments) != 3:
        raise _invalid(f"shardRange() requires exactly 3 arguments, got {len(node.arguments)}")
    field = _field_path(node.arguments[0])
    if field not in _FIELDS:
        raise _invalid(f"unsupported field path {quote(field)}; supported: {', '.join(_FIELDS)}")
    start = _bound(node.arguments[1], "hexStart")
    end = _bound(node.arguments[2], "hexEnd")
    if start >= end:
        raise _invalid(f"shard range start {start:#018x} must be less than end {end:#018x}")
    yield field, range(start, end)


def _field_path(node: Node) -> str:
    if isinstance(node, Ident):
        return node.name
    if isinstance(node, Select):
        return f"{_field_path(node.operand)}.{node.field}"
    raise _invalid("shardRange() first argument: expected field path (e.g. object.metadata.uid)")


def _bound(node: Node, name: str) -> int:
    if not isinstance(node, Literal) or not isinstance(node.value, str):
        raise _invalid(f"{name} must be a string literal")
    text = node.value
    if _BOUND.fullmatch(text):
        return int(text, 16)
    if not text.startswith("0x"):
        raise _invalid(f"{name} must have '0x' prefix, got {quote(text)}")
    detail = f"{name} must be a 0x-prefixed 16-digit hex value, got {quote(text)}"
    if re.fullmatch(r"0x[0-9a-f]{1,15}", text):
        detail += f' (did you mean "{int(text, 16):#018x}"?)'
    raise _invalid(detail)


def _invalid(detail: str) -> StatusError:
    return bad_request(f"invalid shard selector: {detail}")
