"""Conversion of literal tokens to values. Each function raises `ValueError` with cel-go's message."""

import math
import re
from typing import Final

from crdkit.apimachinery.gocompat.numeric import parse_decimal
from crdkit.cel.values import MAX_INT, MAX_UINT, MIN_INT, Uint

_SIMPLE_ESCAPES: Final = {
    "a": "\a", "b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v",
    "\\": "\\", "'": "'", '"': '"', "`": "`", "?": "?",
}  # fmt: skip
_ESCAPE: Final = re.compile(r"\\(?:([xXuU])([0-9a-fA-F]+)|([0-3][0-7][0-7])|(.))", re.DOTALL)
_DIGITS: Final = {"x": 2, "X": 2, "u": 4, "U": 8}


def parse_int(text: str) -> int:
    """Parse an int literal, which may start with a minus sign."""
    if not MIN_INT <= (value := _parse_integer(text)) <= MAX_INT:
        raise ValueError("invalid int literal")
    return value


def parse_uint(text: str) -> Uint:
    """Parse a uint literal, including its ``u`` suffix."""
    if (value := _parse_integer(text[:-1])) > MAX_UINT:
        raise ValueError("invalid uint literal")
    return Uint(value)


def parse_double(text: str) -> float:
    """Parse a double literal, which may start with a minus sign."""
    value = float(text)
    if math.isinf(value):
        raise ValueError("invalid double literal")
    return value


def parse_string(text: str) -> str:
    """Parse a quoted string literal."""
    body, raw = _unquote(text)
    if raw or "\\" not in body:
        return body
    return _ESCAPE.sub(_unescape_character, body)


def parse_bytes(text: str) -> bytes:
    """Parse a quoted bytes literal, including its ``b`` prefix."""
    body, raw = _unquote(text[1:])
    if raw or "\\" not in body:
        return body.encode("utf-8", "surrogatepass")
    parts: list[bytes] = []
    position = 0
    for match in _ESCAPE.finditer(body):
        parts += (body[position : match.start()].encode("utf-8", "surrogatepass"), _unescape_byte(match))
        position = match.end()
        if match[1]:
            position = match.start() + 4
    parts.append(body[position:].encode("utf-8", "surrogatepass"))
    return b"".join(parts)


def _unquote(text: str) -> tuple[str, bool]:
    text = text.replace("\r\n", "\n").replace("\r", "\n")
    raw = text[0] in "rR"
    if raw:
        text = text[1:]
    width = 3 if len(text) >= 6 and text[:3] in ("'''", '"""') else 1
    return text[width:-width], raw


def _unescape_character(match: re.Match[str]) -> str:
    kind, digits, octal, simple = match.groups()
    if simple:
        return _SIMPLE_ESCAPES[simple]
    if octal:
        return chr(int(octal, 8))
    width = _DIGITS[kind]
    code = int(digits[:width], 16)
    if code > 0x10FFFF or 0xD800 <= code < 0xE000:
        raise ValueError("invalid unicode code point")
    return chr(code) + digits[width:]


def _unescape_byte(match: re.Match[str]) -> bytes:
    kind, digits, octal, simple = match.groups()
    if simple:
        return _SIMPLE_ESCAPES[simple].encode()
    if octal:
        return bytes((int(octal, 8),))
    if kind in "uU":
        raise ValueError("unable to unescape string")
    return bytes((int(digits[:2], 16),))


def _parse_integer(text: str) -> int:
    return int(text, 16) if "x" in text else parse_decimal(text)
