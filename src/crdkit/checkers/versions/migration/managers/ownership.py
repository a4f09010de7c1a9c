"""Gives each field of the new API version to the managers of its sources, and reports where that loses something.

The *sources* of a field are the owned fields of old versions that it is converted from (see `sources`). A migration is
unsafe if an old field has no *counterpart*, which is a new field with it as a source. It is also unsafe if one new
field combines the old fields of different managers.

For example, the manager ``helm`` owns ``spec.size`` and ``spec.zone`` in v1, and the object has ``spec.replicas`` in
v2. A dry run that changes ``spec.replicas`` conflicts with ``spec.size``. So ``spec.size`` is the source of
``spec.replicas``, and ``helm`` gets ``spec.replicas``. No dry run affects ``spec.zone``. It has no counterpart, and is
reported, unless it is known to be empty. A new field that ends up without a manager is called *unowned*.
"""

from collections.abc import Iterator, Mapping, Sequence

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.managedfields.entries import APPLY, ManagerId
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import FieldSet, Path
from crdkit.checkers.comparison import is_empty_or_zero
from crdkit.checkers.versions.migration.managers.sources import Observations, OldFields, SourcesByPath, find_sources
from crdkit.checkers.versions.migration.object_fields import (
    Field,
    contains,
    declared_type,
    enclosing_item,
    is_item_or_key,
)
from crdkit.checkers.versions.migration.probes import SourceField


@record
class Ownership:
    """The fields of the new version for each manager of an old version, and the reasons why they may be incomplete."""

    fields: Mapping[ManagerId, FieldSet]
    undetermined: Sequence[str] = ()
    """Messages about dry runs that failed. They may succeed for an object with other values."""
    losses: Sequence[str] = ()
    """Messages about old fields that have no counterpart, and about fields of different managers that would merge."""
    sources: SourcesByPath | None = None
    """The sources of each field, if dry runs have found them."""


def resolve_ownership(observed: Observations, old: OldFields) -> Ownership:
    """Return what each manager of the ``old`` fields owns in the new version of one object."""
    sources = find_sources(observed, old)
    fields = {manager: _owned_fields(manager, sources, observed, old) for manager in old.entries}
    owned = sets.union_all([observed.owned, *fields.values()])
    unowned = [observed.fields[path] for path in observed.effects if not sets.has(owned, path)]
    undetermined = [
        f"cannot determine the field manager of {_format(field.path)}: no change to it can be converted"
        for field in unowned
        if observed.effects[field.path] is None and field.is_replaceable and field.value
    ]
    missing = [
        f"cannot find {_format(source.path)} of field manager {manager} in the new version;"
        " its value or its manager may be lost"
        for source in _without_counterpart(sources, unowned, observed, old)
        for manager in old.managers[source]
    ]
    return Ownership(fields, undetermined, [*missing, *_describe_combined_fields(sources, observed, old)], sources)


def _owned_fields(manager: ManagerId, sources: SourcesByPath, observed: Observations, old: OldFields) -> FieldSet:
    """Return the fields that a manager owns in the new version.

    These are the fields with a source that the manager owned, the keys of the list items among them, and the manager's
    containers, such as ``spec``, that still exist at the same path.
    """
    fields = observed.fields
    paths = {path for path, found in sources.items() if any(manager in old.managers[source] for source in found)}
    # An applied configuration has to name the list items around its fields, so its manager owns those items too.
    if manager.operation == APPLY:
        parents = {path[:length] for path in paths for length in range(1, len(path))}
        paths |= {parent for parent in parents & fields.keys() if fields[parent].is_item}
    keys = [key for path in paths if fields[path].is_granular for key in fields[path].keys]
    containers = [path for path in old.containers[manager] if path in fields and fields[path].is_container]
    return sets.from_paths(*sorted([*paths, *keys, *containers]))


