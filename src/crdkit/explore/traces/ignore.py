"""Matches the entries of ``--ignore``, and of ``ignore`` in a scenario."""

from __future__ import annotations

from collections.abc import Sequence
from fnmatch import fnmatchcase
from typing import Final

from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.traces.fields import Path, format_path
from crdkit.explore.traces.keys import describe, place_of

_LOG_PREFIX: Final = "Log: "


class Ignore:
    """Shell-style patterns of the forms ``OBJECT``, ``OBJECT: FIELD``, ``Log: LINE`` and ``HISTORY``."""

    def __init__(self, entries: Sequence[str] = ()) -> None:
        self._entries = {entry.replace("[", "[[]"): entry for entry in entries}  # Brackets are part of paths.
        self._patterns = list(self._entries)
        self._used: set[str] = set()

    def unused(self) -> list[str]:
        """Return the entries that have matched nothing so far."""
        return [entry for pattern, entry in self._entries.items() if pattern not in self._used]

    def matches(self, key: ObjectKey, path: Path = ()) -> bool:
        """Return whether an object is ignored, or with a ``path`` that field or one of its parents."""
        if not self._patterns:
            return False
        kind = key.group_kind.kind
        names = (kind, str(key.group_kind), f"{kind} {place_of(key)}", f"{key.group_kind} {place_of(key)}")
        parents = [format_path(path[:length]) for length in range(1, len(path) + 1)]
        for pattern in self._patterns:
            objects, _, fields = pattern.partition(": ")
            if not any(fnmatchcase(name, objects) for name in names):
                continue
            if not fields or any(fnmatchcase(parent, fields) for parent in parents):
                self._used.add(pattern)
                return True
        return False

    def matches_line(self, line: str) -> bool:
        """Return whether a line of the operator's output is ignored."""
        patterns = [pattern for pattern in self._patterns if pattern.startswith(_LOG_PREFIX)]
        return self._matches_any(_LOG_PREFIX + line, patterns)

    def matches_history(self, history_id: str) -> bool:
        """Return whether the history with an ID is ignored."""
        patterns = [pattern for pattern in self._patterns if ":" in pattern.partition(": ")[0]]
        return self._matches_any(history_id, patterns)

    def _matches_any(self, text: str, patterns: Sequence[str]) -> bool:
        matching = {pattern for pattern in patterns if fnmatchcase(text, pattern)}
        self._used |= matching
        return bool(matching)


def entry_for(key: ObjectKey, path: Path) -> str:
    """Return the entry that ignores one field of an object."""
    return f"{describe(key)}: {format_path(path)}"
