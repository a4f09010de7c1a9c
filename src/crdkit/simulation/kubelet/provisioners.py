"""The provisioners of PersistentVolumes and load balancers, which stand in for a storage system and a cloud."""

from ipaddress import IPv4Network
from typing import Final, override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.controllers.events import reference
from crdkit.apiserver.resources.builtin.field_types.resource_lists import milli_value
from crdkit.apiserver.resources.core.volumes.common import storage_class_name
from crdkit.apiserver.resources.storage.classes import is_default_storage_class
from crdkit.simulation.kubelet.machine import Machine
from crdkit.simulation.kubelet.nodes import is_new_cluster
from crdkit.simulation.objects import (
    CLAIM,
    NODE,
    SERVICE,
    STORAGE_CLASS,
    VOLUME,
    is_deleted,
    name_of,
    uid_of,
    with_spec,
)
from crdkit.simulation.placement import PROVISIONED_BY, PROVISIONER, SELECTED_NODE, allowed_nodes
from crdkit.simulation.reconciler import Reconciler

_DRIVER: Final = "disk.crdkit.io"
_DEFAULT_CLASS: Final = "standard"
_LOAD_BALANCER_NETWORK: Final = IPv4Network("198.18.0.0/15")
_PROVISIONED: Final = ("succeed", "running", "unready")
"""The outcomes under which a claim or load balancer is provisioned."""


def build_volume(claim: JsonObject, storage_class: JsonObject) -> JsonObject:
    """Return a new PersistentVolume for a claim. If the scheduler chose a Node for it, only that Node can use it."""
    name = f"pvc-{uid_of(claim)}"
    spec = {field: claim["spec"][field] for field in ("accessModes", "volumeMode")} | {
        "capacity": {"storage": claim["spec"]["resources"]["requests"]["storage"]},
        "claimRef": reference(claim),
        "csi": {"driver": _DRIVER, "volumeHandle": name},
        "mountOptions": storage_class.get("mountOptions"),
        "persistentVolumeReclaimPolicy": storage_class["reclaimPolicy"],
        "storageClassName": name_of(storage_class),
        "volumeAttributesClassName": claim["spec"].get("volumeAttributesClassName") or None,
    }
    if node := annotations_of(claim).get(SELECTED_NODE):
        term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
        spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [term]}}
    elif selector := allowed_nodes(storage_class):
        spec["nodeAffinity"] = {"required": selector}
    return {"metadata": {"name": name, "annotations": {PROVISIONED_BY: storage_class["provisioner"]}}, "spec": spec}


class VolumeProvisioner(Machine):
    """Creates the default StorageClass, and creates and expands the volumes of claims of any class."""

    kind, component, field_manager = CLAIM, "volume-provisioner", "volume-provisioner"

    @override
    async def start(self) -> None:
        await super().start()
        if is_new_cluster(self.informers[NODE]):
            self.queue.add(_DEFAULT_CLASS)

    @override
    async def sync_absent(self, key: str) -> None:
        classes = self.informers[STORAGE_CLASS]
        if key == _DEFAULT_CLASS and not classes.get("", key) and not any(map(is_default_storage_class, classes.all())):
            metadata = {"name": key, "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
            storage_class = {"metadata": metadata, "provisioner": _DRIVER, "allowVolumeExpansion": True}
            await self.create(STORAGE_CLASS, storage_class)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if is_deleted(obj) or PROVISIONER not in annotations_of(obj) or self.behavior(obj).outcome not in _PROVISIONED:
            return
        volume = self.informers[VOLUME].get("", f"pvc-{uid_of(obj)}")
        storage_class = self.informers[STORAGE_CLASS].get("", storage_class_name(obj) or "")
        requested = obj["spec"]["resources"]["requests"]["storage"]
        if volume is None and storage_class and "volumeName" not in obj["spec"]:
            volume = await self.create(VOLUME, build_volume(obj, storage_class))
            self.notify(obj, "ProvisioningSucceeded", f"Successfully provisioned volume {name_of(volume)}")
        elif (
            volume
            and "capacity" in obj["status"]
            and milli_value(requested) > milli_value(obj["status"]["capacity"].get("storage", "0"))
        ):
            await self.update(VOLUME, with_spec(volume, capacity={"storage": requested}))
            await self.update_status(CLAIM, obj, obj["status"] | {"capacity": {"storage": requested}})


class VolumeReclaimer(Reconciler):
    """Deletes provisioned volumes that have been released, unless they are to be retained."""

    kind, component, field_manager = VOLUME, "volume-provisioner", "volume-provisioner"

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        is_disposable = (
            PROVISIONED_BY in annotations_of(obj) and obj["spec"]["persistentVolumeReclaimPolicy"] == "Delete"
        )
        if is_disposable and obj["status"].get("phase") == "Released" and not is_deleted(obj):
            await self.delete(VOLUME, obj)


class LoadBalancerProvisioner(Machine):
    """Gives an address to each Service of type LoadBalancer that names no loadBalancerClass."""

    kind, component, field_manager = SERVICE, "service-controller", "cloud-controller-manager"

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        is_ours = obj["spec"]["type"] == "LoadBalancer" and "loadBalancerClass" not in obj["spec"]
        if is_ours and not obj["status"].get("loadBalancer") and self.behavior(obj).outcome in _PROVISIONED:
            address = _LOAD_BALANCER_NETWORK[
                int(obj["metadata"]["resourceVersion"]) % _LOAD_BALANCER_NETWORK.num_addresses
            ]
            await self.update_status(
                SERVICE, obj, obj["status"] | {"loadBalancer": {"ingress": [{"ip": str(address)}]}}
            )
