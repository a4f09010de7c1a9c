"""Reads and rewrites the managedFields entries that name another API version.

Each entry names the version in which its fields were written. Once that version is removed from the CRD, server-side
apply fails for the object (https://github.com/kubernetes/kubernetes/issues/111937).
"""

from collections.abc import Iterator, Mapping
from http import HTTPStatus
from typing import Final
from urllib.parse import urlencode

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.managedfields import entries
from crdkit.apiserver.managedfields.entries import ManagedFields, ManagerId, VersionedSet
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import FieldSet, Path
from crdkit.apiserver.registry.encoding.patch_types import MERGE_PATCH
from crdkit.checkers.comparison import is_empty_or_zero
from crdkit.checkers.remote.client import ApiError, Client

ATTEMPTS: Final = 5
"""How often an object is read and written if the write keeps conflicting with other clients. It bounds the work."""


def version_name(api_version: str) -> str:
    """Return ``v1`` for ``example.com/v1``."""
    return api_version.rpartition("/")[2]


def read_entries(obj: JsonObject) -> ManagedFields:
    """Return the managedFields of an object from a server, by field manager."""
    return entries.read(obj["metadata"].get("managedFields") or ())


def replace_entries(obj: JsonObject, converted: Mapping[ManagerId, FieldSet]) -> list[JsonObject]:
    """Return an object's managedFields, with new entries in the object's apiVersion for the ``converted`` managers.

    ``converted`` has the fields that each of these managers owns from now on. The other entries stay as they are.
    """
    result: ManagedFields = {}
    for manager, entry in read_entries(obj).items():
        key = manager
        owned = entry
        if manager in converted:
            owned = VersionedSet(converted[manager], obj["apiVersion"], entry.time)
            if manager.operation == entries.UPDATE:
                key = manager._replace(api_version=obj["apiVersion"])
        # A manager has one Update entry per version. Two entries that now name the same version are merged, since the
        # server would keep only the last.
        if other := result.get(key):
            owned = VersionedSet(sets.union(other.fields, owned.fields), owned.api_version, max(other.time, owned.time))
        result[key] = owned
    return entries.encode(result, DEFAULT)


def patch_as_manager(
    client: Client, url: str, metadata: JsonObject, field: Path, before: list[JsonObject]
) -> JsonObject:
    """Patch an object's metadata, so that a changed ``field`` keeps the managers that it has in the entries ``before``.

    A patch takes the field from all other managers. It therefore has the name of one of them, which is usually enough.
    Otherwise a second patch gives the field back. Returns the object, and raises `ApiError`.
    """
    managers = _managers_of(field, entries.read(before))
    query = urlencode({"fieldManager": next((manager.name for manager in managers), "")})
    obj = client.call("PATCH", f"{url}?{query}", {"metadata": metadata}, content_type=MERGE_PATCH)
    for attempts in reversed(range(ATTEMPTS)):
        current = read_entries(obj)
        if not current or _managers_of(field, current).keys() == managers.keys():
            break
        restored = entries.encode(_with_managers(current, field, managers), DEFAULT)
        metadata = {"resourceVersion": obj["metadata"]["resourceVersion"], "managedFields": restored or [{}]}
        try:
            return client.call("PATCH", url, {"metadata": metadata}, content_type=MERGE_PATCH)
        except ApiError as error:
            if error.code != HTTPStatus.CONFLICT or not attempts:
                raise
            obj = client.call("GET", url)
    return obj


def _managers_of(field: Path, managed: ManagedFields) -> ManagedFields:
    return {manager: entry for manager, entry in managed.items() if sets.has(entry.fields, field)}


def _with_managers(managed: ManagedFields, field: Path, managers: ManagedFields) -> ManagedFields:
    """Return managedFields in which only the ``managers`` own a field."""
    only = sets.from_paths(field)
    result = {manager: entry.with_fields(sets.difference(entry.fields, only)) for manager, entry in managed.items()}
    for manager, earlier in managers.items():
        entry = result.get(manager, earlier.with_fields(sets.EMPTY))
        result[manager] = entry.with_fields(sets.union(entry.fields, only))
    return {manager: entry for manager, entry in result.items() if entry.fields}


def present_fields(fields: FieldSet, value: Json) -> FieldSet:
    """Return the fields of a FieldsV1 set that exist in ``value``.

    An entry keeps only these in the new version, since a manager cannot own a field that the object lacks there.
    """
    kept: FieldSet = {}
    for key, children in fields.items():
        if key == sets.SELF:
            kept[key] = sets.LEAF
        elif (child := _select(value, key)) is not ABSENT:
            below = present_fields(children, child)
            if below or not children:
                kept[key] = below
    return kept


def empty_fields(fields: FieldSet, value: Json, prefix: Path = ()) -> Iterator[Path]:
    """Yield the fields of a FieldsV1 set that are absent, empty or zero in ``value``."""
    for key, children in fields.items():
        if key != sets.SELF:
            child = _select(value, key)
            if sets.is_member(children) and is_empty_or_zero(child):
                yield *prefix, key
            if children:
                yield from empty_fields(children, child, (*prefix, key))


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
