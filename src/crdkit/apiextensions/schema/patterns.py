"""Matching of the ``pattern`` keyword with RE2, which has Go's syntax and runs in linear time."""

from collections.abc import Callable
from typing import Final
from weakref import WeakValueDictionary

from crdkit.apimachinery.gocompat import regexp

_MAX_CACHED_STRINGS: Final = 128
_MAX_CACHED_LENGTH: Final = 128


class CachedMatcher:
    """Wraps a pattern or format check and remembers short strings that passed, since the same values tend to recur."""

    def __init__(self, predicate: Callable[[str], bool], steps_per_character: int = 1) -> None:
        self.steps_per_character = steps_per_character
        """The worst-case work for each character of a string."""
        self._predicate = predicate
        self._matched: set[str] = set()

    def matches(self, string: str) -> bool:
        """Return whether a string passes the pattern or format check, using a cached result if there is one."""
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
    try:
        compiled = regexp.compile_pattern(pattern)
    except regexp.PatternError:
        matcher = CachedMatcher(lambda _: False)
    else:
        matcher = CachedMatcher(compiled.matches, compiled.instructions)
    _IN_USE[pattern] = matcher
    return matcher
