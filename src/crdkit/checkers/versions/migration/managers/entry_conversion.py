"""Converts the managedFields of a cluster's objects to one API version, so that each field manager keeps its fields.

An *old entry* is an item of ``metadata.managedFields`` that names a version which the migration retires. Its paths are
those of that version, so changing only its ``apiVersion`` is right only if no field has moved. `EntryConverter.convert`
decides whether the paths can stay, or whether dry runs (`probes`) must find out where each field has gone.
"""

import hashlib
from collections.abc import Collection, Mapping, Sequence
from functools import cache, cached_property, partial
from http import HTTPStatus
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
from crdkit.apiserver.managedfields.fieldpath.sets import EMPTY, FieldSet, Path
from crdkit.apiserver.managedfields.typed.list_items import InvalidListItem
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH
from crdkit.checkers.comparison import CONVERTIBLE_METADATA
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.versions.migration.crds import uses_webhook
from crdkit.checkers.versions.migration.lost_values import with_defaults
from crdkit.checkers.versions.migration.managed_fields import (
    ATTEMPTS,
    empty_fields,
    present_fields,
    read_entries,
    replace_entries,
    version_name,
)
from crdkit.checkers.versions.migration.managers.merge_types import fits_merge_types, merge_types_differ
from crdkit.checkers.versions.migration.managers.ownership import Ownership, resolve_ownership
from crdkit.checkers.versions.migration.managers.sources import Observations, OldFields, SourcesByPath
from crdkit.checkers.versions.migration.object_fields import Field, list_fields, unmanaged_values
from crdkit.checkers.versions.migration.probes import (
    FIELD_MANAGER,
    REJECTED_CONTENT,
    Prober,
    SourceField,
    apply_configuration,
)

UNDETERMINED: Final = "cannot determine the field managers"
"""The beginning of each message about an object whose new field managers could not be worked out."""


class Conversion(NamedTuple):
    """An object, its converted managedFields, and the reasons why a field manager may not keep all its fields."""

    obj: JsonObject
    entries: list[JsonObject]
    problems: Sequence[str]
    sources: SourcesByPath
    """The sources that dry runs have found for the object's fields."""


