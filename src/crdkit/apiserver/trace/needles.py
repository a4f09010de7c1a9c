"""Compares a text with one value, from a place where both agree, to find where the copy begins and ends.

The *runs* of a value are its series of letters and digits, and a *gap* is what stands between two of them in a text.
"""

import re
from bisect import bisect_left
from functools import cached_property
from typing import Any, Final, NamedTuple

from crdkit.apiserver.trace import patterns

PROBE_LETTERS: Final = 12
"""How many letters and digits have to agree before a text is compared further."""
_MIN_PIECE_LETTERS: Final = 80
"""How much of any value is a copy by itself. A shorter piece can be a name, and is left to `pieces`."""
_MAX_PLACES: Final = 32
"""How many places of one run are pursued in one gap."""
_MAX_EDGE_BYTES: Final = 24

RUN: Final = re.compile(rb"[A-Za-z0-9]{1,256}")
PUNCTUATION: Final = bytes(byte for byte in range(256) if not bytes([byte]).isalnum())
ELLIPSIS: Final = re.compile(rb"\.{3,}+|\xe2\x80\xa6")
_TO_SPACES: Final = bytes(byte if bytes([byte]).isalnum() else ord(" ") for byte in range(256))
_GAP: Final = re.compile(rb"(?>(?:\\\n *+|[\\%&])[A-Za-z0-9#{;]{0,12}+|[^A-Za-z0-9\\%&]++){0,500}+")
"""Matches a gap. YAML can fold a line in the middle of an escape."""
_REVERSED_GAP: Final = re.compile(rb"(?>[^A-Za-z0-9]++|[A-Za-z0-9#{;]{1,12}+(?:[\\%&]| *+\n\\)){0,500}+")
_DEBRIS: Final = re.compile(rb"(?>[\\%&][A-Za-z0-9#{;]{1,12}+|[^A-Za-z0-9]|[A-Za-z0-9]{1,4}+(?![A-Za-z0-9]))*+")
"""Matches gaps and short runs."""
_REVERSED_DEBRIS: Final = re.compile(
    rb"(?>[A-Za-z0-9#{;]{1,12}+[\\%&]|[^A-Za-z0-9]|[A-Za-z0-9]{1,4}+(?![A-Za-z0-9]))*+"
)
_BASE64: Final = re.compile(rb"[A-Za-z0-9+/]")
_BASE64_END: Final = re.compile(rb"[\w+/]{0,4}+=*+")
_ORDINARY_WORD: Final = re.compile(rb"[A-Za-z][a-z]{0,11}")
_ENCODED: Final = re.compile(rb"[A-Za-z0-9+/]++=*+")
_NAME_START: Final = re.compile(rb"\w[-.]")
_NAME_REST: Final = re.compile(rb"[a-z]|-\w")


class Copy[T](NamedTuple):
    """The bytes of a text from ``start`` to ``end``, and the ``label`` of the value, or None if that is unknown."""

    start: int
    end: int
    label: T | None = None
    is_encoded: bool = False
    """Whether the copy is in base64."""


def runs_of(data: bytes) -> bytes:
    """Return the runs of some data, with one space for each gap."""
    return b" ".join(data.translate(_TO_SPACES).split())


def count_letters(runs: bytes) -> int:
    """Return the number of letters and digits in some runs."""
    return len(runs) - runs.count(b" ")


def common_length(left: bytes, right: bytes) -> int:
    """Return the length of the common prefix. A loop over the bytes would be slow for two versions of a large file."""
    return bisect_left(range(1, min(len(left), len(right)) + 1), True, key=lambda size: left[:size] != right[:size])


class Needle[T]:
    """A value, or its ``alignment`` in base64."""

    def __init__(self, data: bytes, label: T, alignment: int | None = None) -> None:
        self.data = data
        self.label = label
        self.alignment = alignment
        self.runs = runs_of(data)
        self.letters = count_letters(self.runs)
        self.is_word = alignment is None and _ORDINARY_WORD.fullmatch(data) is not None
        self.is_mostly_gaps = 2 * self.letters < len(data.translate(None, b" \t\r\n")) - PROBE_LETTERS
        self._is_encoded = _ENCODED.fullmatch(data) is not None
        self._leading = data[: len(data) - len(data.lstrip(PUNCTUATION))]
        self._trailing = data[len(data.rstrip(PUNCTUATION)) :]

    @cached_property
    def reversed_runs(self) -> bytes:
        """The runs from last to first letter, for comparing towards the beginning of a text."""
        return self.runs[::-1]

    @cached_property
    def _edges(self) -> tuple[Any, Any]:
        leading = *patterns.exact(self._leading, from_end=True), patterns.QUOTES, b"$"
        return patterns.compiled(b"".join(leading)), patterns.compiled(b"".join(patterns.exact(self._trailing)))

    def is_shown_by(self, low: int, high: int) -> bool:
        """Return whether a piece of the runs gives the value away, or all of them without its outer punctuation."""
        piece = self.runs[low : min(high, low + 2 * _MIN_PIECE_LETTERS)]
        is_whole = high - low == len(self.runs)
        return self._is_encoded or count_letters(piece) >= _MIN_PIECE_LETTERS or (is_whole and piece.count(b" ") > 1)

    def with_start(self, data: bytes, start: int) -> int | None:
        """Return where a copy begins whose first run is at ``start``, or None if its punctuation is not there."""
        if self.alignment is not None:  # One character has bits of both the value and what precedes it.
            start = max(start - len(self._leading), 0)
            return start - (self.alignment > 0 and _BASE64.fullmatch(data[start - 1 : start]) is not None)
        if not self._leading or data.endswith(self._leading, 0, start):
            return start - len(self._leading)
        match = self._edges[0].search(data[max(start - patterns.OVERLAP_BYTES, 0) : start])
        return start - len(match[0]) if match else None

    def with_end(self, data: bytes, end: int) -> int | None:
        """Return where a copy ends whose last run ends at ``end``, or None if its punctuation is not there."""
        if self.alignment is not None:
            return end_of(_BASE64_END, data, min(end + len(self._trailing), len(data)))
        if not self._trailing or data.startswith(self._trailing, end):
            return end + len(self._trailing)
        match = self._edges[1].match(data, end, end + patterns.BLOCK_BYTES)
        return match.end() if match else None


