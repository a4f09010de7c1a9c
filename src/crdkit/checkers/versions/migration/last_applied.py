"""Converts the manifest that client-side ``kubectl apply`` keeps in an annotation.

kubectl deletes the fields that this manifest has and the next one lacks, so the manifest needs the new version's paths.
No request converts a part of an object. The new manifest is therefore cut out of the live object: it has each field
that is converted from a field of the old manifest. kubectl replaces a custom resource's lists whole, so a path ends at
the first list.
"""

from collections.abc import Iterable
from itertools import islice, takewhile
from typing import Final

from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apiserver.managedfields.fieldpath.sets import Path
from crdkit.apiserver.managedfields.last_applied import ANNOTATION
from crdkit.apiserver.managedfields.typed.list_items import InvalidListItem
from crdkit.checkers.comparison import is_empty_or_zero
from crdkit.checkers.dependents.places import annotation_content
from crdkit.checkers.samples.scalars import other_values
from crdkit.checkers.versions.migration import crds
from crdkit.checkers.versions.migration.managed_fields import version_name
from crdkit.checkers.versions.migration.managers.entry_conversion import Conversion, EntryConverter
from crdkit.checkers.versions.migration.object_fields import Field
from crdkit.checkers.versions.migration.objects import CustomResources
from crdkit.checkers.versions.migration.probes import affected_fields

_MAX_VALUES: Final = 5
"""The number of other values to try for a field, until the server accepts one."""

type _Sources = dict[FieldPath, set[FieldPath]]
"""The fields of the old version that each field of the new version is converted from."""


class ManifestConverter:
    """Converts the last-applied annotations of one CRD's objects. It writes nothing, and is thread-safe."""

    def __init__(self, resources: CustomResources, converter: EntryConverter) -> None:
        self._resources = resources
        self._converter = converter
        self._known: dict[tuple[str, FieldPath, frozenset[FieldPath]], set[FieldPath]] = {}

    def convert(self, url: str, conversion: Conversion) -> str | None:
        """Return the annotation for the new version, or None if one of its fields cannot be found there."""
        try:
            return self._convert(url, conversion)
        except InvalidListItem:  # Its lists do not fit the schema, so their fields have no paths.
            return None

    def _convert(self, url: str, conversion: Conversion) -> str | None:
        obj, crd = conversion.obj, self._resources.crd
        applied = annotation_content(obj, ANNOTATION)
        has_version = version_name(applied["apiVersion"]) in self._resources.schemas
        if has_version and not crds.uses_webhook(crd):
            return _text(applied | {"apiVersion": obj["apiVersion"]})
        fields = {_keys(field.path): field for field in self._converter.fields(obj) if field.path[0] != "f:metadata"}
        fields = {path: fields[path] for path in _innermost(fields) if path[0] in applied}
        sources = _known_sources(conversion, applied["apiVersion"])
        for path in fields.keys() - sources.keys():
            if paths.get(applied, path) is not ABSENT:
                sources[path] = {path}
        missing = _without_counterpart(applied, sources)
        # A field that has been written through another version has no old entry that shows its source.
        unknown = [path for path in fields if path not in sources] if missing else []
        found = {path: self._ask(url, obj, fields[path], applied, missing) if has_version else None for path in unknown}
        sources |= {path: old for path, old in found.items() if old}
        is_lost = any(not is_empty_or_zero(paths.get(applied, path)) for path in _without_counterpart(applied, sources))
        if is_lost and None in found.values():
            return None
        return _text(_cut_out(obj, applied, sources))

    def _ask(
        self, url: str, obj: JsonObject, field: Field, applied: JsonObject, candidates: frozenset[FieldPath]
    ) -> set[FieldPath] | None:
        """Return the ``candidates`` of a manifest that change with a field, or None if no dry run shows them."""
        api_version = applied["apiVersion"]
        key = api_version, field.location, candidates
        if key in self._known:
            return self._known[key]
        watched = [old.path for old in self._converter.fields(applied) if _overlaps(_keys(old.path), candidates)]
        # The manifest may have other items than the object, so a list is removed first.
        removal = [None] if isinstance(field.value, list) else []
        for value in (*removal, *islice(other_values(field.value, field.schema), _MAX_VALUES)):
            changed = paths.replace(obj, field.location, value)
            affected = affected_fields(self._resources.client, url, changed, field.location, api_version, watched)
            if affected is not None:
                return self._known.setdefault(key, set(map(_keys, affected)))
        return None


def _overlaps(path: FieldPath, others: Iterable[FieldPath]) -> bool:
    return any(other.is_within(path) for other in others)


def _keys(path: Path) -> FieldPath:
    """Return a path of managedFields up to its first list item."""
    return FieldPath(element[2:] for element in takewhile(lambda element: element.startswith("f:"), path))


def _innermost(fields: Iterable[FieldPath]) -> list[FieldPath]:
    """Return those paths that contain none of the others."""
    ordered = list(fields)
    parents = {path[:length] for path in ordered for length in range(len(path))}
    return [path for path in ordered if path not in parents]


def _known_sources(conversion: Conversion, api_version: str) -> _Sources:
    """Return the sources that the conversion of the managedFields has found in one old version."""
    sources: _Sources = {}
    for path, found in conversion.sources.items():
        if old := {_keys(source.path) for source in found if source.api_version == api_version}:
            sources.setdefault(_keys(path), set()).update(old)
    return {path: sources[path] for path in _innermost(sources) if path[-1] != ANNOTATION}


def _leaves(value: Json, path: FieldPath) -> Iterable[FieldPath]:
    if isinstance(value, dict) and value:
        return [leaf for name, child in value.items() for leaf in _leaves(child, path / name)]
    return [path]


def _without_counterpart(applied: JsonObject, sources: _Sources) -> frozenset[FieldPath]:
    """Return the fields of a manifest that are no source, and are inside none."""
    used = set[FieldPath]().union(*sources.values())
    content = {name: value for name, value in applied.items() if name not in RESOURCE_FIELDS}
    leaves = _leaves(content, ROOT) if content else ()
    return frozenset(path for path in leaves if used.isdisjoint(path[: length + 1] for length in range(len(path))))


def _cut_out(obj: JsonObject, applied: JsonObject, sources: _Sources) -> JsonObject:
    """Return the fields of ``obj`` that have a source in a manifest. One that has not moved keeps its applied value."""
    manifest = {name: applied[name] for name in RESOURCE_FIELDS if name in applied} | {"apiVersion": obj["apiVersion"]}
    for path, old in sources.items():
        if any(paths.get(applied, source) is not ABSENT for source in old):
            value, own = paths.get(obj, path), paths.get(applied, path)
            is_unmoved = old == {path} and type(own) is type(value) and not isinstance(value, list)
            manifest = paths.replace(manifest, path, own if is_unmoved else value)
    return manifest


def _text(manifest: JsonObject) -> str:
    return fmt.to_json(manifest) + "\n"
