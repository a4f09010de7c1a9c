"""A pure-Python JSON parser that reports syntax errors and duplicate keys in kube-apiserver's words.

It is slow, so it runs only on documents that orjson rejects or that may have duplicate keys.
"""

import math
import re
from typing import Any, Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.gocompat.nesting import MAX_DEPTH

MAX_DUPLICATES: Final = 100
_MAX_DUPLICATE_BYTES: Final = 1 << 20
"""Every message repeats its whole path, so long keys would otherwise multiply the size of the document."""

_UNESCAPED: Final = re.compile(r'[^"\\\x00-\x1f]*')
_DIGITS: Final = re.compile(r"[0-9]+")
_LOW_SURROGATE: Final = re.compile(r"\\u([dD][c-fC-F][0-9a-fA-F]{2})")
_ESCAPES: Final = {'"': '"', "\\": "\\", "/": "/", "b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t"}
_LITERALS: Final = {"t": ("true", True), "f": ("false", False), "n": ("null", None)}


class JsonError(ValueError):
    """Raised for a document that is not valid JSON, with the message that Go gives for it."""

    line = 1
    """The line of a syntax error."""


class NumberError(JsonError):
    """Raised for well-formed JSON that contains a number too large for a float64, such as ``1e999``.

    ``value`` is the decoded document, with infinity in place of that number.
    """

    def __init__(self, message: str, value: Any) -> None:
        super().__init__(message)
        self.value = value


class DuplicateField(str):
    """A message such as ``duplicate field "spec.a"``, which also knows where in its object the key was repeated."""

    __slots__ = ("position", "steps")

    position: tuple[int, int]
    """The number of distinct keys that precede the repetition in its object, and its offset in the document."""
    steps: tuple[str | int, ...]
    """The keys and indexes that lead to the repeated key, including the key itself."""


def scan(source: str) -> tuple[Any, list[str]]:
    """Parse JSON and detect keys that occur twice in one object. Raises `JsonError`.

    Returns the value and a message for each repeated key, such as ``duplicate field "spec.a"``.
    """
    scanner = _Scanner(source)
    try:
        return scanner.scan()
    except JsonError as error:
        if not isinstance(error, NumberError):
            error.line = scanner.line()
        raise


