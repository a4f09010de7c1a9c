"""Matches the entries of ``--ignore``, and of ``ignore`` in a scenario."""

from collections.abc import Sequence
from fnmatch import fnmatchcase
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, format_path
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.transcripts import CHECKS
from crdkit.explore.transcripts.histories import normalized_id
from crdkit.explore.transcripts.keys import describe, place_of
from crdkit.explore.transcripts.transcript import Line

_LOG_PREFIX: Final = "Log: "


class Ignore:
    """Patterns of the forms ``OBJECT``, ``OBJECT: FIELD``, ``Log: LINE`` and ``HISTORY``. Raises `MalformedPath`.

    Examples are ``Secret default/db``, ``Deployment: spec.replicas``, ``Log: *timeout*`` and ``faults:kill:*``. A field
    is a pattern for `paths.matches`. Objects, lines and histories are shell-style patterns without character classes.
    """

    def __init__(self, entries: Sequence[str] = ()) -> None:
        self._unused = dict.fromkeys(entries)
        self._lines: dict[str, str] = {}
        self._histories: dict[str, str] = {}
        self._fields: dict[str, tuple[str, FieldPath]] = {}
        for entry in entries:
            objects, _, field = entry.partition(": ")
            if entry.startswith(_LOG_PREFIX):
                self._lines[entry] = entry.removeprefix(_LOG_PREFIX)
                continue
            if ":" in objects:  # Such an entry may be an object too, as in "ClusterRole system:web".
                self._histories[entry] = normalized_id(entry)
            if entry.partition(":")[0] not in CHECKS:
                self._fields[entry] = (objects, paths.parse(field) if field else ROOT)

    def unused(self) -> list[str]:
        """Return the entries that have matched nothing so far."""
        return list(self._unused)

    def matches(self, key: ObjectKey, path: FieldPath = ROOT) -> bool:
        """Return whether an object is ignored, or with a ``path`` that field or one of its parents."""
        kind = key.group_kind.kind
        names = (kind, str(key.group_kind), f"{kind} {place_of(key)}", f"{key.group_kind} {place_of(key)}")
        for entry, (objects, field) in self._fields.items():
            if any(_fits(name, objects) for name in names) and paths.matches(field, path):
                self._unused.pop(entry, None)
                return True
        return False

    def matches_line(self, line: Line) -> bool:
        """Return whether a line of the operator's output is ignored, or the exception that it reports."""
        return self._matches_any(line.text, self._lines) or self._matches_any(line.exception, self._lines)

    def matches_history(self, history_id: str) -> bool:
        """Return whether the history with an ID is ignored."""
        return self._matches_any(normalized_id(history_id), self._histories)

    def _matches_any(self, text: str, patterns: dict[str, str]) -> bool:
        matching = [entry for entry, pattern in patterns.items() if _fits(text, pattern)]
        for entry in matching:
            self._unused.pop(entry, None)
        return bool(matching)


def _fits(text: str, pattern: str) -> bool:
    return fnmatchcase(text, pattern.replace("[", "[[]"))


def entry_for(key: ObjectKey, path: FieldPath) -> str:
    """Return the entry that ignores one field of an object."""
    return f"{describe(key)}: {format_path(path)}"
