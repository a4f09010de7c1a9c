r"""Finds the copies of some values in a text, however they have been quoted.

Quoting and escaping change only the characters that are not letters or digits. So a copy has the *runs* of letters and
digits of its value, in order, with *gaps* between them. A gap consists of other characters and of escapes, such as
``\u0026``, ``%27`` or ``&quot;``. The same rule finds a value in base64, in each of its three alignments.

The time depends on the text and not on the values. RE2 searches for short pieces of all values at once, the *probes*.
Where it finds one, the text is compared with that value in both directions, which also finds a copy that was cut.
"""

from __future__ import annotations

import base64
import re
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from functools import cache, cached_property, lru_cache, partial
from typing import Any, Final, Generic, NamedTuple, TypeVar

import re2

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apiserver.trace.passwords import looks_generated

T = TypeVar("T")

_MIN_LETTERS: Final = 6
"""A value with fewer letters and digits is mostly punctuation, and each of its characters has to match."""
_PROBE_LETTERS: Final = 12
_MIN_PIECE_LETTERS: Final = 80
"""How much of any value is a copy by itself. A shorter piece of a file can be a host name or a common line."""
_MIN_REMNANT_LETTERS: Final = 4
"""How much of the beginning or the end of a value is a copy if it stands next to an ellipsis."""
_MAX_REMNANT_BYTES: Final = 32
_MAX_EXACT_CHARACTERS: Final = 32
_FACTORED_CHARACTERS: Final = 3
_MAX_FACTORED: Final = 100
_MAX_SHARERS: Final = 4
"""How many values with the same beginning or end are compared with a text that has it."""
_MAX_PLACES: Final = 32
_MAX_PATTERN_BYTES: Final = 400_000
_BLOCK_BYTES: Final = 8192
"""How far one search goes. Without a limit, RE2 could scan a long gap again for each probe in it."""
_OVERLAP_BYTES: Final = 1024

_RUN: Final = re.compile(rb"[A-Za-z0-9]{1,256}")
_PROBE: Final = re.compile(rb"(?: ?[^ ]){%d}" % _PROBE_LETTERS)
_TO_SPACES: Final = bytes(byte if bytes([byte]).isalnum() else ord(" ") for byte in range(256))
_PUNCTUATION: Final = bytes(byte for byte in range(256) if not bytes([byte]).isalnum())
_GAP: Final = re.compile(rb"(?>(?:\\\n *+|[\\%&])[A-Za-z0-9#{;]{0,12}+|[^A-Za-z0-9\\%&]++){0,500}+")
"""Matches a gap. YAML can fold a line in the middle of an escape."""
_REVERSED_GAP: Final = re.compile(rb"(?>[^A-Za-z0-9]++|[A-Za-z0-9#{;]{1,12}+(?:[\\%&]| *+\n\\)){0,500}+")
_DEBRIS: Final = re.compile(rb"(?>[\\%&][A-Za-z0-9#{;]{1,12}+|[^A-Za-z0-9]|[A-Za-z0-9]{1,4}+(?![A-Za-z0-9]))*+")
_REVERSED_DEBRIS: Final = re.compile(
    rb"(?>[A-Za-z0-9#{;]{1,12}+[\\%&]|[^A-Za-z0-9]|[A-Za-z0-9]{1,4}+(?![A-Za-z0-9]))*+"
)
"""Matches gaps and short runs, in a reversed text."""
_RE2_GAP: Final = rb"(?:[^A-Za-z0-9]|(?:\\\n *|[\\%&])[A-Za-z0-9#{;]*)+"
_RE2_ESCAPE: Final = rb"[\\%&]+(?:#?[xuU]?\{?[0-9a-fA-F]{2,8}|quot|amp|lt|gt|apos)[\w#;}]{0,7}"
_RE2_QUOTES: Final = rb"""(?:[\\'"$;]|%5C|%2[27]|&quot;|&#3[49];|&#x27;|\\(?:\n|\\n) *)*"""
"""Matches what quoting puts around a character, as in ``'"'"'``, also if that is quoted again, and YAML's fold."""
_ELLIPSIS: Final = re.compile(rb"\.{3,}+|\xe2\x80\xa6")
_SHORT_ESCAPE: Final = re.compile(rb"\\(?:x[0-9a-f]{0,2}|u[0-9a-f]{0,4}|[nrt])|%[0-9A-F]{0,2}")
_ESCAPE_END: Final = re.compile(rb"[nrtux]?[0-9a-fA-F]{0,4}")
_BYTE_LIST: Final = re.compile(rb"\b(?:0x[0-9a-f]{1,2}+|[0-9]{1,3}+)(?>,? (?:0x[0-9a-f]{1,2}+|[0-9]{1,3}+)\b){5,}+")
_NUMBER: Final = re.compile(rb"\w++")
_BASE64: Final = re.compile(rb"[A-Za-z0-9+/]")
_BASE64_END: Final = re.compile(rb"[\w+/]{0,4}+=*+")
_ORDINARY_WORD: Final = re.compile(rb"[A-Za-z][a-z]{0,11}")
_NO_TOKEN: Final = re.compile(rb"\s|://")
_NAME_START: Final = re.compile(rb"\w[-.]")
_NAME_REST: Final = re.compile(rb"[a-z]|-\w")
_BYTE_LIST_SIGNS: Final = (rb"[0-9](?:,? [0-9]{1,3}){5}", rb"[0-9a-f], 0x")
SIGNS: Final = (rb"\.\.\.", rb"\xe2\x80\xa6", *_BYTE_LIST_SIGNS)
"""The RE2 patterns for a text that can have a copy without any probe: one with an ellipsis, or a list of bytes."""


