"""The StorageObjectInUseProtection and PersistentVolumeClaimResize admission plugins."""

from __future__ import annotations

from typing import Final

from typing_extensions import override

from crdkit.gocompat import json
from crdkit.meta.status import forbidden
from crdkit.meta.types import JsonObject
from crdkit.registry.admission import AdmissionPlugin
from crdkit.registry.context import WriteContext
from crdkit.resources.core.volumes.claim import requested_size
from crdkit.resources.core.volumes.common import storage_class_name

PROTECTION_FINALIZERS: Final = {
    "PersistentVolume": "kubernetes.io/pv-protection",
    "PersistentVolumeClaim": "kubernetes.io/pvc-protection",
    "VolumeAttributesClass": "kubernetes.io/vac-protection",
}


class StorageObjectInUseProtection(AdmissionPlugin):
    """Adds a finalizer to new storage objects, so that they are not removed while they are in use."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        finalizer, finalizers = PROTECTION_FINALIZERS[ctx.info.kind], new["metadata"].get("finalizers") or []
        if old is None and finalizer not in finalizers:
            new["metadata"]["finalizers"] = [*finalizers, finalizer]


class PersistentVolumeClaimResize(AdmissionPlugin):
    """Lets a claim grow only if its StorageClass allows volume expansion."""

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is None or requested_size(new).compare(requested_size(old)) <= 0:
            return
        info, name = self.cluster.resolve_kind("storage.k8s.io/v1", "StorageClass"), storage_class_name(old)
        entry = self.cluster.cache.get(info.key("", name)) if info and name else None
        if entry is None or not json.decode(entry.value).get("allowVolumeExpansion"):
            raise forbidden(
                ctx.info.group_resource,
                new["metadata"]["name"],
                "only dynamically provisioned pvc can be resized "
                "and the storageclass that provisions the pvc must support resize",
            )
