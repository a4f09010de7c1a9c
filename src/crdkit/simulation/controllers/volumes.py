"""The controllers that bind PersistentVolumeClaims to PersistentVolumes, and that create the claims of pods.

See https://kubernetes.io/docs/concepts/storage/persistent-volumes/#lifecycle-of-a-volume-and-claim.
"""

from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.controllers.events import reference
from crdkit.apiserver.resources.core.volumes.common import storage_class_name
from crdkit.apiserver.resources.storage.classes import is_default_storage_class
from crdkit.simulation.objects import (
    CLAIM,
    POD,
    STORAGE_CLASS,
    VOLUME,
    child_metadata,
    claims_of,
    controller_of,
    creation_order,
    is_deleted,
    name_of,
    namespace_of,
    uid_of,
    with_annotations,
    with_spec,
)
from crdkit.simulation.placement import (
    BOUND_BY_CONTROLLER,
    NO_PROVISIONER,
    PROVISIONED_BY,
    PROVISIONER,
    SELECTED_NODE,
    best_volume,
    is_reserved_for,
    volume_mismatch,
)
from crdkit.simulation.reconciler import Reconciler

_BIND_COMPLETED: Final = "pv.kubernetes.io/bind-completed"


def volume_phase(volume: JsonObject, claim: JsonObject | None) -> str:
    """Return the phase of a PersistentVolume. ``claim`` is the one with the name in its claimRef, if that exists."""
    if "uid" not in volume["spec"].get("claimRef", {}):
        return "Available"
    if claim and is_reserved_for(volume, claim) and claim["spec"].get("volumeName", name_of(volume)) == name_of(volume):
        return "Bound" if "volumeName" in claim["spec"] else str(volume["status"].get("phase", "Available"))
    is_deletable = PROVISIONED_BY in annotations_of(volume) or "csi" in volume["spec"]
    return "Failed" if volume["spec"]["persistentVolumeReclaimPolicy"] == "Delete" and not is_deletable else "Released"


class VolumeController(Reconciler):
    """Sets the phase of each PersistentVolume."""

    kind, component = VOLUME, "persistent-volume-binder"

    @override
    def setup(self) -> None:
        self.watch(CLAIM, lambda claim: self.objects.indexed("claim", namespace_of(claim), name_of(claim)))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        link = obj["spec"].get("claimRef", {})
        phase = volume_phase(obj, self.informers[CLAIM].get(link.get("namespace", ""), link.get("name", "")))
        await self.update_status(VOLUME, obj, obj["status"] | {"phase": phase})