def end_of(pattern: re.Pattern[bytes], data: bytes, position: int) -> int:
    """Return the end of the match at a position, or the position if there is no match."""
    match = pattern.match(data, position)
    return match.end() if match else position


def touches_ellipsis(data: bytes, start: int, end: int) -> bool:
    """Return whether an ellipsis stands next to a span of a text, apart from punctuation and a few other bytes."""
    before, after = data[max(start - _MAX_EDGE_BYTES, 0) : start], data[end : end + _MAX_EDGE_BYTES]
    low, high = max(len(before.rstrip(PUNCTUATION)) - 6, 0), len(after) - len(after.lstrip(PUNCTUATION)) + 6
    return ELLIPSIS.search(before[low:] + b" " + after[:high]) is not None


def _follow(runs: bytes, offset: int, data: bytes, span: range, gap: re.Pattern[bytes]) -> tuple[int, list[int]]:
    """Return the offset up to which some runs agree with a span of a text, and the positions at which that may end.

    A short run can also occur inside an escape, so each of its places in the gap before it is pursued.
    """
    ends = [span.start]
    for match in RUN.finditer(runs, offset):
        run = match[0]
        low = high = ends[0]
        if match.start() > offset:
            for end in ends:  # One that is inside the gap after another leads no further.
                high = end_of(gap, data, end) if end >= high else high
            low, high = low + 1, min(high, span.stop)
        found: list[int] = []
        start = low - 1
        while len(found) < _MAX_PLACES and (start := data.find(run, start + 1, high + len(run))) >= 0:
            found.append(start + len(run))
        if not found:  # The text differs, or has been cut in this run.
            start = data.find(run[:3], low, high + 3) if match.start() > offset else low
            agreed = common_length(run, data[start : start + len(run)]) if start >= 0 else 0
            return (match.start() + agreed, [start + agreed]) if agreed else (offset, ends)
        offset, ends = match.end(), found
    return offset, ends


class Text:
    """A text that is being searched."""

    def __init__(self, data: bytes) -> None:
        self.data = data
        self.covered = 0
        """Where the last copy ends."""

    @cached_property
    def _reversed(self) -> bytes:
        return self.data[::-1]

    def copy_at[T](self, position: int, needle: Needle[T], offset: int) -> Copy[T] | None:
        """Return the copy that has the letter at an offset in a needle at a position, if enough of it is there."""
        data, runs = self.data, needle.runs
        high, ends = _follow(runs, offset, data, range(position, len(data)), _GAP)
        if count_letters(runs[offset : min(high, offset + 2 * PROBE_LETTERS)]) < min(PROBE_LETTERS, needle.letters):
            return None
        low, starts = 0, [position]
        if offset:
            span = range(len(data) - position, len(data) - self.covered + patterns.OVERLAP_BYTES)
            low, starts = _follow(needle.reversed_runs, len(runs) - offset, self._reversed, span, _REVERSED_GAP)
            low, starts = len(runs) - low, [len(data) - start for start in starts]
        start, end = starts[-1], ends[-1]
        if needle.is_word and (_NAME_START.fullmatch(data[max(start - 2, 0) : start]) or _NAME_REST.match(data, end)):
            return None  # It is a part of a name, such as postgres-0, or of a longer word.
        first = [edge for start in starts if not low and (edge := needle.with_start(data, start)) is not None]
        last = [edge for end in ends if high == len(runs) and (edge := needle.with_end(data, end)) is not None]
        is_cut = not (first and last) and touches_ellipsis(data, start, end)
        if not ((first and last) or is_cut or needle.is_shown_by(low, high)):
            return None
        start, end = min(first, default=start), max(last, default=end)
        if needle.is_mostly_gaps and not (first and last and data[start:end] == needle.data):
            # Its short runs are in many escapes too, so the comparison cannot tell where the copy ends.
            before = _REVERSED_DEBRIS.match(self._reversed, len(data) - start, len(data) - self.covered + 1)
            start, end = min(len(data) - before.end(), start) if before else start, end_of(_DEBRIS, data, end)
        return Copy(start, end, needle.label, needle.alignment is not None)
