r"""Finds the copies of some values in a text, however they have been quoted.

Quoting and escaping change only the characters that are not letters or digits. So a copy has the *runs* of letters and
digits of its value, in order, with *gaps* between them. A gap consists of other characters and of escapes, such as
``\u0026``, ``%27`` or ``&quot;``. The same rule finds a value in base64, in each of its three alignments.

RE2 searches for short pieces of all values at once, the *probes*, so the time grows in proportion to the text.
Where it finds one, the text is compared with that value in both directions, which also finds a copy that was cut.
"""

import re
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property, lru_cache, partial
from typing import Any, Final

from crdkit.apiserver.trace import patterns
from crdkit.apiserver.trace.needles import (
    ELLIPSIS,
    PROBE_LETTERS,
    PUNCTUATION,
    RUN,
    Copy,
    Needle,
    Text,
    common_length,
    count_letters,
    end_of,
    runs_of,
    touches_ellipsis,
)
from crdkit.apiserver.trace.patterns import Alternatives
from crdkit.apiserver.trace.readings import BYTE_LIST_SIGNS, NUMBER, byte_lists, decoded_numbers, in_base64

_MIN_LETTERS: Final = 6
"""A value with fewer letters and digits is mostly punctuation, and each of its characters has to match."""
_MIN_REMNANT_LETTERS: Final = 4
"""How much of the beginning or the end of a value is a copy if it stands next to an ellipsis."""
_MAX_REMNANT_BYTES: Final = 32
_MAX_SHARERS: Final = 4
"""How many values with the same beginning or end are compared with a text that has it."""
_MIDDLE_MARK: Final = "…".encode()
"""The ellipsis with which crdkit marks a piece from the middle of a value. Other programs keep its two ends."""
_MAX_MIDDLE_BYTES: Final = 512 * 1024
"""The limit on the values whose pieces are indexed. The shortest come first."""

_PROBE: Final = re.compile(rb"(?: ?[^ ]){%d}" % PROBE_LETTERS)
_PIECES: Final = re.compile(rb" ?(?=([^ ](?: ?[^ ]){7}))[^ ] ?[^ ]")
"""Matches at every second letter or digit of some runs, and captures eight of them."""
_LETTER: Final = re.compile(rb"[A-Za-z0-9]")
_HEADS: Final = re.compile(rb"(?=(.{%d}))" % _MIN_REMNANT_LETTERS)
_SHORT_ESCAPE: Final = re.compile(rb"\\(?:x[0-9a-f]{0,2}|u[0-9a-f]{0,4}|[nrt])|%[0-9A-F]{0,2}")
_ESCAPE_END: Final = re.compile(rb"[nrtux]?[0-9a-fA-F]{0,4}")
SIGNS: Final = (rb"\.\.\.", rb"\xe2\x80\xa6", *BYTE_LIST_SIGNS)
"""The RE2 patterns for a text that can have a copy without any probe: one with an ellipsis, or a list of bytes."""


