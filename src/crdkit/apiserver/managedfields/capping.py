"""The limit on the number of Update entries in managedFields."""

from typing import Final

from crdkit.apiserver.managedfields.entries import UPDATE, ManagedFields, ManagerId
from crdkit.apiserver.managedfields.fieldpath import sets

MAX_UPDATE_MANAGERS: Final = 10


def cap_update_managers(managed: ManagedFields) -> None:
    """Limit an object's managedFields to ten Update entries, in place, as kube-apiserver does.

    The oldest entries are merged under the field manager ``ancient-changes``, which has one entry per API version.
    """
    if len(managed) <= MAX_UPDATE_MANAGERS:
        return
    updaters = [manager for manager in managed if manager.operation == UPDATE]
    excess = len(updaters) - MAX_UPDATE_MANAGERS
    if excess <= 0:
        return
    oldest: dict[str, ManagerId] = {}
    bucket_fields: dict[ManagerId, list[sets.FieldSet]] = {}
    for manager in sorted(updaters, key=lambda manager: (managed[manager].time, manager.sort_key())):
        owned = managed[manager]
        first = oldest.setdefault(owned.api_version, manager)
        if first is manager:
            continue
        bucket = ManagerId("ancient-changes", UPDATE, owned.api_version, "")
        merged = managed.get(bucket) or managed.pop(first, owned)
        bucket_fields.setdefault(bucket, [merged.fields]).append(owned.fields)
        managed[bucket] = owned
        del managed[manager]  # even if it is the bucket itself, as in kube-apiserver
        bucket_fields.pop(manager, None)
        excess -= 1
        if not excess:
            break
    for bucket, parts in bucket_fields.items():
        managed[bucket] = managed[bucket].with_fields(sets.union_all(parts))
