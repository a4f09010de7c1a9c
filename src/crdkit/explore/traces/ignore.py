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
        self._patterns = [entry.replace("[", "[[]") for entry in entries]  # Brackets are part of paths.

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
                return True
        return False

    def matches_line(self, line: str) -> bool:
        """Return whether a line of the operator's output is ignored."""
        patterns = [pattern for pattern in self._patterns if pattern.startswith(_LOG_PREFIX)]
        return any(fnmatchcase(_LOG_PREFIX + line, pattern) for pattern in patterns)

    def matches_history(self, history_id: str) -> bool:
        """Return whether the history with an ID is ignored."""
        patterns = [pattern for pattern in self._patterns if ":" in pattern.partition(": ")[0]]
        return any(fnmatchcase(history_id, pattern) for pattern in patterns)


def entry_for(key: ObjectKey, path: Path) -> str:
    """Return the entry that ignores a field, or with an empty ``path`` the whole object."""
    if path:
        return f"{describe(key)}: {format_path(path)}"
    return describe(key)
