"""Values that server-side apply stores although reading drops them, such as empty labels or nulls in metadata.

kube-apiserver stores an applied custom resource without normalizing its metadata or that of embedded resources.
Applying such a value therefore changes the stored object every time, and so does the next update that omits it.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final, TypeAlias

from crdkit.meta.types import Json, JsonObject

_ABSENT: Final = object()
_CLIENT_METADATA: Final = (
    "labels",
    "annotations",
    "finalizers",
    "ownerReferences",
    "generateName",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
)

_Differences: TypeAlias = dict[str, tuple[Json, object]]
"""The applied and the normalized value of each field in which they differ."""


class AppliedValues:
    """The differences between the fields in ``applied`` and those of the ``normalized`` object."""

    def __init__(self, applied: JsonObject | None = None, normalized: JsonObject | None = None) -> None:
        applied, normalized = applied or {}, normalized or {}
        metadata = applied.get("metadata") or {}
        self._has_self_link = "selfLink" in metadata
        self._metadata = _compare(metadata, normalized.get("metadata") or {}, _CLIENT_METADATA)
        self._content = _compare(applied, normalized, applied.keys() - {"metadata"})

    def restore(self, obj: JsonObject) -> JsonObject:
        """Return a copy of ``obj`` with the applied values that no later stage overwrote, or ``obj`` itself if none."""
        metadata, content = _restore(obj["metadata"], self._metadata), _restore(obj, self._content)
        return obj if metadata is obj["metadata"] and content is obj else {**content, "metadata": metadata}

    def forces_update(self, obj: JsonObject) -> bool:
        """Return whether the apply counts as a change even if the normalized object is unchanged."""
        return self._has_self_link or self.restore(obj) is not obj

    def changes_content(self, obj: JsonObject) -> bool:
        """Return whether restoring the applied values would change ``obj`` outside its top-level metadata."""
        return _restore(obj, self._content) is not obj


def _compare(applied: JsonObject, normalized: JsonObject, names: Iterable[str]) -> _Differences:
    pairs = {name: (applied[name], normalized.get(name, _ABSENT)) for name in names if name in applied}
    return {name: (before, after) for name, (before, after) in pairs.items() if before != after}


def _restore(fields: JsonObject, differences: _Differences) -> JsonObject:
    if not differences:
        return fields
    restored = {name: before for name, (before, after) in differences.items() if fields.get(name, _ABSENT) == after}
    return fields | restored if restored else fields
