"""Go's formatting of values (strconv, fmt and encoding/json), as it appears in kube-apiserver's messages."""

import math
import re
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, Final

_ESCAPES: Final = {
    "\a": "\\a", "\b": "\\b", "\f": "\\f", "\n": "\\n", "\r": "\\r", "\t": "\\t", "\v": "\\v",
    '"': '\\"', "\\": "\\\\",
}  # fmt: skip
SPACE: Final = (
    "\t\n\v\f\r \x85\xa0\u1680\u2000\u2001\u2002\u2003\u2004"
    "\u2005\u2006\u2007\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000"
)
"""The characters that strings.TrimSpace removes."""
_NEEDS_NO_ESCAPES: Final = re.compile(r"[ !#-\[\]-~]*\Z")
_JSON_ESCAPES: Final = {
    '"': '\\"', "\\": "\\\\", "\b": "\\b", "\f": "\\f", "\n": "\\n", "\r": "\\r", "\t": "\\t",
    "<": "\\u003c", ">": "\\u003e", "&": "\\u0026", "\u2028": "\\u2028", "\u2029": "\\u2029",
}  # fmt: skip
_JSON_SPECIAL: Final = re.compile('["\\\\\x00-\x1f<>&\u2028\u2029\ud800-\udfff]')


@dataclass(frozen=True, slots=True)
class Typed:
    """A value to show in an error message, together with its spelling as a Go literal.

    Newer Kubernetes releases print ``value`` as JSON, such as ``["v2"]``. Older ones print the string ``go``, such
    as ``[]string{"v2"}``.
    """

    value: Any
    go: str


@dataclass(frozen=True, slots=True)
class Ordered:
    """A JSON object whose fields `to_json` writes in the given order, as Go does for a struct, instead of sorted."""

    fields: dict[str, Any]


@dataclass(frozen=True, slots=True)
class Rendered:
    """A value for an error message, formatted in advance for both newer and older Kubernetes releases.

    Newer ones print ``json``, such as ``["a"]``. Older ones print ``go``, such as ``[]string{"a"}``.
    """

    json: str
    go: str


def strings(values: list[str] | None) -> Typed:
    """Wrap a list so that error messages print it as a Go string slice: ``[]string{"a"}``, or nil for None."""
    if values is None:
        return Typed(None, "[]string(nil)")
    return Typed(values, "[]string{" + ", ".join(quote(value) for value in values) + "}")


def quote(text: str) -> str:
    """Put a string in double quotes and escape its special characters, as Go's ``%q`` does in error messages."""
    if _NEEDS_NO_ESCAPES.match(text):
        return f'"{text}"'
    parts = ['"']
    for char in text:
        if escape := _ESCAPES.get(char):
            parts.append(escape)
        elif char.isprintable():
            parts.append(char)
        elif (code := ord(char)) < 0x80:
            parts.append(f"\\x{code:02x}")
        elif 0xD800 <= code < 0xE000:
            parts.append("\\ufffd")
        else:
            parts.append(f"\\u{code:04x}" if code < 0x10000 else f"\\U{code:08x}")
    parts.append('"')
    return "".join(parts)


def _digits(value: float) -> tuple[str, str, int]:
    """Split a finite float into the sign, digits and exponent of its scientific notation.

    For example, 12.5 is 1.25e1, which gives ``("", "125", 1)``.
    """
    number = Decimal(repr(value))
    digits = "".join(map(str, number.as_tuple().digits)).rstrip("0")
    return "-" if number.is_signed() else "", digits or "0", number.adjusted() if digits else 0


def _fixed_notation(sign: str, digits: str, exponent: int) -> str:
    if exponent < 0:
        return f"{sign}0.{'0' * (-exponent - 1)}{digits}"
    if exponent + 1 >= len(digits):
        return f"{sign}{digits}{'0' * (exponent + 1 - len(digits))}"
    return f"{sign}{digits[: exponent + 1]}.{digits[exponent + 1 :]}"