class Copy(NamedTuple, Generic[T]):
    """The bytes of a text from ``start`` to ``end``, and the ``label`` of the value, or None if that is unknown."""

    start: int
    end: int
    label: T | None = None


class Alternatives:
    """Searches for any of many RE2 patterns."""

    def __init__(self, patterns: Iterable[bytes]) -> None:
        groups: list[list[bytes]] = []
        size = _MAX_PATTERN_BYTES
        for pattern in sorted(patterns):
            if size >= _MAX_PATTERN_BYTES:
                groups.append([])
                size = 0
            groups[-1].append(pattern)
            size += len(pattern)
        self.programs = [_compile(b"|".join(group)) for group in groups]

    def first(self, data: bytes, position: int) -> int:
        """Return where the next match begins, or the length of the data if there is none."""
        matches = (program.search(data, position) for program in self.programs)
        return min((match.start() for match in matches if match), default=len(data))


def _compile(pattern: bytes) -> Any:
    options = re2.Options()
    options.encoding = re2.Options.Encoding.LATIN1
    options.longest_match = True
    options.log_errors = False  # It would print a line whenever it changes to a slower method.
    options.max_mem = 64 * 1024 * 1024
    return re2._Regexp(pattern, options)  # noqa: SLF001 (re2.compile keeps the last 128 patterns in memory)


@cache
def _byte_lists() -> Alternatives:
    return Alternatives(_BYTE_LIST_SIGNS)


def _search(program: Any, data: bytes, position: int) -> tuple[int, int] | None:
    """Return the start and the end of the next match."""
    for start in range(position, len(data), _BLOCK_BYTES - _OVERLAP_BYTES):
        match = program.search(data, start, start + _BLOCK_BYTES)
        if match and match.start() < start + _BLOCK_BYTES - _OVERLAP_BYTES:
            return match.start(), match.end()
    return None


def _runs(data: bytes) -> bytes:
    """Return the runs of some data, with one space for each gap."""
    return b" ".join(data.translate(_TO_SPACES).split())


def _letters(runs: bytes) -> int:
    return len(runs) - runs.count(b" ")


