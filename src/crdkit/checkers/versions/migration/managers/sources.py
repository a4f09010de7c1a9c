"""Finds the *sources* of each field of an object: the owned fields of old API versions that it is converted from.

For example, if a webhook renames ``spec.size`` to ``spec.replicas``, the source of ``spec.replicas`` is ``spec.size``.
The dry runs of `Prober` show which old fields change with a new field. These observations include side effects, such as
a copy of the whole object in an annotation, which this module removes.

A field is *granular* if its parts can have different managers. An *item* is a list item or a map entry, and a
*container* is a granular field that is no item, such as ``spec``.
"""

from collections import defaultdict
from collections.abc import Collection, Mapping

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.managedfields.entries import APPLY, ManagedFields, ManagerId, VersionedSet
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import FieldSet, Path
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.checkers.versions.migration.object_fields import Field, contains, declared_type, enclosing_item
from crdkit.checkers.versions.migration.probes import Effects, SourceField

type SourcesByPath = dict[Path, set[SourceField]]


@record
class Observations:
    """The ``fields`` of an object in the new version, and what the dry runs showed about them."""

    fields: Mapping[Path, Field]
    effects: Mapping[Path, Effects | None]
    """The result of `Prober.effects` for each field, apart from containers that have content."""
    owned: FieldSet
    """The fields that already have a manager in the new version."""


class OldFields:
    """The fields in the managedFields ``entries`` of old versions.

    ``types`` has the schema of each old version, and ``empty`` the fields that were read and found empty or absent.
    """

    def __init__(self, entries: ManagedFields, types: Mapping[str, Type], empty: Collection[SourceField]) -> None:
        self.entries = entries
        self.types = types
        self.empty = set(empty)
        """The fields that are known to have no value to lose."""
        self.managers: dict[SourceField, list[ManagerId]] = {}
        """The managers of each field, apart from containers."""
        self.containers: dict[ManagerId, list[Path]] = defaultdict(list)
        """The properties of each manager that only hold other fields, as ``spec`` does."""
        for manager, entry in entries.items():
            self._add_entry(manager, entry)

    def _add_entry(self, manager: ManagerId, entry: VersionedSet) -> None:
        """Sort the fields of an entry into `containers` and `managers`.

        A container that a manager has applied without content, such as ``tls: {}``, counts as a field with an empty
        value.
        """
        paths = list(sets.paths(entry.fields))
        parents = {path[:length] for path in paths for length in range(len(path))}
        for path in paths:
            source = SourceField(entry.api_version, path)
            type_ = declared_type(self.types[entry.api_version], path)
            is_granular = type_ is not None and (path in parents or _is_granular(type_))
            is_applied_empty = is_granular and manager.operation == APPLY and path not in parents
            if is_applied_empty:
                self.empty.add(source)
            if is_granular and not is_applied_empty:
                self.containers[manager].append(path)
            else:
                self.managers.setdefault(source, []).append(manager)


def _is_granular(type_: Type) -> bool:
    """Return whether a type is an object or list whose parts are owned separately."""
    collection = type_.map or type_.list
    return collection is not None and not collection.atomic and not type_.scalar


def find_sources(observed: Observations, old: OldFields) -> SourcesByPath:
    """Return the sources of each of an object's fields. Every source is a key of ``old.managers``."""
    items = [path for path in observed.effects if _is_item_with_content(observed.fields[path])]
    values = {path: effects for path, effects in observed.effects.items() if path not in items}
    sources = _sources_of_values(values, observed, old)
    # Inner items come first, so the sources of an item's content are known when the item is reached.
    for path in items:
        sources[path] = _sources_of_item(path, sources, observed, old)
    # What remains are the containers with content. A manager may have applied one of them while it was empty.
    for path in observed.fields.keys() - sources.keys():
        sources[path] = {source for source in old.empty & old.managers.keys() if source.path == path}
    return sources


def _is_item_with_content(field: Field) -> bool:
    return field.is_item and field.is_granular and bool(field.value)


def _sources_of_values(values: Mapping[Path, Effects | None], observed: Observations, old: OldFields) -> SourcesByPath:
    """Return the sources of the fields in ``values``: the old fields that they affect, without the side effects."""
    changed = set().union(*(effects.changed for effects in observed.effects.values() if effects is not None))
    sources: SourcesByPath = {}
    for path, effects in values.items():
        found = set() if effects is None else old.managers.keys() & effects.affected
        if effects is not None and not effects.changed and _is_set_by_clients(observed.fields[path], observed, old):
            # Changing this field changed no old field, but removing it removed some, as with a flag that enables a
            # section. The old fields that change with another new field get their values from there, and are no sources
            # of the flag.
            found -= changed
        # Many webhooks keep a copy of the whole object in an annotation, which changes with every field. Metadata is
        # therefore a source only if there is no other.
        outside_metadata = {source for source in found if source.path[0] != "f:metadata"}
        sources[path] = outside_metadata or found

    # A change to one field can affect the conversion of other fields, as the type of a union does. For example,
    # changing the new "type" also removes the old "git.url", but the old "git.url" is already the only source of the
    # new "url". Such a sole source is dropped from every field that has others.
    sole_sources = set().union(*(found for found in sources.values() if len(found) == 1))
    sources = {path: (found - sole_sources) or found for path, found in sources.items()}

    # Assume that a field which no dry run could change has kept its path.
    unassigned = old.managers.keys() - set().union(*sources.values())
    for path, effects in values.items():
        if effects is None:
            sources[path] = {source for source in unassigned if source.path == path}
    return sources


def _is_set_by_clients(field: Field, observed: Observations, old: OldFields) -> bool:
    """Return whether a field is a scalar that clients set directly, as opposed to a scalar that a conversion derives.

    That is assumed if an old version declares the same path, or if the field already has a manager in the new version.
    """
    if not field.is_replaceable or isinstance(field.value, dict | list):
        return False
    is_in_old_version = any(declared_type(type_, field.path) for type_ in old.types.values())
    return is_in_old_version or sets.has(observed.owned, field.path)


def _sources_of_item(path: Path, known: SourcesByPath, observed: Observations, old: OldFields) -> set[SourceField]:
    """Return the old fields on which the existence of a list item or map entry depends.

    These are normally the old fields that disappear with the item, apart from the sources of its content, which are in
    ``known``. The manager of one field in an item thus does not become a manager of the item.
    """
    content = {inner: sources for inner, sources in known.items() if contains(path, inner)}
    effects = observed.effects[path]
    # No dry run could remove the item. Assume that its source is the old item around the sources of its fields, or else
    # the old item at the same path.
    if effects is None:
        own_fields = [sources for inner, sources in content.items() if enclosing_item(inner[:-1]) == path]
        around = {SourceField(source.api_version, enclosing_item(source.path)) for source in set().union(*own_fields)}
        same_path = {SourceField(api_version, path) for api_version in old.types}
        return old.managers.keys() & (around or same_path)
    affected = old.managers.keys() & effects.affected
    apart_from_content = affected.difference(*content.values())
    if apart_from_content or sets.has(observed.owned, path):
        return apart_from_content
    # The old version has no such item, as when its list is atomic. The item then exists because its content does, so
    # its sources are the affected old fields that lie in fewer lists than the item does. For the item ports[name=http],
    # that is the old atomic list "ports".
    return {source for source in affected if _item_depth(source.path) < _item_depth(path)}


def _item_depth(path: Path) -> int:
    """Return the number of list items that a path leads through or to."""
    return sum(not element.startswith("f:") for element in path)
