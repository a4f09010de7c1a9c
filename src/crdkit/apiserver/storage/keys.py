"""Helpers for matching storage keys, such as ``/registry/pods/default/web``, against prefixes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

LAST_CHARACTER: Final = "\U0010ffff"
_MAX_CACHED_DIRECTORIES: Final = 1_000


def prefix_end(prefix: str) -> str:
    """Return a string that sorts after every storage key starting with ``prefix``, as the end of a range query."""
    return prefix + LAST_CHARACTER


class PrefixMap[V]:
    """Maps storage key prefixes to values, for example to find the watches that cover a changed object.

    A watch added under ``/registry/pods/`` is found for the key ``/registry/pods/default/web``. A lookup visits only
    the key's parent directories instead of testing every prefix.
    """

    def __init__(self) -> None:
        self._values: dict[str, dict[V, str]] = {}
        self._lookups: dict[str, tuple[list[V], list[tuple[V, str]]]] = {}
        """Per directory, the values that match all its keys and the (value, prefix) pairs that may match some."""

    def __iter__(self) -> Iterator[V]:
        for registered in self._values.values():
            yield from registered

    def add(self, prefix: str, value: V) -> None:
        """Register ``value``, such as a watch, to be found for every storage key that starts with ``prefix``."""
        self._lookups.clear()
        self._values.setdefault(_directory(prefix), {})[value] = prefix

    def discard(self, prefix: str, value: V) -> None:
        """Remove ``value``, such as a watch, that was added under ``prefix``. Do nothing if it is not there."""
        self._lookups.clear()
        directory = _directory(prefix)
        registered = self._values.get(directory, {})
        if registered.pop(value, None) is not None and not registered:
            del self._values[directory]

    def matching(self, key: str) -> Sequence[V]:
        """Return the registered values, such as watches, whose prefix matches a storage key.

        The result is a snapshot, so it is safe to add or discard values while iterating over it.
        """
        directory = key[: key.rfind("/") + 1]
        always, sometimes = self._lookups.get(directory) or self._look_up(directory)
        if not sometimes:
            return always
        return [*always, *[value for value, prefix in sometimes if key.startswith(prefix)]]

    def _look_up(self, directory: str) -> tuple[list[V], list[tuple[V, str]]]:
        """Find and cache the registered values, such as watches, whose prefix may match the keys in a directory.

        ``directory`` looks like ``/registry/pods/default/``. The first list returned has the values that match every
        key in it. The second has ``(value, prefix)`` pairs whose prefix the caller must still compare with each key.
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
