"""Parses a command line as Go's pflag does, with its error messages. Each function raises `ValueError`."""

import csv
import re
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from ipaddress import ip_address
from typing import Any, Final, NamedTuple

from crdkit.apimachinery.gocompat import duration
from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.options.syntax import BOOLEANS

type Values = dict[str, Any]
"""The value of each flag that is set, by its name without dashes."""

_BOOLEAN: Final = re.compile("|".join(BOOLEANS))
_UNSIGNED: Final = re.compile(r"0[xX](_?[0-9a-fA-F])++|0[bB](_?[01])++|0[oO]?(_?[0-7])++|0|[1-9](_?[0-9])*+")
_SIGNED: Final = re.compile(f"[-+]?({_UNSIGNED.pattern})")
_DECIMAL: Final = re.compile("[0-9]+")
_FLOAT: Final = re.compile(r"(?i)[-+]?(([0-9]++\.?[0-9]*+|\.[0-9]+)(e[-+]?[0-9]+)?|inf|infinity)|nan")
_QUANTITY: Final = re.compile(r"[-+]?([0-9]++\.?[0-9]*+|\.[0-9]+)([numkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?")
_CSV_FIELD: Final = r'("([^"]|"")*+"|[^",]*+)'
_CSV: Final = re.compile(f"{_CSV_FIELD}(,{_CSV_FIELD})*+")
_MODULE: Final = re.compile("^[^=]++=[0-9]+")
_MAX_PORT: Final = 65535


class Type(NamedTuple):
    """The type of a flag. If ``parse`` returns a list, a repeated flag adds to it. Otherwise the last value wins."""

    name: str
    """The name that ``--help`` shows."""
    parse: Callable[[str], Any] = str
    implied: str | None = None
    """The value of the flag without ``=``. If there is none, the flag takes the next argument."""
    format: Callable[[Any], str] = str
    """Writes a value, or an item of a list."""


def _matching(pattern: re.Pattern[str], reason: str, text: str) -> str:
    if not pattern.fullmatch(text):
        raise ValueError(reason.replace("%q", quote(text)))
    return text


def _boolean(text: str) -> bool:
    return BOOLEANS[_matching(_BOOLEAN, "strconv.ParseBool: parsing %q: invalid syntax", text)]


def _integer(text: str, allowed: range = range(-(2**63), 2**63)) -> int:
    function, pattern = ("ParseInt", _SIGNED) if allowed.start else ("ParseUint", _UNSIGNED)
    _matching(pattern, f"strconv.{function}: parsing %q: invalid syntax", text)
    number = int(text, 8 if re.match("[-+]?0[0-7_]", text) else 0)
    if number not in allowed:
        raise ValueError(f"strconv.{function}: parsing {quote(text)}: value out of range")
    return number


def _float(text: str) -> float:
    return float(_matching(_FLOAT, "strconv.ParseFloat: parsing %q: invalid syntax", text))


def _ip(text: str) -> str:
    try:
        return text and str(ip_address(text.strip()))
    except ValueError:
        raise ValueError(f"failed to parse IP: {quote(text)}") from None


def _strings(text: str) -> list[str]:
    _matching(_CSV, 'parse error: misplaced " in a field', text)
    return next(csv.reader([text]))


def _port_range(text: str) -> str:
    """Return ``FIRST-LAST`` for that form, for ``FIRST+OFFSET`` and for a single port."""
    if not (match := re.fullmatch(r"(?:([0-9]+)(?:-([0-9]+)|\+([0-9]+))?)?", text.strip())):
        raise ValueError(f"unable to parse port range: {text}")
    if not match[1]:
        return ""
    first = int(match[1])
    last = int(match[2]) if match[2] else first + int(match[3] or 0)
    if max(first, last) > _MAX_PORT:
        raise ValueError(f"the port range cannot be greater than 65535: {text}")
    if last < first:
        raise ValueError(f"end port cannot be less than start port: {text}")
    return f"{first}-{last}"