def _without_counterpart(
    sources: SourcesByPath, unowned: Sequence[Field], observed: Observations, old: OldFields
) -> list[SourceField]:
    """Return the outermost old fields that are the source of no new field.

    The conversion drops such a field, moves it in one direction only, or omits its zero value. Dry runs cannot
    distinguish these cases, because the server has converted the object before they start. An old field that is known
    to be empty is left out, unless it may have become one of the ``unowned`` new fields, which have no manager.
    """
    unobserved = [field.path for field in unowned if observed.effects[field.path] is None]
    found: set[SourceField] = set()
    for path, path_sources in sources.items():
        # Removing an item affects all old fields inside it. Those that no field of the item explains are taken for
        # sources of the item itself. That is wrong if the dry runs for one of its fields have failed. For example,
        # every change to ports[0].number is rejected, so the old ports[0].port looks like a source of the item. Its
        # manager would then not own the number. Such an item's sources therefore do not count as found.
        if not any(contains(path, inner) for inner in unobserved):
            found |= path_sources
    missing = {source for source in old.managers.keys() - found if not _is_implied(source, found)}
    for source in missing & old.empty:
        if not any(_may_have_moved(source, field, old) for field in unowned):
            missing.remove(source)
    return [source for source in sorted(missing) if not any(contains(other.path, source.path) for other in missing)]


def _is_implied(source: SourceField, found: set[SourceField]) -> bool:
    """Return whether an old field needs no counterpart of its own, because a ``found`` source stands for it.

    That is so if the field contains a found source, or is a key of a list item that is or contains a found source.

    For example, once ``ports[name=http].port`` is found, neither the item nor its ``name`` is reported as missing.
    """
    path = enclosing_item(source.path) if is_item_or_key(source.path) else source.path
    return any(other.path == path or contains(path, other.path) for other in found)


def _may_have_moved(empty: SourceField, target: Field, old: OldFields) -> bool:
    """Return whether an ``empty`` old field may have become ``target``, a new field that has no manager.

    An empty old field without a counterpart is normally harmless, since Go omits it. But if ``paused: false`` has
    become an unowned ``suspend: false``, its manager would lose the field. The rules for suspecting that are:

    - Both fields are in the same top-level section, since a webhook rarely moves a field from ``spec`` to ``status``.
    - The old version does not have the target too.
    - The target does not have its default, which the server would have added anyway, and is not in the metadata.
    - Any other value that is not zero or empty may have come from the old field.
    - A zero must have the old field's scalar type, since Go webhooks add zeros of all types. An old Boolean may have
      become ``suspend: false``, but hardly ``replicas: 0``.
    """
    if empty.path[0] != target.path[0] or target.value == target.schema.default:
        return False
    if target.path[0] == "f:metadata":  # Webhooks and admission add labels and annotations.
        return False
    if declared_type(old.types[empty.api_version], target.path):
        return False
    if not is_empty_or_zero(target.value):
        return True
    type_ = declared_type(old.types[empty.api_version], empty.path)
    return type_ is not None and type_.scalar is not None and type_.scalar == target.scalar


def _describe_combined_fields(sources: SourcesByPath, observed: Observations, old: OldFields) -> Iterator[str]:
    """Yield a message for each field whose sources have different managers, if one of them uses server-side apply.

    For example, two managers own an item each of a list that is atomic in the new version. The next apply of either
    manager would then conflict with the other, or replace its item.
    """
    for path, found in sources.items():
        if not observed.fields[path].is_replaceable:
            continue
        for api_version in old.types:
            groups = {tuple(old.managers[source]) for source in found if source.api_version == api_version}
            managers = sorted({manager for group in groups for manager in group})
            if len(groups) > 1 and any(manager.operation == APPLY for manager in managers):
                names = " and ".join(map(str, managers))
                yield f"{_format(path)} combines fields of the field managers {names}, who would have to share it"


def _format(path: Path) -> str:
    """Format a path of managedFields as the server does in a conflict. A `FieldPath` cannot hold an item's keys."""
    return sets.format_path(path).removeprefix(".")
