"""Parses and fills in the placeholders ("clauses") of a CEL format string, as in ``'%s and %.2f'.format([...])``.

Like kube-apiserver, it writes numbers for the en_US locale, so ``%.2f`` formats 1234.5 as ``1,234.50``.
"""

import math
import re
from collections.abc import Callable, Iterator
from typing import Final

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.gocompat.numeric import atoi
from crdkit.apimachinery.meta.records import record
from crdkit.cel.errors import EvaluationError
from crdkit.cel.limits import check_time, reserve
from crdkit.cel.stdlib.conversions import bytes_to_string, double_to_string
from crdkit.cel.time_values import format_seconds, format_timestamp
from crdkit.cel.types import Type
from crdkit.cel.values import LISTS, MAPS, Duration, Timestamp, Uint, Value, find, type_of

_DEFAULT_PRECISION: Final = 6
_MAX_PRECISION: Final = 1_000_000
"""Go's formatter rejects a larger precision."""
_BYTE_MASK: Final = 255
"""Go stores the minimum number of fraction digits in a byte, so larger precisions wrap around."""
_MAX_FRACTION_DIGITS: Final = 1074
"""No double has more digits after the decimal point."""
_SUPERSCRIPTS: Final = str.maketrans("-0123456789", "⁻⁰¹²³⁴⁵⁶⁷⁸⁹")
_INFINITIES: Final = {"NaN": math.nan, "Infinity": math.inf, "-Infinity": -math.inf}
_PRECISION: Final = re.compile(r"\.([0-9]*)")

TYPE_ERRORS: Final = {
    "s": "string clause can only be used on strings, bools, bytes, ints, doubles, "
    "maps, lists, types, durations, and timestamps",
    "d": "decimal clause can only be used on integers",
    "f": "fixed-point clause can only be used on doubles",
    "e": "scientific clause can only be used on doubles",
    "b": "only integers and bools can be formatted as binary",
    "x": "only integers, byte buffers, and strings can be formatted as hex",
    "X": "only integers, byte buffers, and strings can be formatted as hex",
    "o": "octal clause can only be used on integers",
}
"""The error message for each verb when its argument has an unsupported type."""


class FormatError(ValueError):
    """A format string is malformed or does not match its arguments; ``str()`` is cel-go's message."""


@record
class Clause:
    """A formatting clause such as ``%.2f``."""

    verb: str
    precision: int | None


@record
class MalformedClause:
    """An invalid ``%`` placeholder in a format string. ``at_end`` means that the string ends right after the ``%``."""

    message: str
    at_end: bool = False


type Segment = str | Clause | MalformedClause
type Render = Callable[[Clause, int], str]


def _segments(template: str) -> Iterator[Segment]:
    """Split a CEL format string into text and placeholders: ``a%db`` gives ``a``, the parsed ``%d`` and ``b``."""
    position = 0
    while (start := template.find("%", position)) >= 0:
        yield template[position:start]
        segment, position = _parse_clause(template, start + 1)
        yield segment
    yield template[position:]


def _parse_clause(template: str, position: int) -> tuple[Segment, int]:
    if position == len(template):
        return MalformedClause("unexpected end of string", at_end=True), position
    if template[position] == "%":
        return "%", position + 1
    precision = None
    if match := _PRECISION.match(template, position):
        message, precision = _parse_precision(match[1])
        position = match.end()
        if position == len(template):
            message = "could not find end of precision specifier"
        if message:
            return MalformedClause(
                f"could not parse formatting clause: error while parsing precision: {message}"
            ), position
    verb = template[position]
    if verb not in TYPE_ERRORS:
        first_byte = chr(verb.encode("utf-8", "surrogatepass")[0])  # cel-go reports only the first byte
        return MalformedClause(
            f'could not parse formatting clause: unrecognized formatting clause "{first_byte}"'
        ), position
    return Clause(verb, precision), position + 1


def _parse_precision(digits: str) -> tuple[str, int]:
    try:
        return "", atoi(digits)
    except ValueError as error:
        return f"error while converting precision to integer: {error}", 0


def interpolate(template: str, count: int, render: Render, *, evaluating: bool = True) -> tuple[str, int]:
    """Replace each ``%`` placeholder in a CEL format string with ``render(placeholder, argument_index)``.

    Returns the new string and the number of placeholders. Raises `FormatError` if a placeholder is malformed, or if
    there are more placeholders than the ``count`` arguments.

    Pass ``evaluating=False`` at compile time. As in cel-go, the last character of ``100%`` is then reported as a
    malformed placeholder rather than as one that lacks an argument.
    """
    parts: list[str] = []
    index = 0
    for segment in _segments(template):
        if isinstance(segment, str):
            parts.append(segment)
            continue
        if index >= count and (evaluating or not (isinstance(segment, MalformedClause) and segment.at_end)):
            raise FormatError(f"index {index} out of range")
        if isinstance(segment, MalformedClause):
            raise FormatError(segment.message)
        parts.append(render(segment, index))
        reserve(len(parts[-1]))
        index += 1
    return "".join(parts), index


def format_values(template: str, values: Value) -> str:
    """Implement CEL's ``format``: ``'%d pods'.format([3]) == '3 pods'``. Raises `EvaluationError`."""

    def render(clause: Clause, index: int) -> str:
        try:
            return _FORMATTERS[clause.verb](values[index], clause)
        except FormatError as error:
            raise FormatError(f"error during formatting: {error}") from error

    try:
        return interpolate(template, len(values), render)[0]
    except FormatError as error:
        raise EvaluationError(str(error)) from error