class EntryConverter:
    """Converts the managedFields of a CRD's objects to ``version``, except the entries of the versions in ``kept``.

    It writes nothing, and is thread-safe. Objects with the same fields and managers share one series of dry runs.
    """

    def __init__(self, client: Client, crd: JsonObject, version: str, kept: Collection[str]) -> None:
        self._client = client
        self._crd = crd
        self._kept = kept
        self._api_version = f"{crd['spec']['group']}/{version}"
        self._versions = {f"{crd['spec']['group']}/{entry['name']}": entry for entry in crd["spec"]["versions"]}
        self._known: dict[bytes, Ownership] = {}
        """The results of earlier dry runs, by the `_signature` of their object."""
        self._converted_defaults: set[frozenset[str]] = set()

    @cached_property
    def _schemas(self) -> dict[str, Structural]:
        return {name: structural.build(version_schema(version) or {}) for name, version in self._versions.items()}

    @cached_property
    def _types(self) -> dict[str, Type]:
        return {name: type_converter.from_structural(schema, DEFAULT) for name, schema in self._schemas.items()}

    def needs_apply(self, obj: JsonObject) -> bool:
        """Return whether an empty server-side apply must store an object before it is patched.

        That is needed if the object lacks defaults of the new version. A patch would become the field manager of the
        defaults that it adds, and of the atomic values that contain them, whereas an empty apply owns nothing. An apply
        is not used if the object has no managedFields, or if they name a version that the CRD no longer has.
        """
        if self._crd["spec"].get("preserveUnknownFields"):  # Such a CRD has no defaults.
            return False
        lacks_defaults = with_defaults(obj, self._schemas[self._api_version]) != obj
        return lacks_defaults and bool(read_entries(obj)) and not self._names_removed_version(obj)

    def defaulted_fields(self, obj: JsonObject) -> list[Path]:
        """Return the fields that the defaults of the new version would add to an object, or change."""
        try:
            values = {field.path: field.value for field in self.fields(obj)}
            fields = self.fields(with_defaults(obj, self._schemas[self._api_version]))
        except InvalidListItem:  # The conversion of its entries reports that.
            return []
        return [field.path for field in fields if not field.is_granular and values.get(field.path) != field.value]

    def try_with_defaults(self, path: str, obj: JsonObject) -> None:
        """Apply an object with its new defaults in a dry run. Raises `ApiError` if the webhook cannot convert that.

        The migration stores those defaults before it converts the managedFields, so it would find out too late. The
        dry run is made once for each set of defaults.
        """
        if not (uses_webhook(self._crd) and self.needs_apply(obj)):
            return
        defaults = frozenset(name for field in self.defaulted_fields(obj) for name in field if name.startswith("f:"))
        if defaults in self._converted_defaults:
            return
        content: JsonObject = with_defaults(obj, self._schemas[self._api_version]) | {"metadata": {}}
        url = f"{path}?dryRun=All&force=true&fieldManager={FIELD_MANAGER}"
        try:
            self._client.call("PATCH", url, apply_configuration(obj, content), content_type=APPLY_PATCH)
        except ApiError as error:
            # Validation comes after the conversion, and a conflict means that the object has been deleted.
            if error.code not in (*REJECTED_CONTENT, HTTPStatus.CONFLICT):
                raise
        else:
            self._converted_defaults.add(defaults)

    def _names_removed_version(self, obj: JsonObject) -> bool:
        """Return whether an object's managedFields name a version that the CRD lacks, so that it cannot be applied.

        The server rejects every server-side apply to such an object, which rules out the dry runs of `probes`.
        """
        return any(entry.api_version not in self._versions for entry in read_entries(obj).values())

    def convert(self, path: str, obj: JsonObject, listed: Mapping[str, JsonObject]) -> Conversion:
        """Convert the managedFields of ``obj``, which was read from the URL path ``path``. Raises `ApiError`.

        Dry runs are needed if the CRD has a webhook, or if a list or a map is merged differently in the new version.
        They are impossible if an entry names a version that the CRD no longer has. The paths then stay as they are,
        with a problem for each manager whose fields may have moved.

        ``listed`` has the object in other versions, as far as it has been read. The result has the latest state of the
        object, if the object had to be read again.
        """
        if not self._old_entries(obj) or self._crd["spec"].get("preserveUnknownFields"):
            return _conversion(obj, self._same_paths(obj))
        try:
            if self._names_removed_version(obj):
                return _conversion(obj, self._same_paths(obj, *self._describe_removed_versions(obj)))
            if not uses_webhook(self._crd) and not any(map(self._changes_merge_type, self._old_entries(obj).values())):
                return _conversion(obj, self._same_paths(obj))
            return self._convert_by_dry_runs(path, obj, listed)
        except InvalidListItem as error:
            return _conversion(obj, self._same_paths(obj, f"{UNDETERMINED}: {error}"))

    def _old_entries(self, obj: JsonObject) -> ManagedFields:
        entries = read_entries(obj).items()
        return {manager: entry for manager, entry in entries if version_name(entry.api_version) not in self._kept}

    def _same_paths(self, obj: JsonObject, *problems: str) -> Ownership:
        """Give each manager of an old entry the same paths in the new version, as far as the object has them."""
        fields = {manager: present_fields(entry.fields, obj) for manager, entry in self._old_entries(obj).items()}
        return Ownership(fields, problems)

    def _describe_removed_versions(self, obj: JsonObject) -> list[str]:
        """Return a message for each old entry whose fields may have moved, if a removed version prevents dry runs."""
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
        """Return whether an entry appears to mean the same in the new version, without asking the server.

        It does not in two cases: the object lacks some of the entry's fields and a webhook may have moved them, or a
        list or a map is merged differently.

        If the entry's version was removed, its schema is unknown, and its webhook may be gone too. Both cases are then
        guessed from the values that no manager owns. A client's write gives each value a manager, so a value without
        one has probably been moved. For example, the entry has ``spec.size``, but the object has only an unowned
        ``spec.replicas``. Or the entry has ``spec.ports`` as a whole and the items are unowned, so the list was atomic.
        """
        present = present_fields(entry.fields, obj)
        if uses_webhook(self._crd) and present != entry.fields:
            return False
        if entry.api_version in self._versions:
            return not self._changes_merge_type(entry)
        owned = sets.union_all([other.fields for other in read_entries(obj).values()])
        fields = self.fields(obj)
        if present != entry.fields and unmanaged_values(fields, owned):
            # The missing fields may have become the unowned values, by a webhook that was removed with the version.
            return False
        return fits_merge_types(_convertible(present), fields, owned)

    def _convert_by_dry_runs(self, path: str, obj: JsonObject, listed: Mapping[str, JsonObject]) -> Conversion:
        """Convert the managedFields with dry runs, or with the result for an earlier object of the same `_signature`.

        The dry runs act on the live object. If another client changes its signature meanwhile, they are started again.
        """
        for attempt in range(ATTEMPTS):
            empty = self._read_empty_fields(path, obj, {} if attempt else listed)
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
                # Failed dry runs may be due to this object's values, so they are not remembered for other objects.
                if not ownership.undetermined:
                    self._known[signature] = ownership
                return _conversion(obj, ownership)
        return _conversion(obj, self._same_paths(obj, f"{UNDETERMINED}: other clients keep changing the object"))

    def _read_empty_fields(self, path: str, obj: JsonObject, listed: Mapping[str, JsonObject]) -> list[SourceField]:
        """Return the fields of old entries that are empty, zero or absent in their own version, if that can be read.

        A Go webhook omits such values, so it is no loss if these fields have no counterpart in the new version.
        """
        entries = self._old_entries(obj).values()
        empty = []
        for api_version in sorted({entry.api_version for entry in entries}):
            if not self._versions[api_version]["served"]:
                continue
            url = path.replace(self._api_version, api_version, 1)
            try:
                old = listed.get(version_name(api_version)) or self._client.call("GET", url)
            except ApiError:
                # The fields of this version then count as having values, like the fields of a version that is not
                # served.
                continue
            owned = sets.union_all([entry.fields for entry in entries if entry.api_version == api_version])
            empty += [SourceField(api_version, field) for field in empty_fields(owned, old)]
        return empty

    def fields(self, obj: JsonObject) -> list[Field]:
        """Return the fields of an object in any version of the CRD. Raises `InvalidListItem`."""
        return list_fields(obj, self._types[obj["apiVersion"]], self._schemas[obj["apiVersion"]])

    def _signature(self, obj: JsonObject, empty: Sequence[SourceField]) -> bytes:
        """Return a hash that is equal for objects whose managedFields are assumed to convert in the same way.

        It covers the object's fields and their managers, and what a conversion typically branches on: the values of
        enums, and whether each other value is empty or false. For example, two objects that differ only in an image are
        alike.
        """
        fields = [
            [*field.location, *field.path, field.value if field.schema.enum else bool(field.value)]
            for field in self.fields(obj)
        ]
        entries = [
            [*manager, entry.api_version, _convertible(entry.fields)]
            for manager, entry in sorted(read_entries(obj).items())
        ]
        empty_paths = [[source.api_version, *source.path] for source in empty]
        return hashlib.sha256(json.encode([fields, entries, empty_paths])).digest()

    def _probe(self, path: str, obj: JsonObject, empty: Sequence[SourceField]) -> Ownership:
        """Change each field of an object in dry runs, and derive from the effects what each old manager owns.

        A field of the status is changed through the status subresource, if there is one. Containers that have content,
        such as ``spec``, are not changed themselves.
        """
        old = {
            manager: entry.with_fields(_convertible(entry.fields)) for manager, entry in self._old_entries(obj).items()
        }
        fields = {field.path: field for field in self.fields(obj)}
        has_status = value_at(self._versions[self._api_version], "subresources", "status") is not None
        prober_for = cache(partial(Prober, self._client, path, obj=obj, old=old))
        effects = {}
        for field in fields.values():
            if not (field.is_container and field.value):
                subresource = "status" if has_status and field.path[0] == "f:status" else ""
                effects[field.path] = prober_for(subresource).effects(field)
        taken = [entry.fields for entry in read_entries(obj).values() if entry.api_version == self._api_version]
        types = {entry.api_version: self._types[entry.api_version] for entry in old.values()}
        observed = Observations(fields, effects, sets.union_all([EMPTY, *taken]))
        return resolve_ownership(observed, OldFields(old, types, empty))


def _conversion(obj: JsonObject, ownership: Ownership) -> Conversion:
    """Return the managedFields for an ``ownership``. Each manager also keeps its `_fixed_metadata`."""
    entries = read_entries(obj)
    fields = {
        manager: sets.union(owned, _fixed_metadata(entries[manager].fields))
        for manager, owned in ownership.fields.items()
    }
    problems = [*ownership.undetermined, *ownership.losses]
    return Conversion(obj, replace_entries(obj, fields), problems, ownership.sources or {})


def _fixed_metadata(fields: FieldSet) -> FieldSet:
    """Return the part of a FieldsV1 set that no conversion can change: the metadata, except labels and annotations."""
    convertible = sets.from_paths(*(("f:metadata", f"f:{name}") for name in CONVERTIBLE_METADATA))
    metadata = {"f:metadata": fields["f:metadata"]} if "f:metadata" in fields else EMPTY
    return sets.difference(metadata, convertible, recursive=True)


def _convertible(fields: FieldSet) -> FieldSet:
    """Return the part of a FieldsV1 set that a conversion can change, which is all but its `_fixed_metadata`."""
    return sets.difference(fields, _fixed_metadata(fields))
