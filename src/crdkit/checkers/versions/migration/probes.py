"""Finds out with dry-run requests which fields of other API versions a field of an object is converted to.

To update managedFields, a server converts the old and the new object to the version of each entry, even if that version
is not served. The conflicts of a server-side apply, and the fields that entries lose in a write, therefore show what a
change amounts to in those versions. The client needs no access to the conversion webhook.

For example, applying another ``spec.replicas`` in v2 gives a conflict with the manager of ``spec.size`` in v1. That
shows that ``spec.replicas`` is converted to ``spec.size``.
"""

from collections.abc import Sequence
from http import HTTPStatus
from itertools import islice
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import value_at
from crdkit.apiserver.managedfields.entries import APPLY, ManagedFields, ManagerId
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import Path
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH, JSON_PATCH, MERGE_PATCH
from crdkit.checkers.comparison import CONVERTIBLE_METADATA
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.samples.scalars import other_values
from crdkit.checkers.versions.migration.managed_fields import read_entries
from crdkit.checkers.versions.migration.object_fields import Field

FIELD_MANAGER: Final = "crdkit-migrate-storage"
_MAX_VALUES: Final = 200
"""The number of values to try for one atomic list or object.

Each costs a request, so this bounds the work. An old field that only a later value would affect is not seen.
"""
REJECTED_CONTENT: Final = (HTTPStatus.BAD_REQUEST, HTTPStatus.FORBIDDEN, HTTPStatus.UNPROCESSABLE_ENTITY)
"""The responses of validation and admission, which run only if an apply has no conflict."""


class SourceField(NamedTuple):
    """A field in an old API version, by its path in managedFields."""

    api_version: str
    path: Path


@record
class Effects:
    """The owned fields of old versions that a request has affected. The record is false if there are no such fields."""

    changed: frozenset[SourceField] = frozenset()
    """The fields that were in conflict, which shows that their values changed."""
    removed: frozenset[SourceField] = frozenset()
    """The fields that their managers lost."""

    @property
    def affected(self) -> frozenset[SourceField]:
        """The changed and the removed fields."""
        return self.changed | self.removed

    def __bool__(self) -> bool:
        return bool(self.affected)


def _owned_fields(managed: ManagedFields) -> set[SourceField]:
    """Return all fields that managedFields entries list."""
    return {SourceField(entry.api_version, path) for entry in managed.values() for path in sets.paths(entry.fields)}


def apply_configuration(obj: JsonObject, content: JsonObject) -> JsonObject:
    """Return a configuration that applies ``content`` to ``obj``. Its UID keeps it from creating a deleted object."""
    identity = {"name": obj["metadata"]["name"], "uid": obj["metadata"]["uid"]}
    metadata = content.get("metadata", {}) | identity
    return content | {"apiVersion": obj["apiVersion"], "kind": obj["kind"], "metadata": metadata}


def _marker(api_version: str, fields: Sequence[Path]) -> JsonObject:
    """Return an entry that owns some fields, and another that no write changes, so that only a failure drops it."""
    return {
        "manager": FIELD_MANAGER,
        "operation": APPLY,
        "apiVersion": api_version,
        "fieldsType": "FieldsV1",
        "fieldsV1": sets.from_paths(*sorted([("f:metadata", "f:deletionGracePeriodSeconds"), *fields])),
    }


def try_patch(client: Client, url: str, patch: JsonObject) -> JsonObject | None:
    """Return the response to a merge patch in a dry run, or None if that has failed and so shows nothing."""
    try:
        return client.call("PATCH", f"{url}?dryRun=All&fieldManager={FIELD_MANAGER}", patch, content_type=MERGE_PATCH)
    except ApiError:
        return None


def try_create(client: Client, url: str, obj: JsonObject, more: JsonObject) -> JsonObject | None:
    """Create a copy of the object at ``url`` in a dry run, with ``more`` metadata. Return None if that fails."""
    collection, _, name = url.rpartition("/")
    metadata = {key: obj["metadata"].get(key) for key in CONVERTIBLE_METADATA} | {"generateName": f"{name}-"} | more
    try:
        return client.call(
            "POST", f"{collection}?dryRun=All&fieldManager={FIELD_MANAGER}", obj | {"metadata": metadata}
        )
    except ApiError:
        return None


def affected_fields(
    client: Client,
    url: str,
    changed: JsonObject,
    path: FieldPath,
    api_version: str,
    watched: Sequence[Path],
    *,
    are_absent: bool = False,
) -> set[Path] | None:
    """Return those ``watched`` fields of another ``api_version`` that change with the field at ``path``.

    ``changed`` is the object at ``url`` with another value in that field. It is sent in a dry run, with an entry that
    owns the watched fields, and so loses those that change. The result is None if the response does not show them.
    If the watched fields ``are_absent`` from the object, a new copy of it shows them as well.
    """
    section, metadata = str(path[0]), {"managedFields": [_marker(api_version, watched)]}
    response = try_patch(client, url, {section: changed[section], "metadata": metadata})
    if response is None and are_absent:  # A rule may forbid adding the field to an object that exists.
        response = try_create(client, url, changed, metadata)
    marker = read_entries(response).get(ManagerId(FIELD_MANAGER, APPLY, "", "")) if response else None
    return None if marker is None else {field for field in watched if not sets.has(marker.fields, field)}


