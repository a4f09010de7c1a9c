"""Converts the managedFields of a cluster's objects to one API version, so that each manager keeps its fields."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Sequence
from functools import cached_property
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.schemas import version_schema
from crdkit.apiextensions.schema import structural
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import value_at
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.managedfields import type_converter
from crdkit.apiserver.managedfields.entries import ManagedFields, VersionedSet
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import EMPTY, FieldSet
from crdkit.apiserver.managedfields.typed.list_items import InvalidListItem
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.checkers.comparison import CONVERTIBLE_METADATA
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.versions.migration.lost_values import with_defaults
from crdkit.checkers.versions.migration.managed_fields import (
    is_empty_at,
    present_fields,
    read_entries,
    replace_entries,
    version_name,
)
from crdkit.checkers.versions.migration.merge_types import fits_merge_types, merge_types_differ
from crdkit.checkers.versions.migration.object_fields import Field, list_fields, unmanaged_values
from crdkit.checkers.versions.migration.ownership import Ownership, resolve_ownership
from crdkit.checkers.versions.migration.probes import Prober, Source
from crdkit.checkers.versions.migration.sources import Observations, OldFields

UNDETERMINED: Final = "cannot determine the field managers"
_ATTEMPTS: Final = 5


class Conversion(NamedTuple):
    """An object, its converted managedFields, and the reasons why these may not give each manager what it had."""

    obj: JsonObject
    entries: list[JsonObject]
    problems: Sequence[str]


def uses_webhook(crd: JsonObject) -> bool:
    """Return whether a CRD has a conversion webhook."""
    return bool(value_at(crd, "spec", "conversion", "strategy") == "Webhook")


class EntryConverter:
    """Converts the managedFields entries of a CRD's objects to ``version``, except those of the versions in ``kept``.

    It writes nothing, and is thread-safe. Objects with the same fields and managers share one series of dry runs.
    """

    def __init__(self, client: Client, crd: JsonObject, version: str, kept: Collection[str]) -> None:
        self._client = client
        self._crd = crd
        self._kept = kept
        self._api_version = f"{crd['spec']['group']}/{version}"
        self._versions = {f"{crd['spec']['group']}/{entry['name']}": entry for entry in crd["spec"]["versions"]}
        self._known: dict[bytes, Ownership] = {}

    @cached_property
    def _schemas(self) -> dict[str, Structural]:
        return {name: structural.build(version_schema(version) or {}) for name, version in self._versions.items()}

    @cached_property
    def _types(self) -> dict[str, Type]:
        return {name: type_converter.from_structural(schema, DEFAULT) for name, schema in self._schemas.items()}

    def lacks_defaults(self, obj: JsonObject) -> bool:
        """Return whether an object lacks defaults of its version, as one that is stored in another version can."""
        if self._crd["spec"].get("preserveUnknownFields"):  # Such a CRD has no defaults.
            return False
        return with_defaults(obj, self._schemas[self._api_version]) != obj

    def names_removed_version(self, obj: JsonObject) -> bool:
        """Return whether an object's managedFields name a version that the CRD lacks, so that it cannot be applied."""
        return any(entry.api_version not in self._versions for entry in read_entries(obj).values())

    def convert(self, path: str, obj: JsonObject) -> Conversion:
        """Convert the managedFields of ``obj``, which was read from the URL path ``path``. Raises `ApiError`.

        The result has the latest state of the object, if that had to be read again.
        """
        if not self._old_entries(obj) or self._crd["spec"].get("preserveUnknownFields"):
            return _conversion(obj, self._same_paths(obj))
        try:
            if self.names_removed_version(obj):
                return _conversion(obj, self._same_paths(obj, *self._describe_removed_versions(obj)))
            if not uses_webhook(self._crd) and not any(map(self._changes_merge_type, self._old_entries(obj).values())):
                return _conversion(obj, self._same_paths(obj))
            return self._convert_by_dry_runs(path, obj)
        except InvalidListItem as error:
            return _conversion(obj, self._same_paths(obj, f"{UNDETERMINED}: {error}"))

    def _old_entries(self, obj: JsonObject) -> ManagedFields:
        entries = read_entries(obj).items()
        return {manager: entry for manager, entry in entries if version_name(entry.api_version) not in self._kept}

    def _same_paths(self, obj: JsonObject, *problems: str) -> Ownership:
        """Give each manager the fields that the object has at the paths in its entry."""
        fields = {manager: present_fields(entry.fields, obj) for manager, entry in self._old_entries(obj).items()}
        return Ownership(fields, problems)

    def _describe_removed_versions(self, obj: JsonObject) -> list[str]:
        removed = sorted({entry.api_version for entry in read_entries(obj).values()} - self._versions.keys())
        return [
            f"cannot determine where the fields of field manager {manager} have moved;"
            f" add {' and '.join(map(version_name, removed))} to the CRD again, with served: false,"
            " and any conversion webhook that it had"
            for manager, entry in self._old_entries(obj).items()
            if not self._keeps_paths(entry, obj)
        ]

    def _changes_merge_type(self, entry: VersionedSet) -> bool:
        return merge_types_differ(entry.fields, self._types[entry.api_version], self._types[self._api_version])

    def _keeps_paths(self, entry: VersionedSet, obj: JsonObject) -> bool:
        """Return whether an entry appears to mean the same in the new version, without asking the server."""
        present = present_fields(entry.fields, obj)
        if uses_webhook(self._crd) and present != entry.fields:
            return False
        if entry.api_version in self._versions:
            return not self._changes_merge_type(entry)
        owned = sets.union_all([other.fields for other in read_entries(obj).values()])
        fields = self._fields(obj)
        if present != entry.fields and unmanaged_values(fields, owned):
            return False  # A webhook that was removed together with the version may have moved them.
        return fits_merge_types(_convertible(present), fields, owned)

    def _convert_by_dry_runs(self, path: str, obj: JsonObject) -> Conversion:
        for _ in range(_ATTEMPTS):
            empty = self._read_empty_fields(path, obj)
            signature = self._signature(obj, empty)
            uid = obj["metadata"]["uid"]
            if signature in self._known:
                return _conversion(obj, self._known[signature])
            try:
                ownership = self._probe(path, obj, empty)
            except ApiError as error:
                ownership = self._same_paths(obj, f"{UNDETERMINED}: {error}")
            obj = self._client.call("GET", path)
            if self._signature(obj, empty) == signature and obj["metadata"]["uid"] == uid:
                if not ownership.undetermined:  # That may be due to this object's values.
                    self._known[signature] = ownership
                return _conversion(obj, ownership)
        return _conversion(obj, self._same_paths(obj, f"{UNDETERMINED}: other clients keep changing the object"))

    def _read_empty_fields(self, path: str, obj: JsonObject) -> list[Source]:
        """Return the fields of old entries that are empty or absent in their own version, if that can be read."""
        entries = self._old_entries(obj).values()
        empty = []
        for api_version in sorted({entry.api_version for entry in entries}):
            if not self._versions[api_version]["served"]:
                continue
            try:
                old = self._client.call("GET", path.replace(self._api_version, api_version, 1))
            except ApiError:
                continue  # These fields then count as having values, as those of an unserved version do.
            owned = sets.union_all([entry.fields for entry in entries if entry.api_version == api_version])
            empty += [Source(api_version, field) for field in sets.paths(owned) if is_empty_at(old, field)]
        return empty

    def _fields(self, obj: JsonObject) -> list[Field]:
        return list_fields(obj, self._types[self._api_version], self._schemas[self._api_version])

    def _signature(self, obj: JsonObject, empty: Sequence[Source]) -> bytes:
        """Return a hash of an object's fields and managers, its enum values, and which values are empty or false."""
        fields = [
            [str(field.location), *field.path, field.value if field.schema.enum else bool(field.value)]
            for field in self._fields(obj)
        ]
        entries = [
            [*manager, entry.api_version, _convertible(entry.fields)]
            for manager, entry in sorted(read_entries(obj).items())
        ]
        empty_paths = [[source.api_version, *source.path] for source in empty]
        return hashlib.sha256(json.encode([fields, entries, empty_paths])).digest()

    def _probe(self, path: str, obj: JsonObject, empty: Sequence[Source]) -> Ownership:
        old = {
            manager: entry.with_fields(_convertible(entry.fields)) for manager, entry in self._old_entries(obj).items()
        }
        fields = {field.path: field for field in self._fields(obj)}
        has_status = value_at(self._versions[self._api_version], "subresources", "status") is not None
        probers: dict[str, Prober] = {}

        def prober(field: Field) -> Prober:
            endpoint = f"{path}/status" if has_status and field.path[0] == "f:status" else path
            if endpoint not in probers:
                probers[endpoint] = Prober(self._client, endpoint, obj, old)
            return probers[endpoint]

        effects = {
            field.path: prober(field).effects(field)
            for field in fields.values()
            if not (field.is_container and field.value)
        }
        taken = [entry.fields for entry in read_entries(obj).values() if entry.api_version == self._api_version]
        types = {entry.api_version: self._types[entry.api_version] for entry in old.values()}
        observed = Observations(fields, effects, sets.union_all([EMPTY, *taken]))
        return resolve_ownership(observed, OldFields(old, types, empty))


def _conversion(obj: JsonObject, ownership: Ownership) -> Conversion:
    entries = read_entries(obj)
    fields = {
        manager: sets.union(owned, _fixed_metadata(entries[manager].fields))
        for manager, owned in ownership.fields.items()
    }
    return Conversion(obj, replace_entries(obj, fields), [*ownership.undetermined, *ownership.losses])


def _fixed_metadata(fields: FieldSet) -> FieldSet:
    """Return the fields of a FieldsV1 set that are the same in all versions, such as finalizers."""
    convertible = sets.from_paths(*(("f:metadata", f"f:{name}") for name in CONVERTIBLE_METADATA))
    metadata = {"f:metadata": fields["f:metadata"]} if "f:metadata" in fields else EMPTY
    return sets.difference(metadata, convertible, recursive=True)


def _convertible(fields: FieldSet) -> FieldSet:
    return sets.difference(fields, _fixed_metadata(fields))
