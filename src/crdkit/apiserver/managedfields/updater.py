"""Computes which field manager owns which fields after a create, an update or a server-side apply.

This is the counterpart of the Updater in Kubernetes' structured-merge-diff library.
"""

from collections.abc import Mapping
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.managedfields.conflicts import Conflicts
from crdkit.apiserver.managedfields.entries import ManagedFields, ManagerId, VersionedSet
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import EMPTY, FieldSet
from crdkit.apiserver.managedfields.pruning import Pruner
from crdkit.apiserver.managedfields.typed.compare import Comparison, compare
from crdkit.apiserver.managedfields.typed.merge import merge
from crdkit.apiserver.managedfields.typed.reconcile import reconcile
from crdkit.apiserver.managedfields.typed.to_field_set import to_field_set
from crdkit.apiserver.managedfields.value import equals
from crdkit.apiserver.managedfields.versions import TypedObject, Versions

_SYSTEM_METADATA: Final = (
    "name", "namespace", "creationTimestamp", "selfLink", "uid", "clusterName", "generation", "managedFields",
    "resourceVersion",
)  # fmt: skip
_NEVER_OWNED: Final = sets.from_paths(
    ("f:apiVersion",), ("f:kind",), ("f:metadata",), *(("f:metadata", f"f:{name}") for name in _SYSTEM_METADATA)
)
_NO_ENTRY: Final = VersionedSet(EMPTY, "")