class _Scanner:
    def __init__(self, source: str) -> None:
        self._source = source
        self._position = 0
        self._path: list[str | int] = []
        self._duplicates: dict[str, None] = {}
        self._duplicate_bytes = 0
        self._overflow = ""  # reported last, since syntax errors take precedence

    def scan(self) -> tuple[Any, list[str]]:
        value = self._value()
        if trailing := self._source[self._position :].lstrip(" \t\r\n"):
            self._position = len(self._source) - len(trailing)
            raise JsonError(f"invalid character {_quote_char(trailing[0])} after top-level value")
        if self._overflow:
            raise NumberError(f"json: cannot unmarshal number {self._overflow} into Go value of type float64", value)
        return value, list(self._duplicates)

    def line(self) -> int:
        """Return the line that the scanner has reached, or at the end of the input the last line that has text."""
        return self._source.rstrip().count("\n", 0, self._position) + 1

    def _value(self) -> Any:
        char = self._skip_whitespace()
        if char in "{[":
            if len(self._path) >= MAX_DEPTH:
                raise self._unexpected("exceeded max depth")
            self._position += 1
            self._path.append(0)
            container = self._object() if char == "{" else self._array()
            self._path.pop()
            return container
        if self._accept('"'):
            return self._string()
        if char in _LITERALS:
            word, value = _LITERALS[char]
            for expected in word:
                self._expect(expected, f"in literal {word} (expecting '{expected}')")
            return value
        if char in "-0123456789":
            return self._number()
        raise self._unexpected("looking for beginning of value")

    def _array(self) -> list[Any]:
        items: list[Any] = []
        while self._skip_whitespace() != "]":
            if items:
                self._expect(",", "after array element")
            self._path[-1] = len(items)
            items.append(self._value())
        self._position += 1
        return items

    def _object(self) -> dict[str, Any]:
        fields: dict[str, Any] = {}
        while self._skip_whitespace() != "}":
            if fields:
                self._expect(",", "after object key:value pair")
                self._skip_whitespace()
            self._expect('"', "looking for beginning of object key string")
            key = self._path[-1] = self._string()
            if key in fields:
                self._add_duplicate(len(fields))
            self._skip_whitespace()
            self._expect(":", "after object key")
            fields[key] = self._value()
        self._position += 1
        return fields

    def _add_duplicate(self, preceding_keys: int) -> None:
        if len(self._duplicates) < MAX_DUPLICATES and self._duplicate_bytes < _MAX_DUPLICATE_BYTES:
            path = "".join(f"[{step}]" if type(step) is int else f".{step}" for step in self._path)
            self._duplicate_bytes += len(path)
            message = DuplicateField(f"duplicate field {fmt.quote(path.removeprefix('.'))}")
            message.position = preceding_keys, self._position
            message.steps = tuple(self._path)
            self._duplicates.setdefault(message)

    def _number(self) -> int | float:
        start = self._position
        self._accept("-")
        if not self._accept("0"):
            self._digits()
        integer_end = self._position
        if self._accept("."):
            self._digits()
        if self._accept("eE"):
            self._accept("+-")
            self._digits()
        literal = self._source[start : self._position]
        if self._position == integer_end and len(literal) <= 20 and -(2**63) <= int(literal) < 2**63:
            return int(literal)
        if math.isinf(number := float(literal)):
            self._overflow = self._overflow or literal
        return number

    def _digits(self) -> None:
        match = _DIGITS.match(self._source, self._position)
        if match is None:
            raise self._unexpected("in numeric literal")
        self._position = match.end()

    def _string(self) -> str:
        parts: list[str] = []
        while match := _UNESCAPED.match(self._source, self._position):
            parts.append(match[0])
            self._position = match.end()
            self._require_input()
            if self._expect('"\\', "in string literal") == '"':
                break
            escape = self._expect('"\\/bfnrtu', "in string escape code")
            parts.append(_ESCAPES.get(escape) or self._unicode_escape())
        return "".join(parts)

    def _unicode_escape(self) -> str:
        digits = [self._expect("0123456789abcdefABCDEF", "in \\u hexadecimal character escape") for _ in range(4)]
        code = int("".join(digits), 16)
        if 0xD800 <= code < 0xDC00 and (low := _LOW_SURROGATE.match(self._source, self._position)):
            self._position = low.end()
            return chr(0x10000 + ((code - 0xD800) << 10) + int(low[1], 16) - 0xDC00)
        return "\ufffd" if 0xD800 <= code < 0xE000 else chr(code)

    def _skip_whitespace(self) -> str:
        """Advance to the next token and return its first character."""
        while (char := self._peek()) in " \t\r\n":
            self._require_input()
            self._position += 1
        return char

    def _require_input(self) -> None:
        if self._position >= len(self._source):
            raise JsonError("unexpected end of JSON input")

    def _peek(self) -> str:
        """Return the next character without consuming it.

        At the end of the input this is a space, because Go reports truncated JSON such as ``tru`` as ``invalid
        character ' '``.
        """
        return self._source[self._position : self._position + 1] or " "

    def _accept(self, chars: str) -> bool:
        accepted = self._peek() in chars
        self._position += accepted
        return accepted

    def _expect(self, chars: str, context: str) -> str:
        if (char := self._peek()) not in chars:
            raise self._unexpected(context)
        self._position += 1
        return char

    def _unexpected(self, context: str) -> JsonError:
        return JsonError(f"invalid character {_quote_char(self._peek())} {context}")


def _quote_char(char: str) -> str:
    """Quote and escape a character for a JSON syntax error in Go's style, as in ``invalid character 'x'``."""
    return "'" + {"'": "\\'", '"': '"'}.get(char, fmt.quote(char)[1:-1]) + "'"
