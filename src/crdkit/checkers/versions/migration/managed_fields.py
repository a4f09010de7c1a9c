"""Moves managedFields entries to another API version.

Each entry names the version in which its fields were written. Once that version is removed from the CRD, server-side
apply fails for the object (https://github.com/kubernetes/kubernetes/issues/111937).
"""

from __future__ import annotations

from collections.abc import Collection

from crdkit.apiextensions.schema.structural import ABSENT
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject


def entry_versions(obj: JsonObject) -> set[str]:
    """Return the versions, such as ``v1``, that an object's managedFields name."""
    entries = obj["metadata"].get("managedFields")
    return {_version(entry) for entry in entries if isinstance(entry, dict)} if isinstance(entries, list) else set()


def convert_entries(
    obj: JsonObject, versions: Collection[str], *, only_if_complete: Collection[str]
) -> list[JsonObject]:
    """Return an object's managedFields with the entries of ``versions`` moved to the object's own apiVersion.

    A field manager keeps the fields that the object has at the same path, and loses those that a conversion moved.
    An entry of a version in ``only_if_complete`` stays as it is if it would lose any.
    """
    converted: dict[tuple[Json, ...], JsonObject] = {}
    for original in obj["metadata"].get("managedFields") or ():
        entry, owned = original, original.get("fieldsV1") or {}
        if _version(entry) in versions:
            kept = _present(owned, obj)
            if kept == owned or _version(entry) not in only_if_complete:
                entry = entry | {"apiVersion": obj["apiVersion"], "fieldsV1": kept}
        # A manager has one Update entry per version, and the server would keep only the last of two.
        key = tuple(entry.get(name) for name in ("manager", "operation", "subresource", "apiVersion"))
        if earlier := converted.get(key):
            entry = entry | {"fieldsV1": _union(earlier.get("fieldsV1") or {}, entry.get("fieldsV1") or {})}
        converted[key] = entry
    return list(converted.values())


def _version(entry: JsonObject) -> str:
    return str(entry.get("apiVersion")).rpartition("/")[2]


def _present(fields: JsonObject, value: Json) -> JsonObject:
    """Return the part of a FieldsV1 set that exists in ``value``."""
    kept: JsonObject = {}
    for key, children in fields.items():
        if key == ".":
            kept[key] = {}
        elif (child := _select(value, key)) is not ABSENT and ((below := _present(children, child)) or not children):
            kept[key] = below
    return kept


def _select(value: Json, key: str) -> Json:
    """Return the field or list item that a FieldsV1 key such as ``f:spec`` names, or `ABSENT`."""
    kind, _, text = key.partition(":")
    if kind == "f":
        return value.get(text, ABSENT) if isinstance(value, dict) else ABSENT
    wanted = json.decode(text.encode())
    for index, item in enumerate(value if isinstance(value, list) else ()):
        identity = {name: item.get(name) for name in wanted} if kind == "k" and isinstance(item, dict) else item
        if wanted == (index if kind == "i" else identity):
            return item
    return ABSENT


def _union(left: JsonObject, right: JsonObject) -> JsonObject:
    both = {
        key: _union(left[key] or {".": {}}, right[key] or {".": {}})
        for key in left
        if left[key] != right.get(key, left[key])
    }
    return left | right | both
