"""The StorageObjectInUseProtection, PodGroupProtection and PersistentVolumeClaimResize admission plugins."""

from typing import Final, override

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import forbidden
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.feature_gates import is_enabled, known_gates
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.admission_plugins.common import get_object
from crdkit.apiserver.resources.core.volumes.claim import requested_size
from crdkit.apiserver.resources.core.volumes.common import storage_class_name

_STORAGE_CLASS: Final = find_kind("storage.k8s.io/v1", "StorageClass")
PROTECTION_FINALIZERS: Final = {
    "PersistentVolume": "kubernetes.io/pv-protection",
    "PersistentVolumeClaim": "kubernetes.io/pvc-protection",
    "VolumeAttributesClass": "kubernetes.io/vac-protection",
    "PodGroup": "scheduling.k8s.io/podgroup-protection",
    "CompositePodGroup": "scheduling.k8s.io/compositepodgroup-protection",
}


class StorageObjectInUseProtection(AdmissionPlugin):
    """Adds a finalizer to new storage objects, so that they are not removed while they are in use."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        kind, kube = ctx.info.kind, ctx.info.kube
        if kind in known_gates(kube) and not is_enabled(kind, kube):  # VolumeAttributesClass has such a gate.
            return
        finalizer, finalizers = PROTECTION_FINALIZERS[ctx.info.kind], new["metadata"].get("finalizers") or []
        if old is None and finalizer not in finalizers:
            new["metadata"]["finalizers"] = [*finalizers, finalizer]


class PodGroupProtection(StorageObjectInUseProtection):
    """Does the same for new pod groups."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if ctx.info.kind == "PodGroup" or ctx.info.kube.has(Feature.COMPOSITE_GROUP_PROTECTION):
            await super().mutate(ctx, new, old)


class PersistentVolumeClaimResize(AdmissionPlugin):
    """Lets a claim grow only if its StorageClass allows volume expansion."""

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is None or requested_size(new).compare(requested_size(old)) <= 0:
            return
        storage_class = get_object(self.cluster, _STORAGE_CLASS, storage_class_name(old) or "")
        if storage_class is None or not storage_class.get("allowVolumeExpansion"):
            raise forbidden(
                ctx.info.group_resource,
                new["metadata"]["name"],
                "only dynamically provisioned pvc can be resized "
                "and the storageclass that provisions the pvc must support resize",
            )
