"""Removes the gated pod fields that take more with them than the field itself. The type tables mark all others."""

from typing import Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apiserver.resources.core.pod.compute import is_sidecar
from crdkit.apiserver.resources.core.pod.traversal import all_containers
from crdkit.apiserver.trace.decisions import note_dropped_by_gate

NETWORK_GATE: Final = "NetworkIsolatedPods"


def drop_disabled_spec_fields(spec: JsonObject, old: JsonObject, kube: KubeVersion) -> None:
    """Remove image volumes, stop signals and the like if their gates are off and the stored spec has none.

    ``old`` is the stored spec, or empty on create.
    """
    if not kube.has(Feature.IMAGE_VOLUMES) and (images := _image_volumes(spec)) and not _image_volumes(old):
        _drop_named([spec], "volumes", images)
        _drop_named(all_containers(spec), "volumeMounts", images)
        note_dropped_by_gate("volumes[*].image", "ImageVolume")
    if (stopped := _with_stop_signal(spec)) and not (kube.has(Feature.STOP_SIGNALS) or _with_stop_signal(old)):
        note_dropped_by_gate("lifecycle.stopSignal", "ContainerStopSignals")
        for container in stopped:
            del container["lifecycle"]["stopSignal"]
            if not container["lifecycle"]:
                del container["lifecycle"]
    if spec.get("podNetwork") == "Default" and "podNetwork" not in old and not is_enabled(NETWORK_GATE, kube):
        del spec["podNetwork"]  # Validation rejects any other value.
    drops_policies = kube.has(Feature.DROP_CONTAINER_RESTART_POLICY) and not kube.has(Feature.CONTAINER_RESTART_RULES)
    if drops_policies and not _with_restart_policy(old):
        for container in _with_restart_policy(spec):
            del container["restartPolicy"]
            note_dropped_by_gate("containers[*].restartPolicy", "ContainerRestartRules")


def _image_volumes(spec: JsonObject) -> set[str]:
    return {volume["name"] for volume in spec.get("volumes", ()) if "image" in volume}


def _with_stop_signal(spec: JsonObject) -> list[JsonObject]:
    return [container for container in all_containers(spec) if "stopSignal" in container.get("lifecycle", ())]


def _with_restart_policy(spec: JsonObject) -> list[JsonObject]:
    """Return the containers, other than sidecars, that have a restart policy."""
    init = [container for container in spec.get("initContainers", ()) if not is_sidecar(container)]
    return [container for container in all_containers(spec | {"initContainers": init}) if "restartPolicy" in container]


def _drop_named(objects: list[JsonObject], name: str, dropped: set[str]) -> None:
    for obj in objects:
        if kept := [item for item in obj.pop(name, ()) if item["name"] not in dropped]:
            obj[name] = kept