def _exact_patterns(text: bytes, *, from_end: bool = False) -> tuple[bytes, ...]:
    """Return an RE2 pattern for each character of a text, as itself or an escape. A gap ends a long text."""
    characters = re.findall(r"\s+|\ufffd+|.", text.decode(errors="replace"), re.ASCII)
    kept = characters[-_MAX_EXACT_CHARACTERS:] if from_end else characters[:_MAX_EXACT_CHARACTERS]
    patterns = tuple(_character_pattern(character, is_first=not index) for index, character in enumerate(kept))
    if len(kept) == len(characters):
        return patterns
    if from_end:
        return _RE2_GAP, *patterns
    letters = sum(character.isascii() and character.isalnum() for character in characters[len(kept) :])
    return *patterns, rb"(?:(?:%s)?[A-Za-z0-9]){0,%d}(?:%s)?" % (_RE2_GAP, letters, _RE2_GAP)


def _factored(series: Iterable[tuple[bytes, ...]], depth: int) -> Iterator[bytes]:
    """Join each series of patterns. Equal beginnings are written once, which RE2 itself does only for plain text."""
    if not depth:
        yield from map(b"".join, series)
        return
    for first, same in grouped(series, lambda patterns: patterns[:1]).items():
        for start in range(0, len(same), _MAX_FACTORED):
            rests = (patterns[1:] for patterns in same[start : start + _MAX_FACTORED])
            yield b"%s(?:%s)" % (b"".join(first), b"|".join(_factored(rests, depth - 1)))


def _character_pattern(character: str, *, is_first: bool) -> bytes:
    data = character.encode()
    if character.startswith("\ufffd"):  # Programs differ in how they print bytes that are not UTF-8.
        return rb"(?:%s(?:[\x80-\xff]|%s))+" % (_RE2_QUOTES, _RE2_ESCAPE)
    if data.isalnum():
        return data if is_first else _RE2_QUOTES + data
    if data.isspace():
        return rb"""(?:[\s\v+'"]|\\+[fnrtv]?|%s)+""" % _RE2_ESCAPE
    literal = b"".join(rb"\x%02x" % byte for byte in data)
    others = b"" if character.isascii() and character.isprintable() else rb"|\\+\w"
    quotes = rb"\\*" if is_first else _RE2_QUOTES
    return rb"%s(?:%s|(?:%s){1,%d}%s)" % (quotes, literal, _RE2_ESCAPE, len(data) + 1, others)


class _Needle(Generic[T]):
    """A value, or its ``alignment`` in base64."""

    def __init__(self, data: bytes, label: T, alignment: int | None = None) -> None:
        self.data = data
        self.label = label
        self.alignment = alignment
        self.runs = _runs(data)
        self.letters = _letters(self.runs)
        self.is_word = alignment is None and _ORDINARY_WORD.fullmatch(data) is not None
        self.is_mostly_gaps = 2 * self.letters < len(data.translate(None, b" \t\r\n")) - _PROBE_LETTERS
        self._is_token = alignment is None and not _NO_TOKEN.search(data)
        self._leading = data[: len(data) - len(data.lstrip(_PUNCTUATION))]
        self._trailing = data[len(data.rstrip(_PUNCTUATION)) :]

    @cached_property
    def reversed_runs(self) -> bytes:
        return self.runs[::-1]

    @cached_property
    def _edges(self) -> tuple[Any, Any]:
        leading = *_exact_patterns(self._leading, from_end=True), _RE2_QUOTES, b"$"
        return _compile(b"".join(leading)), _compile(b"".join(_exact_patterns(self._trailing)))

    def is_shown_by(self, low: int, high: int) -> bool:
        """Return whether a piece of the runs gives the value away, or all of them without its outer punctuation."""
        piece = self.runs[low : min(high, low + 2 * _MIN_PIECE_LETTERS)]
        is_whole = high - low == len(self.runs)
        if _letters(piece) >= _MIN_PIECE_LETTERS or (is_whole and piece.count(b" ") > 1):
            return True
        return (is_whole or self._is_token) and looks_generated(piece.replace(b" ", b"-").decode())

    def with_start(self, data: bytes, start: int) -> int | None:
        """Return where a copy begins whose first run is at ``start``, or None if its punctuation is not there."""
        if self.alignment is not None:  # One character has bits of both the value and what precedes it.
            start = max(start - len(self._leading), 0)
            return start - (self.alignment > 0 and _BASE64.fullmatch(data[start - 1 : start]) is not None)
        if not self._leading or data.endswith(self._leading, 0, start):
            return start - len(self._leading)
        match = self._edges[0].search(data[max(start - _OVERLAP_BYTES, 0) : start])
        return start - len(match[0]) if match else None

    def with_end(self, data: bytes, end: int) -> int | None:
        """Return where a copy ends whose last run ends at ``end``, or None if its punctuation is not there."""
        if self.alignment is not None:
            return _end_of(_BASE64_END, data, min(end + len(self._trailing), len(data)))
        if not self._trailing or data.startswith(self._trailing, end):
            return end + len(self._trailing)
        match = self._edges[1].match(data, end, end + _BLOCK_BYTES)
        return match.end() if match else None