class Prober:
    """Sends dry-run requests for the object ``obj`` at the URL path ``path``, and observes the entries in ``old``.

    The requests go to ``subresource``, unless that is empty.

    The constructor raises `ApiError` if the server rejects even a request that changes nothing.
    """

    def __init__(self, client: Client, path: str, subresource: str, obj: JsonObject, old: ManagedFields) -> None:
        self._client = client
        self._main_path = path
        self._path = f"{path}/{subresource}" if subresource else path
        self._obj = obj
        self._owned = _owned_fields(old)
        self._by_conflict = {
            (f"conflict with {manager}", sets.format_path(owned)): SourceField(entry.api_version, owned)
            for manager, entry in old.items()
            for owned in sets.paths(entry.fields)
        }
        """Each old field, by the ``message`` and the ``field`` with which the server reports a conflict about it."""
        self._send(self._path, apply_configuration(obj, {}), APPLY_PATCH)
        # Any patch adds the defaults that the stored version lacks, which can take an atomic value from its manager.
        # Those losses are no effect of a removal, and are subtracted from its result.
        self._always_lost = self._patch([]) or Effects()

    def effects(self, field: Field) -> Effects | None:
        """Return the owned fields of old versions that change with ``field``, or None if no request could show them.

        A scalar is first given another value, since the conflict shows even if the new object would be invalid. A list,
        an object or an item is first removed. If the first method shows nothing, the other method is tried.
        """
        if not field.is_replaceable:
            removed = self._remove(field)
            if removed is not None:
                return removed
            # Applying the item with other keys adds an item, which conflicts only if the old list is atomic.
            return self._change(field, field.identity) or None
        if isinstance(field.value, dict | list):
            removed = self._remove(field)
            changed = None if removed else self._change(field, field.value)
            return removed if changed is None else changed
        changed = self._change(field, field.value)
        removed = None if changed else self._remove(field)
        return changed if removed is None else removed

    def _change(self, field: Field, original: Json) -> Effects | None:
        """Apply other values than ``original`` to a field, and return the effects, or None if every request has failed.

        For a scalar, the first value with an effect is enough. If an atomic list or object has moved, all values are
        tried, since each value changes only one part, and the parts may come from different old fields.
        """
        found: Effects | None = None
        is_scalar = not isinstance(original, dict | list)
        for value in islice(other_values(original, field.schema), _MAX_VALUES):
            effects = self._apply(field.configuration(value))
            if effects is None:
                continue
            found = Effects(found.changed | effects.changed, found.removed | effects.removed) if found else effects
            # The parts of an atomic value that has moved may come from different fields.
            if found and (is_scalar or all(source.path == field.path for source in found.affected)):
                break
        return found

    def _apply(self, content: JsonObject) -> Effects | None:
        """Apply ``content`` in a dry run, and return its effects, or None if the response does not show them.

        A rejection by validation or admission shows that there was no conflict, and so no effect.
        """
        try:
            return self._lost_fields(self._send(self._path, apply_configuration(self._obj, content), APPLY_PATCH))
        except ApiError as error:
            causes = value_at(error.status, "details", "causes")
            if error.code == HTTPStatus.CONFLICT and causes:
                conflicts = {(cause.get("message"), cause.get("field")) for cause in causes}
                changed = [source for conflict, source in self._by_conflict.items() if conflict in conflicts]
                return Effects(changed=frozenset(changed))
            return Effects() if error.code in REJECTED_CONTENT else None

    def _remove(self, field: Field) -> Effects | None:
        """Remove a field in a dry run, and return the old fields that their managers lose, or None if that fails."""
        try:
            lost = self._patch([{"op": "remove", "path": paths.json_pointer(field.location)}])
        except ApiError:
            return None
        return None if lost is None else Effects(removed=lost.removed - self._always_lost.removed)

    def _patch(self, operations: list[JsonObject]) -> Effects | None:
        """Send a JSON Patch as a dry run, and return the old fields that are lost, or None if a conversion fails."""
        # If a conversion fails, the write succeeds without managedFields, or from Kubernetes 1.37 on with the stored
        # ones. A removal can have the same result, so the patch adds a marker entry, which only a failure drops.
        add_marker = {"op": "add", "path": "/metadata/managedFields/-", "value": _marker(self._obj["apiVersion"], ())}
        patch = [*operations, add_marker]
        response = self._send(self._path, patch, JSON_PATCH)
        lost = self._lost_fields(response)
        if lost is None or lost.removed:
            return lost
        if self._path != self._main_path:
            # A subresource ignores the marker. The main resource makes the same conversions before it resets the
            # status, so it shows whether they fail.
            response = self._send(self._main_path, patch, JSON_PATCH)
        entries = response["metadata"].get("managedFields", ())
        return lost if any(entry.get("manager") == FIELD_MANAGER for entry in entries) else None

    def _lost_fields(self, response: JsonObject) -> Effects | None:
        """Return the old fields that no entry of a response has, or None if it has no managedFields at all."""
        remaining = read_entries(response)
        return Effects(removed=frozenset(self._owned - _owned_fields(remaining))) if remaining else None

    def _send(self, path: str, body: Json, patch_type: str) -> JsonObject:
        url = f"{path}?dryRun=All&fieldManager={FIELD_MANAGER}"
        return self._client.call("PATCH", url, body, content_type=patch_type)
