"""Reproduces a quirk of kube-apiserver: server-side apply stores empty metadata values such as ``labels: {}``.

This affects custom resources and the resources embedded in them. Responses never show the empty value, but admission
sees it, and it affects the resourceVersion: repeating the same apply counts as a change, and so does the next
ordinary update.
"""

from collections.abc import Iterable
from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject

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

type _Differences = dict[str, tuple[Json, object]]
"""The applied and the normalized value of each field in which they differ."""


class AppliedValues:
    """Remembers values such as ``labels: {}`` that a client sent in a server-side apply but normalization removed.

    kube-apiserver stores such values as sent, so `restore` puts them back before storing. They are found by
    comparing the object before normalization, ``applied``, with the object after it, ``normalized``.
    """

    def __init__(self, applied: JsonObject, normalized: JsonObject) -> None:
        metadata = applied.get("metadata") or {}
        self._has_self_link = "selfLink" in metadata
        self._metadata = _compare(metadata, normalized.get("metadata") or {}, _CLIENT_METADATA)
        self._content = _compare(applied, normalized, applied.keys() - {"metadata"})

    def restore(self, obj: JsonObject) -> JsonObject:
        """Return ``obj`` with the values that a server-side apply sent but normalization removed, like ``labels: {}``.

        Fields that have changed since then, for example in admission, are left alone. ``obj`` is not modified: the
        result is a copy, unless there is nothing to put back.
        """
        if not (self._metadata or self._content):
            return obj
        metadata, content = _restore(obj["metadata"], self._metadata), _restore(obj, self._content)
        return obj if metadata is obj["metadata"] and content is obj else {**content, "metadata": metadata}

    def discard_changed(self, mutated: JsonObject) -> None:
        """Forget the applied values that mutating admission, whose result is ``mutated``, has removed or replaced."""
        self._metadata = _still_applied(mutated.get("metadata"), self._metadata)
        self._content = _still_applied(mutated, self._content)

    def forces_update(self, obj: JsonObject) -> bool:
        """Return whether a server-side apply counts as a change even if only managedFields timestamps differ.

        ``obj`` is the result of the apply. kube-apiserver counts it if the client sent a value that reads leave out,
        such as ``labels: {}`` or a selfLink.
        """
        return self._has_self_link or self.restore(obj) is not obj

    def changes_content(self, obj: JsonObject) -> bool:
        """Return whether `restore` would change ``obj`` anywhere outside its top-level ``metadata``.

        For example, it would put back a ``labels: {}`` that the client applied to an embedded resource in ``spec``.
        """
        return _restore(obj, self._content) is not obj


def _compare(applied: JsonObject, normalized: JsonObject, names: Iterable[str]) -> _Differences:
    return {
        name: (applied[name], after)
        for name in names
        if name in applied and applied[name] != (after := normalized.get(name, _ABSENT))
    }


def _still_applied(fields: Json, differences: _Differences) -> _Differences:
    if not isinstance(fields, dict):
        return {}
    return {name: values for name, values in differences.items() if fields.get(name, _ABSENT) == values[0]}


def _restore(fields: JsonObject, differences: _Differences) -> JsonObject:
    if not differences:
        return fields
    restored = {name: before for name, (before, after) in differences.items() if fields.get(name, _ABSENT) == after}
    return fields | restored if restored else fields


NO_APPLIED_VALUES: Final = AppliedValues({}, {})