class ClaimController(Reconciler):
    """Binds each PersistentVolumeClaim to a suitable volume, or hands it to the provisioner of its class."""

    kind, component = CLAIM, "persistent-volume-binder"

    @override
    def setup(self) -> None:
        self.watch(VOLUME, self._interested_claims)
        self.watch(STORAGE_CLASS, self._interested_claims)

    def _interested_claims(self, obj: JsonObject) -> list[JsonObject | None]:
        if link := obj.get("spec", {}).get("claimRef"):
            return [self.objects.get(link.get("namespace", ""), link.get("name", ""))]
        return [claim for claim in self.objects.all() if claim["status"].get("phase") != "Bound"]

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if "volumeName" not in obj["spec"]:
            if not is_deleted(obj):
                await self._find_volume(obj)
            return
        volume = self.informers[VOLUME].get("", obj["spec"]["volumeName"])
        is_free = volume is not None and "claimRef" not in volume["spec"]
        was_bound = _BIND_COMPLETED in annotations_of(obj)
        if volume and is_free and not was_bound and (mismatch := volume_mismatch(volume, obj)):
            self.warn(
                obj, "VolumeMismatch", f"Cannot bind to requested volume {fmt.quote(name_of(volume))}: {mismatch}"
            )
        elif volume and (is_free or is_reserved_for(volume, obj)):
            await self._bind(obj, volume)
        elif was_bound:
            self.warn(obj, "ClaimLost", "Bound claim has lost its PersistentVolume. Data on the volume is lost!")
            await self.update_status(CLAIM, obj, {"phase": "Lost"})
        elif volume:
            self.warn(obj, "FailedBinding", f"volume {fmt.quote(name_of(volume))} already bound to a different claim.")

    async def _find_volume(self, claim: JsonObject) -> None:
        volumes, name = self.informers[VOLUME], storage_class_name(claim)
        storage_class = self.informers[STORAGE_CLASS].get("", name or "")
        is_delayed = storage_class is not None and storage_class["volumeBindingMode"] == "WaitForFirstConsumer"
        named = volumes.indexed("claim", namespace_of(claim), name_of(claim))
        reserved = (candidate for candidate in named if is_reserved_for(candidate, claim))
        volume = next(
            (candidate for candidate in reserved if not volume_mismatch(candidate, claim, any_class=True)), None
        )
        defaults = filter(is_default_storage_class, self.informers[STORAGE_CLASS].all())
        if volume := volume or (None if is_delayed else best_volume(claim, volumes.indexed("claim", "", ""))):
            await self._bind(claim, volume)
        elif name is None and (default := max(defaults, key=creation_order, default=None)):
            await self.update(CLAIM, with_spec(claim, storageClassName=name_of(default)))
        elif not name:
            self.notify(
                claim, "FailedBinding", "no persistent volumes available for this claim and no storage class is set"
            )
        elif storage_class is None:
            self.warn(claim, "ProvisioningFailed", f"storageclass.storage.k8s.io {fmt.quote(name)} not found")
        elif is_delayed and SELECTED_NODE not in annotations_of(claim):
            self.notify(claim, "WaitForFirstConsumer", "waiting for first consumer to be created before binding")
        elif (provisioner := storage_class["provisioner"]) == NO_PROVISIONER:
            self.warn(claim, "ProvisioningFailed", f"no volume plugin matched name: {NO_PROVISIONER}")
        elif annotations_of(claim).get(PROVISIONER) != provisioner:
            names = PROVISIONER, "volume.beta.kubernetes.io/storage-provisioner"
            await self.update(CLAIM, with_annotations(claim, dict.fromkeys(names, str(provisioner))))
            self.notify(claim, "ExternalProvisioning", f"Waiting for a volume to be created by '{provisioner}'")

    async def _bind(self, claim: JsonObject, volume: JsonObject) -> None:
        if "uid" not in volume["spec"].get("claimRef", {}):
            volume = volume if "claimRef" in volume["spec"] else with_annotations(volume, BOUND_BY_CONTROLLER)
            await self.update(VOLUME, with_spec(volume, claimRef=reference(claim)))
        if _BIND_COMPLETED not in annotations_of(claim):
            annotations = {_BIND_COMPLETED: "yes"} | ({} if "volumeName" in claim["spec"] else BOUND_BY_CONTROLLER)
            claim = await self.update(
                CLAIM, with_spec(with_annotations(claim, annotations), volumeName=name_of(volume))
            )
        if claim["status"].get("phase") != "Bound":
            offered = {name: volume["spec"][name] for name in ("accessModes", "capacity")}
            if claim["status"].get("phase") == "Pending":
                offered["currentVolumeAttributesClassName"] = volume["spec"].get("volumeAttributesClassName")
            await self.update_status(CLAIM, claim, claim["status"] | offered | {"phase": "Bound"})


class EphemeralVolumeController(Reconciler):
    """Creates a claim for each generic ephemeral volume of a pod."""

    kind, component = POD, "ephemeral-volume-controller"

    @override
    def setup(self) -> None:
        self.watch(CLAIM, lambda claim: self.objects.indexed("claim", namespace_of(claim), name_of(claim)))

    @override
    def is_relevant(self, obj: JsonObject) -> bool:
        return not is_deleted(obj) and any("ephemeral" in volume for volume in obj["spec"].get("volumes", ()))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        for name, volume in claims_of(obj).items():
            if (template := volume.get("ephemeral", {}).get("volumeClaimTemplate")) is None:
                continue
            if (claim := self.informers[CLAIM].get(namespace_of(obj), name)) is None:
                await self.create(
                    CLAIM, {"metadata": child_metadata(obj, template, name=name), "spec": template["spec"]}
                )
            elif controller_of(claim).get("uid") != uid_of(obj):
                message = f"ephemeral volume {volume['name']}: PVC {name} was not created for pod {name_of(obj)}"
                self.warn(obj, "FailedBinding", message)
