"""Finds the pieces that a text shares with some values, such as the password in a URL, without knowing any format.

A piece is any eight characters in a row, or six that are whole words and symbols of a value. Next to an ellipsis, the
first or last four characters of a word are enough. Both sides are compared as they are, without quoting, and decoded.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache, cached_property
from itertools import compress, count, groupby
from typing import Any, Final

from crdkit.apiserver.trace import patterns
from crdkit.apiserver.trace.needles import ELLIPSIS, touches_ellipsis
from crdkit.apiserver.trace.readings import (
    BASE64,
    NUMBER,
    Reading,
    byte_lists,
    decoded_numbers,
    decoded_words,
    in_base64,
    printable,
    unescaped,
    unquoted,
)

_SHORT: Final = 6
_LONG: Final = 8
_CUT: Final = 4
_MAX_CUT: Final = 12
"""From this length, even base64 has a whole piece."""

_MAX_COMPILED: Final = 20_000
"""Up to this number of pieces RE2 finds them, which is much faster than looking up each place of a text."""
_MIN_COMPILED_TEXT: Final = 1000

_BOUNDARY: Final = rb"(?:(?<![A-Za-z0-9])|(?![A-Za-z0-9]))"
_FIRST: Final = re.compile(rb"%s(?=([^ \n].{%d}))" % (_BOUNDARY, _SHORT - 1))
_LAST: Final = re.compile(rb"(?=(.{%d}[^ \n])%s)" % (_SHORT - 1, _BOUNDARY))
_BLOB: Final = re.compile(rb"(?<![A-Za-z0-9+/])[A-Za-z0-9+/]{60,}+=*+")
"""Matches encoded data. It is searched for as a whole, since the pieces of a Helm release would fill the memory."""
_BLOB_EDGE: Final = 16
_CERTIFICATE: Final = re.compile(rb"(?<=-----BEGIN CERTIFICATE-----)[\w\s+/=]*+")


def blobs_in(value: bytes) -> list[bytes]:
    """Return the long stretches of encoded data in a value, of which `Pieces` has only the two ends."""
    return [blob for text in _texts(value) for blob in _BLOB.findall(text) if blob != value]


class Pieces:
    """Each six characters in a row of some values, and which of them begin or end where a word does."""

    def __init__(self, values: Iterable[bytes]) -> None:
        data = b"\n".join({line for value in values for line in _lines(value)})
        self._all = set(_windows(data))
        self._first: set[bytes] = set(_FIRST.findall(data))
        self._last: set[bytes] = set(_LAST.findall(data))

    @cached_property
    def _heads(self) -> set[bytes]:
        return {form[:_CUT] for head in {window[:_CUT] for window in self._first} for form in _forms(head)}

    @cached_property
    def _tails(self) -> set[bytes]:
        return {form[-_CUT:] for tail in {window[-_CUT:] for window in self._last} for form in _forms(tail)}

    @cached_property
    def _program(self) -> Any:
        return patterns.compiled(
            b"|".join(b"\\x" + window.hex(" ").replace(" ", "\\x").encode() for window in sorted(self._all))
        )

    def _places(self, data: bytes) -> Iterator[int]:
        if len(self._all) > _MAX_COMPILED or len(data) < max(_MIN_COMPILED_TEXT, len(self._all)):
            yield from compress(count(), map(self._all.__contains__, _windows(data)))
            return
        place = 0
        while match := self._program.search(data, place):
            place = match.start()
            while data[place : place + _SHORT] in self._all:
                yield place
                place += 1

    def __bool__(self) -> bool:
        """Return whether there is any piece."""
        return bool(self._all)

    def spans(self, data: bytes) -> Iterator[tuple[int, int]]:
        """Yield the start and the end of each piece that some data has literally. They can overlap."""
        for _, series in groupby(enumerate(self._places(data)), lambda pair: pair[1] - pair[0]):
            starts = [start for _, start in series]
            if len(starts) <= _LONG - _SHORT:
                first = [start for start in starts if data[start : start + _SHORT] in self._first]
                last = [start for start in starts if data[start : start + _SHORT] in self._last]
                starts = [start for start in starts if first and last and first[0] <= start <= last[-1]]
            if starts:
                yield starts[0], starts[-1] + _SHORT
        if not _has_ellipsis(data):
            return
        for mark in ELLIPSIS.finditer(data):
            before, after = mark.span()
            for length in range(_CUT, _MAX_CUT):
                if length <= before and data[before - length : before - length + _CUT] in self._heads:
                    yield before - length, before
                if data[after + length - _CUT : after + length] in self._tails:
                    yield after, after + length


def _windows(data: bytes) -> Iterator[bytes]:
    return map(data.__getitem__, map(slice, count(), range(_SHORT, len(data) + 1)))


def _has_ellipsis(data: bytes) -> bool:
    return b"..." in data or "…".encode() in data


def _forms(data: bytes) -> list[bytes]:
    return [data, *(in_base64(data, alignment) for alignment in range(3))]


def _texts(value: bytes) -> list[bytes]:
    """Return a value and the texts that are encoded in it, without certificates, which are public."""
    value = _CERTIFICATE.sub(b"", value)
    words = {word for reading in unescaped(value) for word in BASE64.findall(reading.data)}
    return [value, _CERTIFICATE.sub(b"", decoded_words(words))]


def _lines(value: bytes) -> Iterator[bytes]:
    """Yield the lines of each reading of a value. Indentation is no piece."""
    for text in _texts(value):
        short = _BLOB.sub(lambda blob: b"%s %s" % (blob[0][:_BLOB_EDGE], blob[0][-_BLOB_EDGE:]), text)
        for reading in unquoted(unescaped(printable(short))):
            yield from (b" ".join(line.split()) for line in reading.data.splitlines())


def shared(data: bytes, pieces: Sequence[Pieces], stays: Callable[[int, int], bool]) -> list[tuple[int, int]]:
    """Return the spans of a text that have some of the pieces, apart from the unencoded ones for which it ``stays``."""
    if not pieces:
        return []
    depths = unescaped(data)
    spans = [span for span in _spans(depths, pieces) if not stays(*span)]
    return spans + [reading.origin(*span) for reading in depths for span in _encoded(reading.data, pieces)]


def _encoded(data: bytes, pieces: Sequence[Pieces]) -> Iterator[tuple[int, int]]:
    """Yield the spans of the words in base64 and of the lists of bytes that have a piece."""

    @cache
    def has_piece(content: bytes, is_cut: bool = False) -> bool:
        return bool(content) and any(_spans(unescaped(b"...%s..." % content if is_cut else content), pieces))

    has_cuts = _has_ellipsis(data)
    has_any = has_piece(decoded_words(set(BASE64.findall(data))))  # Few texts have, and all at once is much faster.
    if has_any or has_cuts:
        for match in BASE64.finditer(data):
            is_cut = has_cuts and touches_ellipsis(data, *match.span())
            if (has_any or is_cut) and has_piece(decoded_words([match[0]]), is_cut):
                yield match.span()
    for match in byte_lists(data):
        if has_piece(decoded_numbers(NUMBER.findall(match[0])), touches_ellipsis(data, *match.span())):
            yield match.span()


def _spans(depths: list[Reading], pieces: Sequence[Pieces]) -> Iterator[tuple[int, int]]:
    """Yield the spans of a text that have a piece in one of its readings, without white space at their edges."""
    for reading in unquoted(depths):
        for start, end in (span for some in pieces for span in some.spans(reading.data)):
            if (piece := reading.data[start:end]).strip():
                yield reading.origin(end - len(piece.lstrip()), start + len(piece.rstrip()))
