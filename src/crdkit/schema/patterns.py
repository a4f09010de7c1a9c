"""Matching of the ``pattern`` keyword with RE2, which has Go's syntax and runs in linear time."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final
from weakref import WeakValueDictionary

import re2
from re2 import _re2

from crdkit.gocompat.regexp import PROGRAM_BYTES

_DEFAULT_PROGRAM_BYTES: Final = 8 << 20
_MAX_CACHED_STRINGS: Final = 128
_MAX_CACHED_LENGTH: Final = 128
_NO_MATCH: Final = (-1, -1)


class CachedMatcher:
    """A string predicate that remembers a bounded number of short matches, since the same values tend to recur."""

    def __init__(self, predicate: Callable[[str], bool], steps_per_character: int = 1) -> None:
        self.steps_per_character = steps_per_character
        """The worst-case work for each character of a string."""
        self._predicate = predicate
        self._matched: set[str] = set()

    def matches(self, string: str) -> bool:
        """Return whether a string satisfies the predicate."""
        if string in self._matched:
            return True
        if not self._predicate(string):
            return False
        if len(string) <= _MAX_CACHED_LENGTH:
            if len(self._matched) >= _MAX_CACHED_STRINGS:
                self._matched.clear()
            self._matched.add(string)
        return True


_IN_USE: Final[WeakValueDictionary[str, CachedMatcher]] = WeakValueDictionary()
"""Compiled patterns are shared between schemas and freed with the last one."""


def compile_pattern(pattern: str) -> CachedMatcher:
    """Return a matcher that searches for a pattern anywhere in a string. An invalid pattern matches nothing."""
    if (matcher := _IN_USE.get(pattern)) is not None:
        return matcher
    # The limit also bounds the memory used while matching, so raise it only for patterns that need it.
    program = _compile(pattern, _DEFAULT_PROGRAM_BYTES)
    if not program.ok():
        program = _compile(pattern, PROGRAM_BYTES)
    anchor = _re2.RE2.Anchor.UNANCHORED

    def search(string: str) -> bool:
        # The public re2.search costs six times as much as this low-level call.
        encoded = string.encode("utf-8", "surrogatepass")
        return bool(program.Match(anchor, encoded, 0, len(encoded))[0] != _NO_MATCH)

    matcher = _IN_USE[pattern] = (
        CachedMatcher(search, program.ProgramSize()) if program.ok() else CachedMatcher(lambda _: False)
    )
    return matcher


def _compile(pattern: str, max_bytes: int) -> _re2.RE2:
    options = re2.Options()
    options.log_errors = False
    options.never_capture = True
    options.max_mem = max_bytes
    return _re2.RE2(pattern.encode(), options)