class Finder[T]:
    """Finds the copies of some values, each of which comes with a label. It is thread-safe."""

    def __init__(self, values: Iterable[tuple[bytes, T]]) -> None:
        needles: dict[bytes, Needle[T]] = {}
        exact = set()
        for value, label in values:
            for alignment in (None, 0, 1, 2):
                data = value if alignment is None else in_base64(value, alignment)
                needle = Needle(data, label, alignment)
                if needle.letters >= _MIN_LETTERS:
                    needles.setdefault(data, needle)
                else:
                    exact.add(patterns.exact(data))
        self._needles = ordered = sorted(needles.values(), key=lambda needle: needle.runs)
        self._beginnings = _Beginnings((needle.runs[:_MAX_REMNANT_BYTES], needle) for needle in ordered)
        self._ends = _Beginnings((needle.runs[-_MAX_REMNANT_BYTES:][::-1], needle) for needle in ordered)
        self._by_run: dict[bytes, list[tuple[Needle[T], int]]] = {}
        """The needle and the offset of each probe, under that of its runs which the fewest others have."""
        probes: Counter[bytes] = Counter()
        for index, needle in enumerate(ordered):
            self._add_probes(needle, ordered[max(index - 1, 0) : index + 2], probes)
        self._probes = Alternatives(probe.replace(b" ", patterns.GAP) for probe in probes)
        self._exact = Alternatives(patterns.factored(exact))
        self._candidates = lru_cache(maxsize=1000)(partial(_candidates, self._by_run))

    def _add_probes(self, needle: Needle[T], neighbors: Sequence[Needle[T]], probes: Counter[bytes]) -> None:
        """Add the beginning and the end of a needle unless many have them, and where it differs from all others."""
        runs = needle.runs
        common = max((common_length(runs, other.runs) for other in neighbors if other is not needle), default=0)
        tail = len(runs) - len(_probe(runs[-2 * PROBE_LETTERS :][::-1]))
        own = 0 if common < PROBE_LETTERS else min(common + runs.startswith(b" ", common), tail)
        for offset in {0, own, tail}:
            probe = _probe(runs[offset : offset + 2 * PROBE_LETTERS])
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
        yield from self._middles(data)
        for match in byte_lists(data):
            numbers = list(NUMBER.finditer(data, *match.span()))
            decoded = decoded_numbers([number[0] for number in numbers])
            for start, end, label, _ in self._in_text(decoded):
                yield Copy(numbers[start].start(), numbers[end - 1].end(), label)
            if touches_ellipsis(data, *match.span()):  # The number next to it may be cut too.
                for copy in self._remnants(b"...%s%s%s..." % (decoded[1:], b" " * _MAX_REMNANT_BYTES, decoded[:-1])):
                    yield Copy(*match.span(), copy.label)

    def _in_text(self, data: bytes) -> Iterator[Copy[T]]:
        for program in self._probes.programs:
            yield from self._near_probes(program, Text(data))
        for program in self._exact.programs:
            end = 0
            while span := patterns.search(program, data, end):
                yield Copy(*span)
                end = span[1]

    def _near_probes(self, program: Any, text: Text) -> Iterator[Copy[T]]:
        position = previous_end = 0
        previous = b""
        ends: dict[Needle[T], int] = {}
        while span := patterns.search(program, text.data, position):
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
                position = max(position, text.covered - 4 * PROBE_LETTERS)
            previous, previous_end = found, end

    @cached_property
    def _pieces(self) -> dict[bytes, tuple[Needle[T], int]]:
        """The needle and the offset of each of the `_PIECES`. A value wins over its parts, since it is longer."""
        pieces: dict[bytes, tuple[Needle[T], int]] = {}
        size = 0
        for needle in sorted(self._needles, key=lambda needle: len(needle.runs)):
            if (size := size + len(needle.runs)) > _MAX_MIDDLE_BYTES:
                break
            for match in _PIECES.finditer(needle.runs):
                pieces[match[1].replace(b" ", b"")] = needle, match.start(1)
        return pieces

    def _middles(self, data: bytes) -> Iterator[Copy[T]]:
        """Yield the pieces of values next to a `_MIDDLE_MARK`, as in a comparison that skips what is equal."""
        text = Text(data)
        ends: dict[Needle[T], int] = {}
        for mark in re.finditer(_MIDDLE_MARK, data):
            start = max(mark.start() - _MAX_REMNANT_BYTES, text.covered)
            places = [match.start() for match in _LETTER.finditer(data, start, mark.end() + _MAX_REMNANT_BYTES)]
            letters = bytes(data[place] for place in places)
            for index, place in enumerate(places):
                piece = self._pieces.get(letters[index : index + 8])
                if piece and place >= ends.get(piece[0], 0) and (copy := text.copy_at(place, *piece)):
                    yield copy
                    ends[piece[0]] = copy.end
                    text.covered = max(text.covered, copy.end)

    def _remnants(self, data: bytes) -> Iterator[Copy[T]]:
        """Yield the beginnings of values before an ellipsis, and their ends after one. pytest shortens values so."""
        if b"..." not in data and _MIDDLE_MARK not in data:
            return
        bounds = [0, *(position for match in ELLIPSIS.finditer(data) for position in match.span()), len(data)]
        for index in range(1, len(bounds) - 1, 2):
            before, start, end, after = bounds[index - 1 : index + 3]
            for text in _readings(data[max(before, start - _MAX_REMNANT_BYTES) : start]):
                if found := self._beginnings.remnant(text):
                    yield Copy(start - found.end, start - found.start, found.label, found.is_encoded)
            rest = data[end : min(after, end + _MAX_REMNANT_BYTES)]
            # The cut can be inside an escape.
            skips = range(end_of(_ESCAPE_END, rest, 0) + 1)
            for text in {text for skip in skips for text in _readings(b" " * skip + rest[skip:])}:
                if found := self._ends.remnant(text[::-1]):
                    yield Copy(end + found.start, end + found.end, found.label, found.is_encoded)


def _probe(runs: bytes) -> bytes:
    """Return the first `PROBE_LETTERS` letters and digits of some runs, with the spaces between them."""
    match = _PROBE.match(runs)
    return match[0] if match else runs


def _candidates[T](by_run: dict[bytes, list[T]], found: bytes) -> list[T]:
    """Return the probes that RE2 may have matched in a text. An escape can stand directly before a run."""
    words = {word[: 2 * PROBE_LETTERS] for word in RUN.findall(found)}
    parts = {word[start:end] for word in words for end in range(len(word) + 1) for start in range(end)}
    return [probe for part in sorted(parts & by_run.keys()) for probe in by_run[part]]


def _readings(text: bytes) -> set[bytes]:
    """Return a text as it is, and with spaces in place of what may be escapes."""
    return {text, _SHORT_ESCAPE.sub(lambda match: b" " * len(match[0]), text)}


class _Beginnings[T]:
    """The first runs of some needles, or their last runs in reverse."""

    def __init__(self, pairs: Iterable[tuple[bytes, Needle[T]]]) -> None:
        self._pairs = sorted(pairs, key=lambda pair: pair[0])
        self._heads = {runs.replace(b" ", b"")[:_MIN_REMNANT_LETTERS] for runs, _ in self._pairs}

    def remnant(self, text: bytes) -> Copy[T] | None:
        """Return the longest end of a text with which a needle begins. The positions count from the end of the text."""
        if self._heads.isdisjoint(_HEADS.findall(text.translate(None, PUNCTUATION))):
            return None
        for start in range(len(text) - _MIN_REMNANT_LETTERS + 1):
            runs = runs_of(text[start:])
            if not text[start : start + 1].isalnum() or count_letters(runs) < _MIN_REMNANT_LETTERS:
                continue
            index = bisect_left(self._pairs, runs, key=lambda pair: pair[0])
            if index < len(self._pairs) and self._pairs[index][0].startswith(runs):
                needle = self._pairs[index][1]
                punctuation = len(text) - len(text.rstrip(PUNCTUATION))
                return Copy(punctuation, len(text) - start, needle.label, needle.alignment is not None)
        return None