def _type_error(clause: Clause, value: Value) -> FormatError:
    return FormatError(f"{TYPE_ERRORS[clause.verb]}, was given {type_of(value).name}")


def _format_string(value: Value, clause: Clause) -> str:
    if (formatted := _format_scalar(value)) is not None:
        return formatted
    if value.__class__ is float:
        return double_to_string(value)
    if value.__class__ is Timestamp:
        return format_timestamp(value)
    if value.__class__ is Duration:
        return format_seconds(value)
    if isinstance(value, LISTS):
        return _format_list(value)
    if isinstance(value, MAPS):
        return _format_map(value)
    raise _type_error(clause, value)


def _format_scalar(value: Value) -> str | None:
    """Format a string, bytes, int, uint, bool, null or type without quotes; return None for any other value."""
    kind = value.__class__
    if kind is str:
        return str(value)
    if kind is int or kind is Uint:
        return str(int(value))
    if kind is bool:
        return "true" if value else "false"
    if value is None:
        return "null"
    if kind is Type:
        return str(value.name)
    if kind is bytes:
        try:
            return bytes_to_string(value)
        except EvaluationError as error:
            raise FormatError(f'could not convert argument "{error}" to string') from error
    return None


def _format_literal(value: Value) -> str:
    """Format a value as a CEL literal, such as ``"a"`` with its quotes.

    ``%s`` prints list and map elements this way.
    """
    kind = value.__class__
    check_time()
    formatted = _format_scalar(value)
    reserve(64 + len(formatted or ""))
    if formatted is not None:
        return quote(formatted) if kind is str else f"b{quote(formatted)}" if kind is bytes else formatted
    if kind is float:
        return f"{value:.6f}" if math.isfinite(value) else quote(double_to_string(value))
    if kind is Timestamp:
        return f"timestamp({quote(format_timestamp(value))})"
    if kind is Duration:
        return f"duration({quote(format_seconds(value))})"
    if isinstance(value, LISTS):
        return _format_list(value)
    if isinstance(value, MAPS):
        return _format_map(value)
    raise FormatError(f"no formatting function for {type_of(value).name}")


def _format_list(values: Value) -> str:
    return f"[{', '.join(map(_format_literal, values))}]"


def _format_map(values: Value) -> str:
    entries = []
    for key in values:
        if key.__class__ not in _KEY_TYPES:
            raise FormatError(f"no formatting function for map key of type {type_of(key).name}")
        entries.append((_format_literal(key), _format_literal(find(values, key))))
    entries.sort(key=lambda entry: entry[0])
    return "{" + ", ".join(f"{key}:{value}" for key, value in entries) + "}"


_KEY_TYPES: Final = frozenset({str, bool, int, Uint})


def _format_decimal(value: Value, clause: Clause) -> str:
    return str(_as_integer(value, clause))


def _format_octal(value: Value, clause: Clause) -> str:
    return f"{_as_integer(value, clause):o}"


def _format_binary(value: Value, clause: Clause) -> str:
    return str(int(value)) if value.__class__ is bool else f"{_as_integer(value, clause):b}"


def _format_hex(value: Value, clause: Clause) -> str:
    if value.__class__ is str:
        value = value.encode("utf-8", "surrogatepass")
    formatted = value.hex() if value.__class__ is bytes else f"{_as_integer(value, clause):x}"
    return formatted.upper() if clause.verb == "X" else str(formatted)


def _as_integer(value: Value, clause: Clause) -> int:
    if value.__class__ is int or value.__class__ is Uint:
        return int(value)
    raise _type_error(clause, value)


def _as_double(value: Value, clause: Clause) -> float:
    if value.__class__ is float:
        return float(value)
    if value.__class__ is str and value in _INFINITIES:
        return _INFINITIES[value]
    raise _type_error(clause, value)


def _format_non_finite(value: float) -> str:
    return "NaN" if math.isnan(value) else "∞" if value > 0 else "-∞"


def _format_fixed(value: Value, clause: Clause) -> str:
    number = _as_double(value, clause)
    precision = _DEFAULT_PRECISION if clause.precision is None else clause.precision
    if precision > _MAX_PRECISION:
        return "%!(NOVERB)"
    if not math.isfinite(number):
        return _format_non_finite(number)
    if precision <= _BYTE_MASK:
        return f"{number:,.{precision}f}"
    digits = f"{number:,.{min(precision, _MAX_FRACTION_DIGITS)}f}".rstrip("0")
    missing = (precision & _BYTE_MASK) - len(digits.partition(".")[2])
    return (digits + "0" * missing).removesuffix(".")


def _format_scientific(value: Value, clause: Clause) -> str:
    """Format a number for CEL's ``%e`` placeholder: 1234.5 becomes ``1.234500×10⁰³``.

    As in cel-go, ``%.20e`` pads the result to 20 characters instead of changing the number of decimals.
    """
    number = _as_double(value, clause)
    width = _DEFAULT_PRECISION if clause.precision is None else clause.precision
    if width > _MAX_PRECISION:
        return "%!(NOVERB)"
    if not math.isfinite(number):
        return _format_non_finite(number).rjust(width)
    mantissa, _, exponent = f"{number:.6e}".partition("e")
    return f"{mantissa}×10{exponent.lstrip('+').translate(_SUPERSCRIPTS)}".rjust(width)


_FORMATTERS: Final[dict[str, Callable[[Value, Clause], str]]] = {
    "s": _format_string,
    "d": _format_decimal,
    "f": _format_fixed,
    "e": _format_scientific,
    "b": _format_binary,
    "x": _format_hex,
    "X": _format_hex,
    "o": _format_octal,
}