def _in_base64(value: bytes, alignment: int) -> bytes:
    """Return the characters that depend only on a value, if it is encoded after ``alignment`` other bytes."""
    encoded = base64.b64encode(bytes(alignment) + value)
    return encoded[alignment and alignment + 1 : (alignment + len(value)) * 4 // 3]


def _end_of(pattern: re.Pattern[bytes], data: bytes, position: int) -> int:
    match = pattern.match(data, position)
    return match.end() if match else position


def _touches_ellipsis(data: bytes, start: int, end: int) -> bool:
    return _ELLIPSIS.search(data[max(start - 6, 0) : start] + b" " + data[end : end + 6]) is not None


def _follow(runs: bytes, offset: int, data: bytes, span: range, gap: re.Pattern[bytes]) -> tuple[int, list[int]]:
    """Return the offset up to which some runs agree with a span of a text, and the positions at which that may end.

    A short run can also occur inside an escape, so each of its places in the gap before it is pursued.
    """
    ends = [span.start]
    for match in _RUN.finditer(runs, offset):
        run = match[0]
        low = high = ends[0]
        if match.start() > offset:
            for end in ends:  # One that is inside the gap after another leads no further.
                high = _end_of(gap, data, end) if end >= high else high
            low, high = low + 1, min(high, span.stop)
        found: list[int] = []
        start = low - 1
        while len(found) < _MAX_PLACES and (start := data.find(run, start + 1, high + len(run))) >= 0:
            found.append(start + len(run))
        if not found:  # The text differs, or has been cut in this run.
            start = data.find(run[:3], low, high + 3) if match.start() > offset else low
            agreed = _common_length(run, data[start : start + len(run)]) if start >= 0 else 0
            return (match.start() + agreed, [start + agreed]) if agreed else (offset, ends)
        offset, ends = match.end(), found
    return offset, ends


class _Text:
    """A text that is being searched."""

    def __init__(self, data: bytes) -> None:
        self.data = data
        self.covered = 0
        """Where the last copy ends."""

    @cached_property
    def _reversed(self) -> bytes:
        return self.data[::-1]

    def copy_at(self, position: int, needle: _Needle[T], offset: int) -> Copy[T] | None:
        """Return the copy that has the letter at an offset in a needle at a position, if enough of it is there."""
        data, runs = self.data, needle.runs
        high, ends = _follow(runs, offset, data, range(position, len(data)), _GAP)
        if _letters(runs[offset : min(high, offset + 2 * _PROBE_LETTERS)]) < min(_PROBE_LETTERS, needle.letters):
            return None
        low, starts = 0, [position]
        if offset:
            span = range(len(data) - position, len(data) - self.covered + _OVERLAP_BYTES)
            low, starts = _follow(needle.reversed_runs, len(runs) - offset, self._reversed, span, _REVERSED_GAP)
            low, starts = len(runs) - low, [len(data) - start for start in starts]
        start, end = starts[-1], ends[-1]
        if needle.is_word and (_NAME_START.fullmatch(data[max(start - 2, 0) : start]) or _NAME_REST.match(data, end)):
            return None  # It is a part of a name, such as postgres-0, or of a longer word.
        first = [edge for start in starts if not low and (edge := needle.with_start(data, start)) is not None]
        last = [edge for end in ends if high == len(runs) and (edge := needle.with_end(data, end)) is not None]
        is_cut = not (first and last) and _touches_ellipsis(data, start, end)
        if not ((first and last) or is_cut or needle.is_shown_by(low, high)):
            return None
        start, end = min(first, default=start), max(last, default=end)
        if needle.is_mostly_gaps and not (first and last and data[start:end] == needle.data):
            # Its short runs are in many escapes too, so the comparison cannot tell where the copy ends.
            before = _REVERSED_DEBRIS.match(self._reversed, len(data) - start, len(data) - self.covered + 1)
            start, end = min(len(data) - before.end(), start) if before else start, _end_of(_DEBRIS, data, end)
        return Copy(start, end, needle.label)


class Finder(Generic[T]):
    """Finds the copies of some values, each of which comes with a label. It is thread-safe."""

    def __init__(self, values: Iterable[tuple[bytes, T]]) -> None:
        needles: dict[bytes, _Needle[T]] = {}
        exact = set()
        for value, label in values:
            for alignment in (None, 0, 1, 2):
                data = value if alignment is None else _in_base64(value, alignment)
                needle = _Needle(data, label, alignment)
                if needle.letters >= _MIN_LETTERS:
                    needles.setdefault(data, needle)
                else:
                    exact.add(_exact_patterns(data))
        ordered = sorted(needles.values(), key=lambda needle: needle.runs)
        self._beginnings = [(needle.runs[:_MAX_REMNANT_BYTES], needle) for needle in ordered]
        ends = ((needle.runs[-_MAX_REMNANT_BYTES:][::-1], needle) for needle in ordered)
        self._ends = sorted(ends, key=lambda pair: pair[0])
        self._by_run: dict[bytes, list[tuple[_Needle[T], int]]] = {}
        """The needle and the offset of each probe, under that of its runs which the fewest others have."""
        probes: Counter[bytes] = Counter()
        for index, needle in enumerate(ordered):
            self._add_probes(needle, ordered[max(index - 1, 0) : index + 2], probes)
        self._probes = Alternatives(probe.replace(b" ", _RE2_GAP) for probe in probes)
        self._exact = Alternatives(_factored(exact, _FACTORED_CHARACTERS))
        self._candidates = lru_cache(maxsize=1000)(partial(_candidates, self._by_run))

    def _add_probes(self, needle: _Needle[T], neighbors: Sequence[_Needle[T]], probes: Counter[bytes]) -> None:
        """Add the beginning and the end of a needle unless many have them, and where it differs from all others."""
        runs = needle.runs
        common = max((_common_length(runs, other.runs) for other in neighbors if other is not needle), default=0)
        tail = len(runs) - len(_probe(runs[-2 * _PROBE_LETTERS :][::-1]))
        own = 0 if common < _PROBE_LETTERS else min(common + runs.startswith(b" ", common), tail)
        for offset in {0, own, tail}:
            probe = _probe(runs[offset : offset + 2 * _PROBE_LETTERS])
            if offset == own or probes[probe] < _MAX_SHARERS:
                probes[probe] += 1
                rarest = min(probe.split(), key=lambda run: (len(self._by_run.get(run, ())), -len(run)))
                self._by_run.setdefault(rarest, []).append((needle, offset))

    def first(self, data: bytes, position: int) -> int:
        """Return the next place that may be in a copy, or the length of the data. See also `SIGNS`."""
        return min(self._probes.first(data, position), self._exact.first(data, position))

    def copies(self, data: bytes) -> Iterator[Copy[T]]:
        """Yield the copies in a text, in any order. They can overlap."""
        yield from self._in_text(data)
        yield from self._remnants(data)
        for match in _BYTE_LIST.finditer(data, max(_byte_lists().first(data, 0) - 3, 0)):  # Go prints bytes as numbers.
            numbers = list(_NUMBER.finditer(data, *match.span()))
            decoded = bytes(int(number[0], 16 if b"x" in number[0] else 10) % 256 for number in numbers)
            for start, end, label in self._in_text(decoded):
                yield Copy(numbers[start].start(), numbers[end - 1].end(), label)
            if _touches_ellipsis(data, *match.span()):  # The number next to it may be cut too.
                for copy in self._remnants(b"...%s%s%s..." % (decoded[1:], b" " * _MAX_REMNANT_BYTES, decoded[:-1])):
                    yield Copy(*match.span(), copy.label)

    def _in_text(self, data: bytes) -> Iterator[Copy[T]]:
        for program in self._probes.programs:
            yield from self._near_probes(program, _Text(data))
        for program in self._exact.programs:
            end = 0
            while span := _search(program, data, end):
                yield Copy(*span)
                end = span[1]

    def _near_probes(self, program: Any, text: _Text) -> Iterator[Copy[T]]:
        position = previous_end = 0
        previous = b""
        ends: dict[_Needle[T], int] = {}
        while span := _search(program, text.data, position):
            start, end = span
            found = text.data[start:end]
            position = start + 1
            if found == previous and start < previous_end:  # A text such as xxxxxx has the probe at each of its bytes.
                position = end
                yield Copy(start, end)
            else:
                for needle, offset in self._candidates(found):
                    if end > ends.get(needle, 0) and (copy := text.copy_at(start, needle, offset)):
                        yield copy
                        ends[needle] = copy.end
                        text.covered = max(text.covered, copy.end)
                position = max(position, text.covered - 4 * _PROBE_LETTERS)
            previous, previous_end = found, end

    def _remnants(self, data: bytes) -> Iterator[Copy[T]]:
        """Yield the beginnings of values before an ellipsis, and their ends after one. pytest shortens values so."""
        if b"..." not in data and "…".encode() not in data:
            return
        bounds = [0, *(position for match in _ELLIPSIS.finditer(data) for position in match.span()), len(data)]
        for index in range(1, len(bounds) - 1, 2):
            before, start, end, after = bounds[index - 1 : index + 3]
            for text in _readings(data[max(before, start - _MAX_REMNANT_BYTES) : start]):
                if found := _remnant(text, self._beginnings):
                    yield Copy(start - found.end, start - found.start, found.label)
            rest = data[end : min(after, end + _MAX_REMNANT_BYTES)]
            # The cut can be inside an escape.
            skips = range(_end_of(_ESCAPE_END, rest, 0) + 1)
            for text in {text for skip in skips for text in _readings(b" " * skip + rest[skip:])}:
                if found := _remnant(text[::-1], self._ends):
                    yield Copy(end + found.start, end + found.end, found.label)


def _probe(runs: bytes) -> bytes:
    """Return the first `_PROBE_LETTERS` letters and digits of some runs, with the spaces between them."""
    match = _PROBE.match(runs)
    return match[0] if match else runs


def _common_length(left: bytes, right: bytes) -> int:
    """Return the length of the common prefix. A loop over the bytes would be slow for two versions of a large file."""
    return bisect_left(range(1, min(len(left), len(right)) + 1), True, key=lambda size: left[:size] != right[:size])


def _candidates(by_run: dict[bytes, list[T]], found: bytes) -> list[T]:
    """Return the probes that RE2 may have matched in a text. An escape can stand directly before a run."""
    words = {word[: 2 * _PROBE_LETTERS] for word in _RUN.findall(found)}
    parts = {word[start:end] for word in words for end in range(len(word) + 1) for start in range(end)}
    return [probe for part in sorted(parts & by_run.keys()) for probe in by_run[part]]


def _readings(text: bytes) -> set[bytes]:
    """Return a text as it is, and with spaces in place of what may be escapes."""
    return {text, _SHORT_ESCAPE.sub(lambda match: b" " * len(match[0]), text)}


def _remnant(text: bytes, beginnings: Sequence[tuple[bytes, _Needle[T]]]) -> Copy[T] | None:
    """Return the longest end of a text with which a needle begins. The positions count from the end of the text."""
    for start in range(len(text) - _MIN_REMNANT_LETTERS + 1):
        runs = _runs(text[start:])
        if not text[start : start + 1].isalnum() or _letters(runs) < _MIN_REMNANT_LETTERS:
            continue
        index = bisect_left(beginnings, runs, key=lambda pair: pair[0])
        if index < len(beginnings) and beginnings[index][0].startswith(runs):
            return Copy(len(text) - len(text.rstrip(_PUNCTUATION)), len(text) - start, beginnings[index][1].label)
    return None