@record
class Updater:
    """Computes an object's new managedFields after a create, an update or a server-side apply.

    ``reset`` maps each API version to the fields that the write cannot change and so does not come to own, such as
    ``status``. The public methods leave their arguments unchanged.
    """

    versions: Versions
    reset: Mapping[str, FieldSet]
    kube: KubeVersion

    def create(self, empty: TypedObject, new: JsonObject, manager: ManagerId, now: str) -> ManagedFields:
        """Return the managedFields for the newly created object ``new``, with ``manager`` as the only manager.

        The owned fields are found by comparing ``new`` with ``empty``, a blank object of the same kind.
        """
        written = self._without_reset(compare(empty.type, empty.value, new).written, empty.api_version)
        owned = sets.difference(written, _NEVER_OWNED)
        return {manager: VersionedSet(owned, empty.api_version, now)} if owned else {}

    async def update(
        self, live: TypedObject, new: JsonObject, managed: ManagedFields, manager: ManagerId, now: str
    ) -> ManagedFields:
        """Return the managedFields after an update from ``live`` to ``new``, given the current ones in ``managed``.

        ``manager`` becomes the sole manager of the fields that it changed. Raises `ConversionFailed`.
        """
        managed = await self._reconcile(live, managed)
        comparison = compare(live.type, live.value, new)
        if not comparison.is_same:
            change = self._change(comparison, live.api_version)
            await self._take_from_others(live, live.with_value(new), change, managed, manager)
            managed[manager] = _updated_entry(managed.get(manager, _NO_ENTRY), change, live.api_version, now)
        return _drop_empty(managed)

    async def apply(
        self, live: TypedObject, config: JsonObject, managed: ManagedFields, manager: ManagerId, now: str
    ) -> tuple[JsonObject, ManagedFields, Conflicts]:
        """Merge the applied ``config`` into ``live``, and remove the fields that ``manager`` no longer applies.

        Returns the new object, its managedFields, and the fields taken from other managers. The caller must reject
        the apply for those conflicts unless it is forced. Raises `ConversionFailed` or `InvalidListItem`.
        """
        specified = self._without_reset(to_field_set(live.type, config), live.api_version)
        owned = sets.difference(specified, _NEVER_OWNED)
        managed = await self._reconcile(live, managed, owned)
        last = managed.get(manager, _NO_ENTRY)
        managed[manager] = VersionedSet(specified, live.api_version)

        new = live.with_value(merge(live.type, live.value, config))
        if last.fields and not (last.api_version == live.api_version and sets.is_subset(last.fields, owned)):
            new = await Pruner(self.versions, self.kube).prune(new, managed, last)
        conflicts: Conflicts = {}
        if new.value is live.value or (
            (comparison := compare(live.type, live.value, new.value)).is_same and equals(live.value, new.value)
        ):
            new, now = live, last.time
        else:
            change = self._change(comparison, live.api_version)
            conflicts = await self._take_from_others(live, new, change, managed, manager)
        owned = last.fields if owned == last.fields else owned  # kube-apiserver may have stored it in another order
        managed[manager] = VersionedSet(owned, live.api_version, now)
        return new.value, _drop_empty(managed), conflicts

    async def _reconcile(self, live: TypedObject, managed: ManagedFields, current: FieldSet = EMPTY) -> ManagedFields:
        """Return an object's managedFields, adjusted for any changes to its schema since they were recorded.

        Entries for API versions that no longer exist are dropped. If a map or list has become atomic, a manager that
        owned part of it now owns all of it.

        To save time, the caller may pass fields that are known to fit the present schema as ``current``. An entry
        that owns exactly those fields is kept without being checked.
        """
        result: ManagedFields = {}
        by_version: dict[str, TypedObject | None] = {live.api_version: live}
        for manager, entry in managed.items():
            if entry.api_version not in by_version:
                by_version[entry.api_version] = await live.convert(entry.api_version, self.versions)
            converted = by_version[entry.api_version]
            if converted is live and entry.fields == current:
                result[manager] = entry
            elif converted:
                fields = reconcile(converted.type, entry.fields)
                result[manager] = entry if fields is entry.fields else entry.with_fields(fields)
        return result

    async def _take_from_others(
        self, old: TypedObject, new: TypedObject, change: Comparison, managed: ManagedFields, writer: ManagerId
    ) -> Conflicts:
        """Remove the changed fields from every field manager in ``managed`` except ``writer``, in place.

        Returns the conflicts: for each field manager, the fields it owned that the change overwrote.
        """
        by_version = {old.api_version: change}
        conflicts: Conflicts = {}
        for manager, entry in managed.items():
            if manager == writer:
                continue
            if entry.api_version not in by_version:
                by_version[entry.api_version] = await self._change_in_version(old, new, entry.api_version)
            change = by_version[entry.api_version]
            if taken := sets.intersection(entry.fields, change.written):
                conflicts[manager] = taken
            if taken or change.removed:
                managed[manager] = entry.with_fields(
                    sets.difference(sets.difference(entry.fields, taken), change.removed)
                )
        return conflicts

    async def _change_in_version(self, old: TypedObject, new: TypedObject, api_version: str) -> Comparison:
        before = await old.convert(api_version, self.versions, "failed to convert old object: ")
        after = await new.convert(api_version, self.versions, "failed to convert new object: ")
        assert before is not None  # _reconcile has dropped the obsolete versions
        assert after is not None
        return self._change(compare(before.type, before.value, after.value), api_version)

    def _change(self, comparison: Comparison, api_version: str) -> Comparison:
        removed = comparison.removed and self._without_reset(comparison.removed, api_version)
        return Comparison(self._without_reset(comparison.written, api_version), removed)

    def _without_reset(self, fields: FieldSet, api_version: str) -> FieldSet:
        return sets.difference(fields, self.reset.get(api_version, EMPTY), recursive=True)


def _updated_entry(entry: VersionedSet, change: Comparison, api_version: str, now: str) -> VersionedSet:
    """Return a field manager's managedFields ``entry`` as it is after that manager made ``change`` in an update.

    The entry gains the written fields and loses the removed ones. Its time becomes ``now`` only if a field was
    written.
    """
    kept, written = sets.difference(entry.fields, change.removed), sets.difference(change.written, _NEVER_OWNED)
    if written is not change.written:
        kept = sets.difference(kept, sets.intersection(change.written, _NEVER_OWNED))
    return VersionedSet(sets.union(kept, written), api_version, now) if written else entry.with_fields(kept)


def _drop_empty(managed: ManagedFields) -> ManagedFields:
    return {manager: owned for manager, owned in managed.items() if owned.fields}
