"""Simulated provisioning, binding and reclaiming of PersistentVolumes."""

from __future__ import annotations

from typing import Final

from typing_extensions import override

from crdkit.controllers.events import reference
from crdkit.controllers.simulation.objects import (
    CLAIM,
    VOLUME,
)
from crdkit.controllers.simulation.simulator import Simulator
from crdkit.meta.types import JsonObject
from crdkit.resources.core.volumes.common import storage_class_name
from crdkit.scheme.kinds import find_kind

_STORAGE_CLASS: Final = find_kind("storage.k8s.io/v1", "StorageClass")


class ClaimSimulator(Simulator):
    """Binds each PersistentVolumeClaim to the volume that it names, or else to a newly provisioned fake volume.

    A provisioned volume is resized when the claim requests more storage.
    """

    kind, prefix = CLAIM, CLAIM.prefix
    depends_on = (VOLUME,)

    @override
    def affected_keys(self, dependency: JsonObject) -> list[str]:
        return [_claim_key(dependency) or self.prefix]

    @override
    async def simulate(self, obj: JsonObject) -> None:
        if await self.outcome(obj) in ("pending", "fail"):
            return
        provisioned_name = f"pvc-{obj['metadata']['uid']}"
        if "volumeName" not in obj["spec"]:
            await self.ensure(VOLUME, self._new_volume(obj, provisioned_name))
        volume = self.get(VOLUME.prefix + obj["spec"].setdefault("volumeName", provisioned_name))
        if volume is None or not _can_bind(volume, obj):
            return
        volume["spec"]["claimRef"] = reference(obj)
        if volume["metadata"]["name"] == provisioned_name:
            volume["spec"]["capacity"] = _requested_capacity(obj)
        await self.update(VOLUME, volume)
        await self.update(CLAIM, obj)
        obj["status"].update(
            phase="Bound", accessModes=volume["spec"]["accessModes"], capacity=volume["spec"]["capacity"]
        )

    def _new_volume(self, claim: JsonObject, name: str) -> JsonObject:
        class_name = storage_class_name(claim) or ""
        storage_class = self.get(_STORAGE_CLASS.prefix + class_name) or {}
        spec = {
            "accessModes": claim["spec"]["accessModes"],
            "capacity": _requested_capacity(claim),
            "claimRef": reference(claim),
            "csi": {"driver": "crdkit", "volumeHandle": name},
            "persistentVolumeReclaimPolicy": storage_class.get("reclaimPolicy", "Delete"),
            "storageClassName": class_name,
            "volumeMode": claim["spec"]["volumeMode"],
        }
        return {"metadata": {"name": name}, "spec": spec}


class VolumeSimulator(Simulator):
    """Sets the phase of each volume, and deletes a released volume if its reclaim policy says so."""

    kind, prefix = VOLUME, VOLUME.prefix
    depends_on = (CLAIM,)

    @override
    def affected_keys(self, dependency: JsonObject) -> list[str]:
        return [self.prefix + dependency["spec"].get("volumeName", f"pvc-{dependency['metadata']['uid']}")]

    @override
    async def simulate(self, obj: JsonObject) -> None:
        if "uid" not in obj["spec"].get("claimRef", {}):
            obj["status"]["phase"] = "Available"
        elif (claim := self.get(_claim_key(obj))) and _can_bind(obj, claim):
            obj["status"]["phase"] = "Bound"
        elif obj["spec"]["persistentVolumeReclaimPolicy"] == "Delete":
            await self.delete(VOLUME, [obj])
        else:
            obj["status"]["phase"] = "Released"


def _requested_capacity(claim: JsonObject) -> JsonObject:
    return {"storage": claim["spec"]["resources"]["requests"]["storage"]}


def _claim_key(volume: JsonObject) -> str:
    """Return the storage key of the claim that a volume is reserved for, or an empty string."""
    claim = volume["spec"].get("claimRef")
    return f"{CLAIM.prefix}{claim.get('namespace')}/{claim.get('name')}" if claim else ""


def _can_bind(volume: JsonObject, claim: JsonObject) -> bool:
    """Return whether a volume is free or reserved for this claim."""
    reserved = volume["spec"].get("claimRef", {})
    return all(reserved[name] == claim["metadata"][name] for name in ("namespace", "name", "uid") if name in reserved)