def format_float(value: float, *, low: int = -4, high: int = 6) -> str:
    """Format a float as Go's ``%v`` does: 2.0 becomes ``2``, and 1000000.0 becomes ``1e+06``.

    Scientific notation is used if the exponent is below ``low`` or at least ``high``.
    """
    if math.isnan(value):
        return "NaN"
    if math.isinf(value):
        return "+Inf" if value > 0 else "-Inf"
    sign, digits, exponent = _digits(value)
    if low <= exponent < high:
        return _fixed_notation(sign, digits, exponent)
    fraction = f".{digits[1:]}" if len(digits) > 1 else ""
    return f"{sign}{digits[0]}{fraction}e{'-' if exponent < 0 else '+'}{abs(exponent):02d}"


def json_float(value: float) -> str:
    """Format a float as Go writes it in JSON: ``2`` for 2.0, but ``1e-7`` or ``1e+21`` for extreme magnitudes."""
    formatted = format_float(value, low=-6, high=21)
    if "e-0" in formatted:
        formatted = formatted.replace("e-0", "e-")
    return formatted


def _json_char(match: re.Match[str]) -> str:
    char = match.group()
    if escape := _JSON_ESCAPES.get(char):
        return escape
    return "\\ufffd" if ord(char) >= 0xD800 else f"\\u{ord(char):04x}"


def json_string(text: str) -> str:
    """Encode a string as JSON the way Go does, which also escapes ``<``, ``>`` and ``&``."""
    return f'"{_JSON_SPECIAL.sub(_json_char, text)}"'


def to_json(value: Any) -> str:
    """Encode a value as JSON the way Go does: compact, with sorted keys and escaped HTML characters."""
    if value is None:
        return "null"
    if isinstance(value, str):
        return json_string(value)
    if isinstance(value, int):
        return format_value(value)
    if isinstance(value, float):
        return json_float(value)
    if isinstance(value, dict):
        return "{" + ",".join(f"{json_string(key)}:{to_json(value[key])}" for key in sorted(value)) + "}"
    if isinstance(value, list | tuple):
        return "[" + ",".join(to_json(item) for item in value) + "]"
    if isinstance(value, Typed):
        return to_json(value.value)
    if isinstance(value, Rendered):
        return value.json
    if isinstance(value, Ordered):
        return "{" + ",".join(f"{json_string(key)}:{to_json(item)}" for key, item in value.fields.items()) + "}"
    raise TypeError(f"not a JSON value: {type(value).__name__}")


def format_value(value: Any) -> str:
    """Format a decoded JSON value in Go's default style (``%v``), such as ``map[a:1 b:[x y]]`` or ``<nil>``."""
    if value is None:
        return "<nil>"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, float):
        return format_float(value)
    if isinstance(value, dict):
        return "map[" + " ".join(f"{key}:{format_value(value[key])}" for key in sorted(value)) + "]"
    if isinstance(value, list | tuple):
        return "[" + " ".join(format_value(item) for item in value) + "]"
    return str(value)


_TYPES: Final = {
    type(None): "%!s(<nil>)", bool: "bool", str: "string", int: "int64", float: "float64",
    dict: "map[string]interface {}", list: "[]interface {}",
}  # fmt: skip


def type_of(value: Any) -> str:
    """Return the Go type of a JSON value for an error message, such as ``[]interface {}`` for a list."""
    return _TYPES[type(value)]


def go_syntax(value: Any) -> str:
    """Format a decoded JSON value as a Go literal (``%#v``), such as ``[]interface {}{"a", 1}``."""
    if value is None:
        return "interface {}(nil)"
    if isinstance(value, str):
        return quote(value)
    if isinstance(value, int | float):
        return format_value(value)
    if isinstance(value, dict):
        return (
            "map[string]interface {}{"
            + ", ".join(f"{quote(key)}:{go_syntax(value[key])}" for key in sorted(value))
            + "}"
        )
    if isinstance(value, list | tuple):
        return "[]interface {}{" + ", ".join(go_syntax(item) for item in value) + "}"
    if isinstance(value, Typed | Rendered):
        return value.go
    raise TypeError(f"not a JSON value: {type(value).__name__}")
