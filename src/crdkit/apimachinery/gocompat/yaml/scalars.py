"""The rules that decide whether a YAML scalar is a string, a number, a boolean or null.

Kubernetes uses go-yaml v2, which follows YAML 1.1 (``yes`` is true), except that dates and base-60 numbers such as
``1:30`` stay strings.
"""

import math
import re
from typing import Any, Final

from crdkit.apimachinery.gocompat import json, numeric, std_base64

_KEYWORDS: Final[dict[str, Any]] = {
    **dict.fromkeys(("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"), True),
    **dict.fromkeys(("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"), False),
    **dict.fromkeys(("", "~", "null", "Null", "NULL")),
    **dict.fromkeys((".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF"), math.inf),
    **dict.fromkeys(("-.inf", "-.Inf", "-.INF"), -math.inf),
    **dict.fromkeys((".nan", ".NaN", ".NAN"), math.nan),
}
_TAGS: Final = {str: "!!str", int: "!!int", float: "!!float", bool: "!!bool", type(None): "!!null"}
_FLOAT: Final = re.compile(r"[-+]?(?:\.[0-9]++|[0-9]++(?:\.[0-9]*+)?)(?:[eE][-+]?[0-9]++)?")
_INTEGER: Final = re.compile(
    r"(?i)[-+]?(?:(?P<octal>0[0-7]*+)|(?P<decimal>[1-9][0-9]*+)|0b[01]++|0o[0-7]++|0x[0-9a-f]++)"
)
_UNSIGNED: Final = re.compile(r"[1-9][0-9]{18,19}|0x[0-9a-fA-F]{16}")
_DIGIT_SEPARATOR: Final = re.compile(r"(?<=[0-9])_(?=[0-9])")
is_timestamp: Final = re.compile(
    r"\d{4}-\d{1,2}-\d{1,2}(?:[Tt ]\d{1,2}:\d{1,2}:\d{1,2}(?:\.\d*)?(?:Z|[-+]\d\d:\d\d)?)?"
).fullmatch


class YamlError(ValueError):
    """Raised for a document that is not YAML or cannot be represented as JSON, with Go's message.

    ``line`` is the 1-based line of the cause, or 0 if it is unknown. Go's message may name another line or none, and
    ``problem`` is the message without one. ``advice`` is for the cases in which that message hides the cause.
    """

    def __init__(self, problem: str, line: int = 0, *, line_in_message: int = 0) -> None:
        place = f"line {line_in_message}: " if line_in_message else ""
        super().__init__(problem.replace("yaml: ", f"yaml: {place}", 1))
        self.problem = problem
        self.line = line
        self.advice = ""

    @property
    def explanation(self) -> str:
        """The problem with its advice, for a person who is also given the ``line``."""
        return f"{self.problem} ({self.advice})" if self.advice else self.problem


def resolve(scalar: str) -> Any:
    """Convert an unquoted YAML scalar to its value: ``yes`` to True, ``0x10`` to 16, and ``web`` to itself."""
    if scalar in _KEYWORDS:
        return _KEYWORDS[scalar]
    if scalar[0] not in "+-.0123456789":
        return scalar
    digits = _DIGIT_SEPARATOR.sub("", scalar) if scalar[0] == "." else scalar.replace("_", "")
    if match := _INTEGER.fullmatch(digits):
        number = numeric.parse_decimal(digits) if match["decimal"] else int(digits, 8 if match["octal"] else 0)
        if -(2**63) <= number < 2**64:
            return number if number < 2**63 else float(number)
    return float(digits) if _FLOAT.fullmatch(digits) and math.isfinite(float(digits)) else scalar


def resolve_tagged(scalar: str, tag: str) -> Any:
    """Convert a tagged YAML scalar, such as ``!!int "3"``, to its value.

    An unknown tag gives a string. Raises `YamlError` if the scalar does not fit the tag.
    """
    tag = tag.replace("tag:yaml.org,2002:", "!!")
    if tag == "!!binary":
        try:
            return json.decode_utf8(std_base64.decode(scalar))
        except std_base64.CorruptInput as error:
            raise YamlError("yaml: !!binary value contains invalid base64 data") from error
    if tag not in ("!!int", "!!float", "!!bool", "!!null", "!!timestamp"):
        return scalar
    value = resolve(scalar)
    actual = "!!timestamp" if tag == "!!timestamp" and is_timestamp(scalar) else _TAGS[type(value)]
    if actual == "!!float" and _UNSIGNED.fullmatch(digits := scalar.replace("_", "")) and int(digits, 0) < 2**64:
        actual = "!!int"  # `resolve` gives a float for what only fits a uint64.
    if (actual, tag) == ("!!int", "!!float"):
        return float(value)
    if actual != tag:
        raise YamlError(f"yaml: cannot decode {actual} `{scalar}` as a {tag}")
    return value


def format_non_finite(value: float) -> str:
    """Return the YAML keyword for an infinity or NaN."""
    return ".nan" if math.isnan(value) else ".inf" if value > 0 else "-.inf"