def _level(text: str) -> int:
    return _integer(_matching(_DECIMAL, "strconv.ParseUint: parsing %q: invalid syntax", text).lstrip("0") or "0")


def _modules(text: str) -> list[str]:
    return [_matching(_MODULE, "%q does not have the pattern=N format", item) for item in text.split(",") if item]


def _pairs(text: str) -> list[str]:
    return [text] if text else []


BOOL: Final = Type("bool", _boolean, "true", lambda value: str(value).lower())
INT: Final = Type("int", _integer)
UINT: Final = Type("uint", partial(_integer, allowed=range(2**64)))
FLOAT: Final = Type("float", _float)
FLOAT32: Final = FLOAT._replace(name="float32")
DURATION: Final = Type("duration", duration.parse, format="{}ns".format)
STRING: Final = Type("string")
STRINGS: Final = Type("strings", _strings)
STRING_ARRAY: Final = Type("stringArray", lambda text: [text])
INT32S: Final = Type("int32Slice", lambda text: [_integer(item, range(-(2**31), 2**31)) for item in text.split(",")])
IP: Final = Type("ip", _ip)
PORT_RANGE: Final = Type("portRange", _port_range)
QUANTITY: Final = Type("quantity", partial(_matching, _QUANTITY, "%q is not a quantity"))
LEVEL: Final = Type("Level", _level)
MODULES: Final = Type("pattern=N,...", _modules)
VERSION: Final = Type("version", implied="true")
# The pairs in these are left to the server option that gets them.
MAP: Final = Type("mapStringString", _pairs)
MULTIMAP: Final = Type("colonSeparatedMultimapStringString", _pairs)
STRING_TO_STRING: Final = Type("stringToString", _pairs)
CERT_KEY: Final = Type("namedCertKey", lambda text: [text])


def parse(
    arguments: Iterable[str], types: Mapping[str, Type], shorthands: Mapping[str, str]
) -> tuple[Values, list[str]]:
    """Return the flags and the other arguments. ``shorthands`` has the names of flags by their letters."""
    values: Values = {}
    positional = []
    remaining = deque(arguments)
    while remaining and (argument := remaining.popleft()) != "--":
        if argument == "-" or not argument.startswith("-"):
            positional.append(argument)
            continue
        if not argument.startswith("--"):
            remaining.extendleft(reversed(_long_forms(argument, types, shorthands)))
            continue
        name, text = _name_and_text(argument, remaining, types)
        try:
            value = types[name].parse(text)
        except ValueError as error:
            spelled = "".join(f"-{letter}, " for letter in shorthands if shorthands[letter] == name) + f"--{name}"
            raise ValueError(f"invalid argument {quote(text)} for {quote(spelled)} flag: {error}") from error
        values[name] = [*values.get(name, ()), *value] if isinstance(value, list) else value
    return values, [*positional, *remaining]


def _long_forms(argument: str, types: Mapping[str, Type], shorthands: Mapping[str, str]) -> list[str]:
    """Spell out the first letter of an argument such as ``-v4``, ``-v=4`` or ``-hv``."""
    letter, rest = argument[1], argument[2:]
    if letter not in shorthands:
        raise ValueError(f"unknown shorthand flag: '{letter}' in {argument}")
    name = shorthands[letter]
    if not rest:
        return [f"--{name}"]
    if types[name].implied is None or rest.startswith("="):
        return [f"--{name}={rest.removeprefix('=')}"]
    return [f"--{name}", f"-{rest}"]


def _name_and_text(argument: str, remaining: deque[str], types: Mapping[str, Type]) -> tuple[str, str]:
    if argument.startswith(("---", "--=")):
        raise ValueError(f"bad flag syntax: {argument}")
    written, equals, text = argument.removeprefix("--").partition("=")
    name = written.replace("_", "-")
    if name not in types:
        raise ValueError(f"unknown flag: --{written}")
    if equals:
        return name, text
    if (implied := types[name].implied) is not None:
        return name, implied
    if not remaining:
        raise ValueError(f"flag needs an argument: {argument}")
    return name, remaining.popleft()
