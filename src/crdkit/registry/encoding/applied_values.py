"""Preserves values such as ``labels: {}`` that server-side apply stores although every read drops them.

kube-apiserver stores an applied custom resource without cleaning up its metadata or that of embedded resources.
Clients can observe this: applying such a value changes the stored object every time, and so does the next update
that omits it. This module reproduces that behaviour.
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
    """Remembers the values of a server-side apply that decoding dropped or changed, such as ``labels: {}``.

    kube-apiserver stores them as they were applied, so `restore` puts them back before the object is stored.
    ``applied`` holds the fields before decoding and ``normalized`` is the object after it.
    """

    def __init__(self, applied: JsonObject, normalized: JsonObject) -> None:
        metadata = applied.get("metadata") or {}
        self._has_self_link = "selfLink" in metadata
        self._metadata = _compare(metadata, normalized.get("metadata") or {}, _CLIENT_METADATA)
        self._content = _compare(applied, normalized, applied.keys() - {"metadata"})

    def restore(self, obj: JsonObject) -> JsonObject:
        """Return a copy of ``obj`` with the applied values that decoding dropped, such as ``labels: {}``, put back.

        A field that has changed since decoding, for example in admission, is left alone. If there is nothing to put
        back, ``obj`` itself is returned.
        """
        if not (self._metadata or self._content):
            return obj
        metadata, content = _restore(obj["metadata"], self._metadata), _restore(obj, self._content)
        return obj if metadata is obj["metadata"] and content is obj else {**content, "metadata": metadata}

    def forces_update(self, obj: JsonObject) -> bool:
        """Return whether a server-side apply counts as a change even if its decoded result ``obj`` is unchanged.

        That is the case if the client applied a value that decoding drops, such as ``labels: {}`` or a selfLink.
        """
        return self._has_self_link or self.restore(obj) is not obj

    def changes_content(self, obj: JsonObject) -> bool:
        """Return whether `restore` would change ``obj`` anywhere outside its top-level ``metadata``.

        This happens if decoding dropped an applied value elsewhere, such as the empty labels of an embedded
        resource.
        """
        return _restore(obj, self._content) is not obj


def _compare(applied: JsonObject, normalized: JsonObject, names: Iterable[str]) -> _Differences:
    return {
        name: (applied[name], after)
        for name in names
        if name in applied and applied[name] != (after := normalized.get(name, _ABSENT))
    }


def _restore(fields: JsonObject, differences: _Differences) -> JsonObject:
    if not differences:
        return fields
    restored = {name: before for name, (before, after) in differences.items() if fields.get(name, _ABSENT) == after}
    return fields | restored if restored else fields


NO_APPLIED_VALUES: Final = AppliedValues({}, {})
