"""Helpers for matching storage keys, such as ``/registry/pods/default/web``, against prefixes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Generic, TypeVar

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

LAST_CHARACTER: Final = "\U0010ffff"
_MAX_CACHED_DIRECTORIES: Final = 1_000

V = TypeVar("V")


def prefix_end(prefix: str) -> str:
    """Return a string that sorts after every storage key starting with ``prefix``, as the end of a range query."""
    return prefix + LAST_CHARACTER


class PrefixMap(Generic[V]):
    """Finds the values, such as watches, that are registered under any prefix of a storage key.

    Prefixes are grouped by directory (the part up to the last slash), so a lookup only visits the key's parent
    directories.
    """

    def __init__(self) -> None:
        self._values: dict[str, dict[V, str]] = {}
        self._lookups: dict[str, tuple[list[V], list[tuple[V, str]]]] = {}
        """Per directory, the values that match all its keys and the (value, prefix) pairs that may match some."""

    def __iter__(self) -> Iterator[V]:
        for registered in self._values.values():
            yield from registered

    def add(self, prefix: str, value: V) -> None:
        """Register a value under a prefix."""
        self._lookups.clear()
        self._values.setdefault(_directory(prefix), {})[value] = prefix

    def discard(self, prefix: str, value: V) -> None:
        """Unregister a value, if it is registered."""
        self._lookups.clear()
        directory = _directory(prefix)
        registered = self._values.get(directory, {})
        if registered.pop(value, None) is not None and not registered:
            del self._values[directory]

    def matching(self, key: str) -> Sequence[V]:
        """Return the values registered under any prefix of ``key``. Later registrations do not change the result."""
        directory = key[: key.rfind("/") + 1]
        always, sometimes = self._lookups.get(directory) or self._look_up(directory)
        if not sometimes:
            return always
        return [*always, *[value for value, prefix in sometimes if key.startswith(prefix)]]

    def _look_up(self, directory: str) -> tuple[list[V], list[tuple[V, str]]]:
        """Find and cache the values that may match keys in ``directory``, such as ``/registry/pods/default/``.

        Returns the values whose prefix covers the whole directory, and the other candidates as ``(value, prefix)``
        pairs that must be checked against each key.
        """
        candidates: list[tuple[V, str]] = []
        end = 0
        while self._values:
            candidates += self._values.get(directory[:end], {}).items()
            if not (end := directory.find("/", end) + 1):
                break
        if len(self._lookups) >= _MAX_CACHED_DIRECTORIES:
            self._lookups.clear()
        always = [value for value, prefix in candidates if directory.startswith(prefix)]
        lookup = self._lookups[directory] = always, [pair for pair in candidates if not directory.startswith(pair[1])]
        return lookup


def _directory(prefix: str) -> str:
    return prefix[: prefix.rfind("/") + 1]
