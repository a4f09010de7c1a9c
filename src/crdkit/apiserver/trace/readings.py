"""Undoes the quoting and the encodings of a text, and remembers where each byte came from.

A password can itself look like an escape. So escapes are undone at every depth, in values and in texts alike, and
both arrive at the same bytes.
"""

import binascii
import html
import re
from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import cache, cached_property
from typing import Final, NamedTuple

from crdkit.apiserver.trace.patterns import Alternatives

_MAX_DEPTH: Final = 5
_ESCAPE: Final = re.compile(
    rb"\\(?<!\\\\)\\*+(?:(?P<bytes>x[0-9a-fA-F]{2}(?:\\++x[0-9a-fA-F]{2})*+)|[nrt]"
    rb"|(?P<units>u[0-9a-fA-F]{4}(?:\\++u[0-9a-fA-F]{4})*+)|U(?P<point>000[0-9a-fA-F]{5}))"
    rb"|%(?P<byte>[0-9a-fA-F]{2})|&(?P<entity>(?:\\*+#[0-9]{1,6}|\\*+#x[0-9a-fA-F]{1,5}|quot|amp|lt|gt|apos)\\*+;)"
)
_FOLD: Final = re.compile(rb"\\\n *+")
"""Matches where YAML has wrapped a line, which can be in the middle of an escape."""
_BACKSLASHED: Final = re.compile(rb"\\([^A-Za-z0-9])")
_QUOTES: Final = re.compile(rb"''++")
_TO_ONE_QUOTE: Final = bytes.maketrans(b'"+', b"' ")
"""A query has a plus sign for a space."""
_TO_GAPS: Final = bytes.maketrans(b"\t\r\n\v\f\\'\"+", b" " * 9)
"""Replaces the characters that quoting adds or changes."""
_GAP: Final = re.compile(rb" (?:(?<![A-Za-z0-9] ) *+| *+(?![A-Za-z0-9]))")
"""Matches all spaces, apart from one between two words."""
BASE64: Final = re.compile(rb"[\w+/-]{8,}+=*+")
_TO_STANDARD: Final = bytes.maketrans(b"-_=", b"+/A")
_PRINTABLE: Final = re.compile(rb"(?:[ -~\t\r\n]|[\xc2-\xdf][\x80-\xbf]|[\xe0-\xf4][\x80-\xbf]{2,3}){6,}+")
_BYTE_LIST: Final = re.compile(rb"\b(?:0x[0-9a-f]{1,2}+|[0-9]{1,3}+)(?>,? (?:0x[0-9a-f]{1,2}+|[0-9]{1,3}+)\b){5,}+")
BYTE_LIST_SIGNS: Final = (rb"[0-9](?:,? [0-9]{1,3}){5}", rb"[0-9a-f], 0x")
NUMBER: Final = re.compile(rb"\w++")


type _Replacement = bytes | Callable[[re.Match[bytes]], bytes]
type _Step = tuple[bytes, re.Pattern[bytes], _Replacement]


class _Edit(NamedTuple):
    """A replacement, with its span in the new text and in the old one."""

    start: int
    end: int
    old_start: int
    old_end: int


class Reading:
    """A text after some replacements."""

    def __init__(self, data: bytes, steps: tuple[_Step, ...] = ()) -> None:
        self.data = data
        self._steps = steps

    def replaced(self, pattern: re.Pattern[bytes], replace: _Replacement) -> Reading:
        """Return the reading after one more replacement, or this one if that changes nothing."""
        data = pattern.sub(replace, self.data)
        return self if data == self.data else Reading(data, ((self.data, pattern, replace), *self._steps))

    def translated(self, table: bytes) -> Reading:
        """Return the reading with some bytes in place of others, or this one if that changes nothing."""
        data = self.data.translate(table)
        return self if data == self.data else Reading(data, self._steps)

    @cached_property
    def _edits(self) -> list[list[_Edit]]:
        return [list(_edits(*step)) for step in self._steps]

    def origin(self, start: int, end: int) -> tuple[int, int]:
        """Return the span of the text from which a span of `data` came."""
        for edits in self._edits:
            start, end = _origin(edits, start)[0], _origin(edits, end - 1)[1]
        return start, end


