"""Decides which fields of the new API version each field manager owns, from the fields that they came from."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.managedfields.entries import APPLY, ManagedFields, ManagerId
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import FieldSet, Path
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.checkers.versions.migration.object_fields import Field, declared_type, enclosing_item, is_item_or_key
from crdkit.checkers.versions.migration.probes import Source, Sources


@record
class Ownership:
    """The fields of the new version for each manager of an old version, and the reasons why they may be incomplete."""

    fields: Mapping[ManagerId, FieldSet]
    undetermined: Sequence[str] = ()
    """Messages about fields whose manager could not be found."""
    merged: Sequence[str] = ()
    """Messages about fields that combine those of several managers, who would have to share them."""


class OwnershipResolver:
    """Assigns the ``fields`` of one object to the managers in ``old``, whose entries name other API versions.

    ``observed`` has the result of `Prober.sources` for each field that is not a container with content. ``types`` has
    the schema of each old version. ``taken`` has the fields that entries of the new version own.
    """

    def __init__(
        self,
        fields: Sequence[Field],
        observed: Mapping[Path, Sources | None],
        old: ManagedFields,
        types: Mapping[str, Type],
        taken: FieldSet,
    ) -> None:
        self._fields = {field.path: field for field in fields}
        self._observed = observed
        self._old = old
        self._types = types
        self._taken = taken
        self._managers: dict[Source, list[ManagerId]] = defaultdict(list)
        """The managers of each old field, apart from containers."""
        self._containers: dict[ManagerId, list[Path]] = defaultdict(list)
        for manager, entry in old.items():
            for path in sets.paths(entry.fields):
                if self._is_container(manager, path):
                    self._containers[manager].append(path)
                else:
                    self._managers[Source(entry.api_version, path)].append(manager)
        self._sources: dict[Path, set[Source]] = {}
        self._find_sources_of_values()
        self._find_sources_of_items()

    def resolve(self, omitted: Iterable[Source]) -> Ownership:
        """Return what each manager owns in the new version.

        ``omitted`` has the old fields whose counterparts the object does not set. It is read only as far as necessary.
        """
        fields = {manager: sets.from_paths(*self._owned_paths(manager)) for manager in self._old}
        owned = sets.union_all([self._taken, *fields.values()])
        unowned = [self._fields[path] for path in self._observed if not sets.has(owned, path)]
        return Ownership(fields, list(self._describe_undetermined(unowned, omitted)), list(self._describe_merged()))

    def _is_container(self, manager: ManagerId, path: Path) -> bool:
        """Return whether an old field only holds others. An empty object that a manager applied is a value instead."""
        entry = self._old[manager]
        type_ = declared_type(self._types[entry.api_version], path)
        atom = type_ and (type_.map or type_.list)
        if not type_ or not atom or atom.atomic or type_.scalar:
            return False
        node = entry.fields
        for element in path:
            node = node[element]
        return manager.operation != APPLY or bool(node)

    def _find_sources_of_values(self) -> None:
        """Find the old fields from which each value is converted."""
        conflicts = {source for found in self._observed.values() if found for source in found if found[source]}
        for path, observed in self._observed.items():
            if _is_item_with_content(self._fields[path]):
                continue
            sources = self._managers.keys() & (observed or ())
            if observed and not any(observed.values()) and self._is_independent(self._fields[path]):
                sources -= conflicts  # They only disappear with this field, and get their values from other ones.
            # Many webhooks keep a copy of the whole object in an annotation.
            self._sources[path] = {source for source in sources if source.path[0] != "f:metadata"} or sources
        # A change to one field can affect the conversion of others, as the type of a union does.
        explained = {source for sources in self._sources.values() if len(sources) == 1 for source in sources}
        for path, sources in self._sources.items():
            self._sources[path] = sources - explained or sources
        unexplained = self._managers.keys() - set().union(*self._sources.values())
        for path in self._sources:
            if self._observed[path] is None:
                self._sources[path] = {source for source in unexplained if source.path == path}

    def _is_independent(self, field: Field) -> bool:
        """Return whether a field is a scalar that clients set directly, as opposed to one that a conversion derives."""
        if not field.is_replaceable or isinstance(field.value, dict | list):
            return False
        is_in_old_version = any(declared_type(type_, field.path) for type_ in self._types.values())
        return is_in_old_version or sets.has(self._taken, field.path)

    def _find_sources_of_items(self) -> None:
        """Find the old fields on which the existence of each list item and map entry depends."""
        for path, observed in self._observed.items():
            if path in self._sources:
                continue
            inside = {inner: sources for inner, sources in self._sources.items() if inner[: len(path)] == path}
            if observed is None:  # The item cannot be removed, so assume that it is the one around the old fields.
                direct = [sources for inner, sources in inside.items() if enclosing_item(inner[:-1]) == path]
                around = {Source(source.api_version, enclosing_item(source.path)) for source in set().union(*direct)}
                same_path = {Source(api_version, path) for api_version in self._types}
                self._sources[path] = self._managers.keys() & (around or same_path)
                continue
            lost = self._managers.keys() & observed
            self._sources[path] = lost.difference(*inside.values())
            if not self._sources[path] and not sets.has(self._taken, path):
                # If the old version has no such item, as in an atomic list, it exists because its content does.
                self._sources[path] = {source for source in lost if _item_depth(source.path) < _item_depth(path)}

    def _owned_paths(self, manager: ManagerId) -> Iterator[Path]:
        for path in self._containers[manager]:
            if path in self._fields and self._fields[path].is_container:
                yield path
        for path, sources in self._sources.items():
            if not any(manager in self._managers[source] for source in sources):
                continue
            yield from self._with_keys(path)
            if manager.operation == APPLY:  # A configuration has to name the items around its fields.
                for length in range(1, len(path)):
                    parent = self._fields.get(path[:length])
                    if parent and parent.is_item:
                        yield from self._with_keys(parent.path)

    def _with_keys(self, path: Path) -> tuple[Path, ...]:
        field = self._fields[path]
        return (path, *field.keys) if field.is_granular else (path,)

    def _describe_undetermined(self, unowned: Sequence[Field], omitted: Iterable[Source]) -> Iterator[str]:
        """Yield a message for each manager that may have lost one of the ``unowned`` fields.

        An old field without a counterpart is harmless by itself: a conversion may drop it, or omit its empty value.
        """
        for field in unowned:
            if self._observed[field.path] is None and field.is_replaceable and field.value:
                yield f"cannot determine the field manager of {_format(field.path)}: no change to it can be converted"
        candidates = [field.path for field in unowned if self._may_have_moved(field)]
        lost = self._unexplained(candidates)
        if not lost:
            # Defaulting and Go webhooks add such values everywhere, so they need more evidence.
            candidates = [field.path for field in unowned if _is_zero_or_default(field)]
            lost = self._without_counterpart(self._unexplained(candidates), omitted)
        for source in sorted(lost):
            for manager in self._managers[source]:
                yield (
                    f"cannot determine where {_format(source.path)} of field manager {manager} has moved;"
                    f" {_format(candidates[0])} would have no manager"
                )

    def _may_have_moved(self, field: Field) -> bool:
        """Return whether a field without a manager is likely to be the counterpart of an old field."""
        if self._observed[field.path] is None:
            return True
        if not field.value or field.value == field.schema.default:
            return False
        return field.path[0] != "f:metadata"  # Admission often adds labels and annotations.

    def _unexplained(self, candidates: Sequence[Path]) -> set[Source]:
        """Return the owned old fields that may have moved to one of the ``candidates``."""
        if not candidates:
            return set()
        # The removal of an item also removes the old fields of a candidate inside it.
        assigned = [sources for path, sources in self._sources.items() if not _contains_any(path, candidates)]
        explained = set().union(*assigned)
        paths = [source.path for source in explained]
        return {
            source
            for source in self._managers.keys() - explained
            if not (is_item_or_key(source.path) and _contains_any(enclosing_item(source.path), paths))
        }

    def _without_counterpart(self, sources: set[Source], omitted: Iterable[Source]) -> set[Source]:
        """Return those of the old fields that hold a value, and that no unset field of the new version converts to."""
        remaining = {source for source in sources if self._holds_value(source)}
        if remaining:
            for source in omitted:
                remaining.discard(source)
                if not remaining:
                    break
        return remaining

    def _holds_value(self, source: Source) -> bool:
        """Return whether an old field is a declared property other than a list key or an empty object or list."""
        type_ = declared_type(self._types[source.api_version], source.path)
        if not type_ or is_item_or_key(source.path):
            return False
        atom = type_.map or type_.list
        return bool(type_.scalar or (atom and atom.atomic))

    def _describe_merged(self) -> Iterator[str]:
        """Yield a message for each field whose parts had different managers, if one of them uses server-side apply."""
        for path, sources in self._sources.items():
            if not self._fields[path].is_replaceable:
                continue
            for api_version in self._types:
                groups = {tuple(self._managers[source]) for source in sources if source.api_version == api_version}
                managers = sorted({manager for group in groups for manager in group})
                if len(groups) > 1 and any(manager.operation == APPLY for manager in managers):
                    names = " and ".join(map(str, managers))
                    yield f"{_format(path)} combines fields of the field managers {names}, who would have to share it"


def _is_item_with_content(field: Field) -> bool:
    return field.is_item and field.is_granular and bool(field.value)


def _is_zero_or_default(field: Field) -> bool:
    if field.is_granular or field.path[0] == "f:metadata":
        return False
    return not field.value or bool(field.value == field.schema.default)


def _item_depth(path: Path) -> int:
    return sum(not element.startswith("f:") for element in path)


def _contains_any(outer: Path, paths: Sequence[Path]) -> bool:
    return any(len(path) > len(outer) and path[: len(outer)] == outer for path in paths)


def _format(path: Path) -> str:
    return sets.format_path(path).removeprefix(".")
