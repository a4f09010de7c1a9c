"""Builds RE2 patterns that match a text however it has been quoted, and searches for many of them at once."""

import re
from collections.abc import Iterable, Iterator
from typing import Any, Final

import re2

from crdkit.apimachinery.meta.grouping import grouped

_MAX_EXACT_CHARACTERS: Final = 32
"""How many characters of a text get a pattern of their own."""
_FACTORED_CHARACTERS: Final = 3
_MAX_FACTORED: Final = 100
_MAX_PATTERN_BYTES: Final = 400_000
"""The size from which patterns go into a further program, to stay within RE2's limit on memory."""
BLOCK_BYTES: Final = 8192
"""How far one search goes. Without a limit, RE2 could scan a long gap again for each match in it."""
OVERLAP_BYTES: Final = 1024
"""The length of a match that is found even if it crosses the end of a block."""

GAP: Final = rb"(?:[^A-Za-z0-9]|(?:\\\n *|[\\%&])[A-Za-z0-9#{;]*)+"
"""Matches escapes, and characters that are not letters or digits."""
_ESCAPE: Final = rb"[\\%&]+(?:#?[xuU]?\{?[0-9a-fA-F]{2,8}|quot|amp|lt|gt|apos)[\w#;}]{0,7}"
QUOTES: Final = rb"""(?:[\\'"$;]|%5C|%2[27]|&quot;|&#3[49];|&#x27;|\\(?:\n|\\n) *)*"""
"""Matches what quoting puts around a character, as in ``'"'"'``, also if that is quoted again, and YAML's fold."""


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
        self.programs = [compiled(b"|".join(group)) for group in groups]

    def first(self, data: bytes, position: int) -> int:
        """Return where the next match begins, or the length of the data if there is none."""
        matches = (program.search(data, position) for program in self.programs)
        return min((match.start() for match in matches if match), default=len(data))


def compiled(pattern: bytes) -> Any:
    """Return the RE2 program of a pattern for bytes, which prefers the longest match."""
    options = re2.Options()
    options.encoding = re2.Options.Encoding.LATIN1
    options.longest_match = True
    options.log_errors = False  # It would print a line whenever it changes to a slower method.
    options.max_mem = 64 * 1024 * 1024
    return re2._Regexp(pattern, options)  # noqa: SLF001 (re2.compile keeps the last 128 patterns in memory)


def search(program: Any, data: bytes, position: int) -> tuple[int, int] | None:
    """Return the start and the end of the next match."""
    for start in range(position, len(data), BLOCK_BYTES - OVERLAP_BYTES):
        match = program.search(data, start, start + BLOCK_BYTES)
        if match and match.start() < start + BLOCK_BYTES - OVERLAP_BYTES:
            return match.start(), match.end()
    return None


def exact(text: bytes, *, from_end: bool = False) -> tuple[bytes, ...]:
    """Return an RE2 pattern for each character of a text, as itself or an escape. A gap ends a long text."""
    characters = re.findall(r"\s+|\ufffd+|.", text.decode(errors="replace"), re.ASCII)
    kept = characters[-_MAX_EXACT_CHARACTERS:] if from_end else characters[:_MAX_EXACT_CHARACTERS]
    patterns = tuple(_character_pattern(character, is_first=not index) for index, character in enumerate(kept))
    if len(kept) == len(characters):
        return patterns
    if from_end:
        return GAP, *patterns
    letters = sum(character.isascii() and character.isalnum() for character in characters[len(kept) :])
    return *patterns, rb"(?:(?:%s)?[A-Za-z0-9]){0,%d}(?:%s)?" % (GAP, letters, GAP)


def factored(series: Iterable[tuple[bytes, ...]], depth: int = _FACTORED_CHARACTERS) -> Iterator[bytes]:
    """Join each series of patterns. Equal beginnings are written once, which RE2 itself does only for plain text."""
    if not depth:
        yield from map(b"".join, series)
        return
    for first, same in grouped(series, lambda patterns: patterns[:1]).items():
        for start in range(0, len(same), _MAX_FACTORED):
            rests = (patterns[1:] for patterns in same[start : start + _MAX_FACTORED])
            yield b"%s(?:%s)" % (b"".join(first), b"|".join(factored(rests, depth - 1)))


def _character_pattern(character: str, *, is_first: bool) -> bytes:
    data = character.encode()
    if character.startswith("\ufffd"):  # Programs differ in how they print bytes that are not UTF-8.
        return rb"(?:%s(?:[\x80-\xff]|%s))+" % (QUOTES, _ESCAPE)
    if data.isalnum():
        return data if is_first else QUOTES + data
    if data.isspace():
        return rb"""(?:[\s\v+'"]|\\+[fnrtv]?|%s)+""" % _ESCAPE
    literal = b"".join(rb"\x%02x" % byte for byte in data)
    others = b"" if character.isascii() and character.isprintable() else rb"|\\+\w"
    quotes = rb"\\*" if is_first else QUOTES
    return rb"%s(?:%s|(?:%s){1,%d}%s)" % (quotes, literal, _ESCAPE, len(data) + 1, others)
