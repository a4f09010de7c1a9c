"""Finds the faults in a pod that a kubelet would meet whatever the pod's images contain."""

from collections.abc import Iterator

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation import gaps
from crdkit.simulation.informers import Informers
from crdkit.simulation.kubelet import admission
from crdkit.simulation.kubelet.containers import Container, describe_pod
from crdkit.simulation.objects import CLAIM, NODE, POD, VOLUME, claims_of, namespace_of, uid_of
from crdkit.simulation.placement import NodeUsage, occupies_node


def user_fault(pod: JsonObject, container: JsonObject) -> str:
    """Return the kubelet's message if a container in a pod's spec must not run as its user, or an empty string."""
    context = pod["spec"].get("securityContext", {}) | container.get("securityContext", {})
    if context.get("runAsNonRoot") and context.get("runAsUser") == 0:
        subject = f"pod: {fmt.quote(describe_pod(pod))}, container: {container['name']}"
        return f"container's runAsUser breaks non-root policy ({subject})"
    return ""


def probes_missing_port(container: JsonObject) -> bool:
    """Return whether a container cannot become ready, because a probe names a port that it does not have."""
    names = {port.get("name") for port in container.get("ports", ())}
    return any(
        isinstance(port := container.get(probe, {}).get(action, {}).get("port"), str) and port not in names
        for probe in ("startupProbe", "readinessProbe")
        for action in ("httpGet", "tcpSocket")
    )


def command_gap(container: Container) -> gaps.Gap | None:
    """Return the gap that a container relies on because its command does not run, if the outcome depends on that."""
    if container.role == "regular" and container.policy != "Always":
        return gaps.COMPLETION
    if not (container.spec.get("command") or container.spec.get("args")) or container.role == "ephemeral":
        return None
    return gaps.INIT_COMMAND if container.role == "init" else gaps.SERVER_COMMAND


def neighbors_of(pod: JsonObject, informers: Informers) -> list[JsonObject]:
    """Return the other pods that occupy the Node of a pod."""
    pods = informers[POD].indexed("node", pod["spec"]["nodeName"])
    return [other for other in pods if occupies_node(other) and uid_of(other) != uid_of(pod)]


def node_gaps(pod: JsonObject, informers: Informers, usage: NodeUsage) -> Iterator[gaps.Gap]:
    """Yield the gaps that let a pod start, or be resized, where a real Node would not."""
    status = pod["status"]
    node = informers[NODE].get("", pod["spec"]["nodeName"])
    if node is None or status.get("observedGeneration") == pod["metadata"].get("generation", 0):
        return
    if status.get("phase") == "Running" and any(admission.shortages(pod, node, usage.beside(pod))):
        yield gaps.RESIZE_REJECTION
    if any(_is_attached_elsewhere(pod, name, informers) for name in claims_of(pod)):
        yield gaps.ATTACHMENT


def _is_attached_elsewhere(pod: JsonObject, name: str, informers: Informers) -> bool:
    claim = informers[CLAIM].get(namespace_of(pod), name)
    volume = informers[VOLUME].get("", claim["spec"].get("volumeName", "")) if claim else None
    if volume is None or "csi" not in volume["spec"] or volume["spec"]["accessModes"] != ["ReadWriteOnce"]:
        return False
    users = filter(occupies_node, informers[POD].indexed("claim", namespace_of(pod), name))
    return any(other["spec"]["nodeName"] != pod["spec"]["nodeName"] for other in users)