def unescaped(text: bytes) -> list[Reading]:
    """Return a text as it is, and at each depth of unescaping."""
    found = [Reading(text)]
    found.append(found[0].replaced(_FOLD, b""))
    for pattern, replace in ((_ESCAPE, _unescaped), (_BACKSLASHED, lambda match: match[1])):
        for _ in range(_MAX_DEPTH):
            found.append(found[-1].replaced(pattern, replace))
            if found[-1] is found[-2]:
                break
    return list(dict.fromkeys(found))


def unquoted(depths: list[Reading]) -> list[Reading]:
    """Return the `unescaped` readings of a text, then one with one sort of quotes, and last one without gaps.

    The last is the same for nearly all quotings. The others are for a short password that has quotes or escapes.
    """
    one_quote = depths[-1].translated(_TO_ONE_QUOTE).replaced(_QUOTES, b"'")
    return list(dict.fromkeys([*depths, one_quote, depths[-1].translated(_TO_GAPS).replaced(_GAP, b"")]))


def _edits(text: bytes, pattern: re.Pattern[bytes], replace: _Replacement) -> Iterator[_Edit]:
    shift = 0
    for match in pattern.finditer(text):
        start, length = match.start() + shift, len(replace if isinstance(replace, bytes) else replace(match))
        yield _Edit(start, start + length, *match.span())
        shift += length - len(match[0])


def _origin(edits: list[_Edit], position: int) -> tuple[int, int]:
    if index := bisect_right(edits, position, key=lambda edit: edit.start):
        edit = edits[index - 1]
        if position < edit.end:
            return edit.old_start, edit.old_end
        position += edit.old_end - edit.end
    return position, position + 1


def _unescaped(escape: re.Match[bytes]) -> bytes:
    if escape.lastgroup is None:
        return b" "
    code = escape[escape.lastgroup].replace(b"\\", b"").decode()
    match escape.lastgroup:
        case "entity":
            return html.unescape(f"&{code}").encode()
        case "byte":
            return bytes.fromhex(code)
        case "point":
            return chr(int(code, 16)).encode(errors="replace")
        case "units":
            return bytes.fromhex(code.replace("u", "")).decode("utf-16-be", "replace").encode()
    data = bytes.fromhex(code.replace("x", ""))
    with suppress(UnicodeDecodeError):  # These are bytes in Go and in Python's bytes, and otherwise characters.
        return data.decode().encode()
    return data.decode("latin-1").encode()


def printable(data: bytes) -> bytes:
    """Return the stretches of text in some data, each on a line."""
    return b"\n".join(_PRINTABLE.findall(data))


def in_base64(value: bytes, alignment: int) -> bytes:
    """Return the characters that depend only on a value, if it is encoded after ``alignment`` other bytes."""
    encoded = binascii.b2a_base64(bytes(alignment) + value)
    return encoded[alignment and alignment + 1 : (alignment + len(value)) * 4 // 3]


def decoded_numbers(numbers: list[bytes]) -> bytes:
    """Return the bytes for the numbers of one of the `byte_lists`."""
    return bytes(int(number, 16 if b"x" in number else 10) % 256 for number in numbers)


def byte_lists(data: bytes) -> Iterator[re.Match[bytes]]:
    """Yield the lists of numbers as which Go prints bytes."""
    return _BYTE_LIST.finditer(data, max(_byte_list_signs().first(data, 0) - 3, 0))


@cache
def _byte_list_signs() -> Alternatives:
    return Alternatives(BYTE_LIST_SIGNS)


def decoded_words(words: Iterable[bytes]) -> bytes:
    """Return the text in some matches of `BASE64`. An encoding can follow other letters, so it begins at any place."""
    joined = b"".join(word + b"A" * (4 + -len(word) % 4) for word in words).translate(_TO_STANDARD)
    return printable(b"\0".join(binascii.a2b_base64(joined[skip:] + b"A" * skip) for skip in range(4 if joined else 0)))
