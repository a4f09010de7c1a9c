"""The ``format`` function of cel-go's string extension, and the compile-time validation of its arguments."""

from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.cel.ast import Call, ListLiteral, Literal, MapLiteral, Node
from crdkit.cel.costs import traversal
from crdkit.cel.declarations import Library
from crdkit.cel.extensions.format_clauses import TYPE_ERRORS, Clause, FormatError, format_values, interpolate
from crdkit.cel.types import DYN, STRING, Kind, Type, list_of

LIBRARY: Final = Library("cel.lib.ext.strings: format")
LIBRARY.declare("format").mixed_literals = True
LIBRARY.declare("format").variadic = True

_INTEGERS: Final = frozenset({Kind.INT, Kind.UINT})
_FLOATS: Final = frozenset({Kind.DOUBLE, Kind.STRING})
_ACCEPTED: Final = {
    "s": _INTEGERS
    | _FLOATS
    | {Kind.LIST, Kind.MAP, Kind.BOOL, Kind.TIMESTAMP, Kind.BYTES, Kind.DURATION, Kind.TYPE, Kind.NULL},
    "d": _INTEGERS,
    "f": _FLOATS,
    "e": _FLOATS,
    "b": _INTEGERS | {Kind.BOOL},
    "x": _INTEGERS | {Kind.STRING, Kind.BYTES},
    "X": _INTEGERS | {Kind.STRING, Kind.BYTES},
    "o": _INTEGERS,
}
"""The types that each verb accepts. A double may also be given as ``'NaN'`` or ``'Infinity'``."""


LIBRARY.member("format", (STRING, list_of(DYN)), STRING, cost=traversal(0))(format_values)


class _ArgumentTypeError(FormatError):
    """Raised when an argument of CEL's ``format`` does not suit its placeholder, such as a string for ``%d``."""

    def __init__(self, node: Node, message: str) -> None:
        super().__init__(message)
        self.node = node


def validate_format(call: Call, types: Mapping[int, Type]) -> Iterator[tuple[Node, str]]:
    """Check a call like ``'%d'.format([x])`` at compile time, and yield the syntax node and message of any error.

    Nothing is checked unless both the format string and the list are literals. ``types`` maps node IDs to their
    types.
    """
    if not isinstance(call.target, Literal) or call.target.value.__class__ is not str or len(call.arguments) != 1:
        return
    values = call.arguments[0]
    if not isinstance(values, ListLiteral):
        return
    elements = values.elements

    def render(clause: Clause, index: int) -> str:
        if (invalid := _find_invalid(elements[index], clause.verb, types)) is not None:
            message = f"error during formatting: {TYPE_ERRORS[clause.verb]}, was given {types[invalid.id].name}"
            raise _ArgumentTypeError(invalid, message)
        return ""

    try:
        _, clauses = interpolate(call.target.value, len(elements), render, evaluating=False)
    except _ArgumentTypeError as error:
        yield error.node, str(error)
    except FormatError as error:
        yield call, str(error)
    else:
        if len(elements) > clauses:
            yield call, f"too many arguments supplied to string.format (expected {clauses}, got {len(elements)})"


LIBRARY.declare("format").validate = validate_format


def _find_invalid(node: Node, verb: str, types: Mapping[int, Type]) -> Node | None:
    """Type-check an argument of CEL's ``format``, and return the syntax node that has the wrong type, if any.

    ``verb`` is the letter of the argument's placeholder, such as ``d`` for ``%d``. For ``%s``, the elements of list
    and map literals are checked too.
    """
    type_ = types[node.id]
    if type_.kind is not Kind.DYN and type_.kind not in _ACCEPTED[verb]:
        return node
    if verb != "s":
        return None
    nested: list[Node] = []
    if isinstance(node, ListLiteral):
        nested = node.elements
    elif isinstance(node, MapLiteral):
        nested = [part for entry in node.entries for part in (entry.key, entry.value)]
    return next((invalid for part in nested if (invalid := _find_invalid(part, verb, types)) is not None), None)
