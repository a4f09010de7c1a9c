"""Removes the fields that a manager applied before but now omits, unless another field manager owns them."""

from typing import NamedTuple

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.managedfields.entries import ManagedFields, VersionedSet
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import FieldSet
from crdkit.apiserver.managedfields.typed.remove import remove, with_named_fields
from crdkit.apiserver.managedfields.typed.to_field_set import to_field_set
from crdkit.apiserver.managedfields.versions import TypedObject, Versions


class Pruner(NamedTuple):
    """Removes from the result of a server-side apply the fields that the client has stopped applying."""

    versions: Versions
    kube: KubeVersion

    async def prune(self, merged: TypedObject, managed: ManagedFields, last: VersionedSet) -> TypedObject:
        """Return ``merged``, the result of a server-side apply, without the fields that the client stopped applying.

        ``last`` has the fields of the client's previous apply. They are removed unless some entry in ``managed``,
        which includes the current apply, still owns them. Raises `ConversionFailed`.
        """
        context = "failed to convert merged object to last applied version: "
        full = await self._convert(merged, last.api_version, context)
        if full is None:
            return merged
        last_fields = with_named_fields(full.type, last.fields)
        pruned = await self._add_back_owned(full, self._remove(full, last_fields), managed)
        pruned = await self._add_back_dangling(full, pruned, last_fields)
        return await self._convert(pruned, merged.api_version, "") or merged

    async def _add_back_owned(self, merged: TypedObject, pruned: TypedObject, managed: ManagedFields) -> TypedObject:
        """Return ``pruned`` with every field restored that some field manager still owns.

        Server-side apply first removes all fields of the client's previous apply from ``merged``, giving ``pruned``.
        Fields owned in the object's own API version are restored first, since converting the object may need them.
        """
        by_version: dict[str, list[FieldSet]] = {}
        for owned in sorted(managed.values(), key=lambda owned: owned.api_version != merged.api_version):
            by_version.setdefault(owned.api_version, []).append(owned.fields)
        context = "failed add back owned items: failed to convert {} object at version {}: "
        for api_version, parts in by_version.items():
            full = await self._convert(merged, api_version, context.format("merged", api_version))
            partial = await self._convert(pruned, api_version, context.format("pruned", api_version))
            if full and partial:
                kept = sets.union(_all_fields(partial), with_named_fields(full.type, sets.union_all(parts)))
                merged, pruned = full, self._remove(full, sets.difference(_all_fields(full), kept))
        return pruned

    async def _add_back_dangling(self, merged: TypedObject, pruned: TypedObject, last: FieldSet) -> TypedObject:
        """Undo the removal of fields, such as defaults, that server-side apply dropped only as a side effect.

        ``merged`` and ``pruned`` are the object before and after the removal. A field stays removed only if it is in
        ``last``, the fields of the client's previous apply.
        """
        context = "failed add back dangling items: failed to convert pruned object to last applied version: "
        partial = await self._convert(pruned, merged.api_version, context)
        if partial is None:
            return merged
        return self._remove(merged, sets.intersection(last, sets.difference(_all_fields(merged), _all_fields(partial))))

    async def _convert(self, obj: TypedObject, api_version: str, context: str) -> TypedObject | None:
        return await obj.convert(api_version, self.versions, f"failed to prune fields: {context}")

    def _remove(self, obj: TypedObject, fields: FieldSet) -> TypedObject:
        return obj.with_value(remove(obj.type, obj.value, fields, self.kube) or {}) if fields else obj


def _all_fields(obj: TypedObject) -> FieldSet:
    return with_named_fields(obj.type, to_field_set(obj.type, obj.value))
