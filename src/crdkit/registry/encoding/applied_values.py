"""Reproduces a quirk of kube-apiserver: server-side apply stores empty metadata values such as ``labels: {}``.

This affects custom resources and the resources embedded in them. Reads drop such values, but clients can still
notice them. Repeating the same apply counts as a change every time, and so does the next update that omits the
value.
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
    """Remembers values such as ``labels: {}`` that a server-side apply set but decoding dropped or changed.

    kube-apiserver stores such values as the client sent them, so `restore` puts them back before storing.
    ``applied`` holds the fields before decoding, and ``normalized`` is the decoded object.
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
        """Return whether ``obj`` lost a server-side applied value outside its top-level ``metadata`` in decoding.

        An example is ``labels: {}`` in an embedded resource. Only values that `restore` would put back count.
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
