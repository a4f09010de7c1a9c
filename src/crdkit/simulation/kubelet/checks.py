"""Finds the faults in a pod that a kubelet would meet whatever the pod's images contain."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation import gaps
from crdkit.simulation.informers import Informers
from crdkit.simulation.objects import CLAIM, NODE, POD, VOLUME, claims_of, condition_of, name_of, namespace_of, uid_of
from crdkit.simulation.placement import demands, host_ports, matches_node, occupies_node, ports_collide, shortages

_PATH_PART: Final = r"[a-z0-9]++(?>(?:__|[._]|-++)[a-z0-9]++)*+"
_IMAGE: Final = re.compile(
    rf"(?:(?:[A-Za-z0-9][A-Za-z0-9.-]*+|\[[0-9A-Fa-f:]++\])(?::[0-9]++)?/)?{_PATH_PART}(?>/{_PATH_PART})*+"
    r"(?::\w[\w.-]{0,127})?(?:@sha(?:256:[0-9a-f]{64}|384:[0-9a-f]{96}|512:[0-9a-f]{128}))?",
    re.ASCII,
)
"""A registry, a repository, a tag and a digest. See https://kubernetes.io/docs/concepts/containers/images/."""


def _containers(spec: JsonObject) -> list[JsonObject]:
    return [*spec.get("initContainers", ()), *spec["containers"]]


def image_fault(image: str) -> tuple[str, str] | None:
    """Return a waiting reason and a message if the name of an image is malformed."""
    if _IMAGE.fullmatch(image):
        return None
    return "InvalidImageName", f"couldn't parse image name {fmt.quote(image)}: invalid reference format"


def user_fault(spec: JsonObject, container: JsonObject) -> tuple[str, str] | None:
    """Return a waiting reason and a message if a container in a pod's spec must not run as its user."""
    context = spec.get("securityContext", {}) | container.get("securityContext", {})
    if context.get("runAsNonRoot") and context.get("runAsUser") == 0:
        return "CreateContainerConfigError", "container's runAsUser breaks non-root policy"
    return None


def mount_fault(spec: JsonObject, volume: str, claim: JsonObject) -> str:
    """Return why the containers in a pod's spec cannot use the volume of a claim, or an empty string if they can."""
    mode = claim["spec"]["volumeMode"]
    field = "volumeMounts" if mode == "Block" else "volumeDevices"
    is_misused = any(entry["name"] == volume for container in _containers(spec) for entry in container.get(field, ()))
    return f"volume {volume} has volumeMode {mode}, but is specified in {field}" if is_misused else ""


def probes_missing_port(container: JsonObject) -> bool:
    """Return whether a container cannot become ready, because a probe names a port that it does not have."""
    names = {port.get("name") for port in container.get("ports", ())}
    return any(
        isinstance(port := container.get(probe, {}).get(action, {}).get("port"), str) and port not in names
        for probe in ("startupProbe", "readinessProbe")
        for action in ("httpGet", "tcpSocket")
    )


def node_gaps(pod: JsonObject, informers: Informers) -> Iterator[gaps.Gap]:
    """Yield the gaps that let a pod start, or be resized, where a real Node would not."""
    spec, status = pod["spec"], pod["status"]
    node = informers[NODE].get("", spec["nodeName"])
    if node is None or status.get("observedGeneration") == pod["metadata"].get("generation", 0):
        return
    system = node["status"].get("nodeInfo", {}).get("operatingSystem")
    bypassed_scheduler = not condition_of(status, "PodScheduled")
    if (
        spec.get("os", {}).get("name", system) != system
        or (bypassed_scheduler and not matches_node(spec, node))
        or ((bypassed_scheduler or status.get("phase") == "Running") and _lacks_room(pod, node, informers))
    ):
        yield gaps.KUBELET_REJECTION
    if any(_is_attached_elsewhere(pod, name, informers) for name in claims_of(pod)):
        yield gaps.ATTACHMENT


def _lacks_room(pod: JsonObject, node: JsonObject, informers: Informers) -> bool:
    wanted, ports, used = demands(pod), list(host_ports(pod)), Counter[str]()
    if wanted.keys() == {"pods"} and not ports:  # This saves a pass over the Node's pods for each new one.
        return False
    for other in filter(occupies_node, informers[POD].indexed("node", name_of(node))):
        if uid_of(other) != uid_of(pod):
            used.update(demands(other))
            if any(ports_collide(port, taken) for port in ports for taken in host_ports(other)):
                return True
    return bool(shortages(wanted, used, node))


def _is_attached_elsewhere(pod: JsonObject, name: str, informers: Informers) -> bool:
    claim = informers[CLAIM].get(namespace_of(pod), name)
    volume = informers[VOLUME].get("", claim["spec"].get("volumeName", "")) if claim else None
    if volume is None or "csi" not in volume["spec"] or volume["spec"]["accessModes"] != ["ReadWriteOnce"]:
        return False
    users = filter(occupies_node, informers[POD].indexed("claim", namespace_of(pod), name))
    return any(other["spec"]["nodeName"] != pod["spec"]["nodeName"] for other in users)
