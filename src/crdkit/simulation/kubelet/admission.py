"""Decides whether a pod fits its Node. A kubelet checks this once, and fails a pod that does not.

In Kubernetes, this is the work of ``pkg/kubelet/lifecycle/predicate.go``.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import labels_of
from crdkit.apiserver.resources.builtin.field_types.resource_lists import milli_value
from crdkit.simulation.placement import demands, host_ports, matches_node, ports_collide, untolerated

_OS_LABEL: Final = "kubernetes.io/os"
_STANDARD_RESOURCES: Final = ("pods", "cpu", "memory", "ephemeral-storage")


class Rejection(NamedTuple):
    """The reason and the message with which a kubelet fails a pod."""

    reason: str
    message: str


def rejections(pod: JsonObject, node: JsonObject, neighbors: Sequence[JsonObject] | None) -> Iterator[Rejection]:
    """Yield why a pod does not fit a Node, in the order in which a kubelet checks.

    ``neighbors`` are the other pods on the Node, or None if it is known that resources and ports suffice.
    """
    spec = pod["spec"]
    system = node["status"].get("nodeInfo", {}).get("operatingSystem") or "linux"
    if labels_of(pod).get(_OS_LABEL, system) != system:
        message = f"Failed to admit pod as the `{_OS_LABEL}` label doesn't match node label"
        yield Rejection("PodOSSelectorNodeLabelDoesNotMatch", message)
    if spec.get("os", {}).get("name", system) != system:
        yield Rejection("PodOSNotSupported", "Failed to admit pod as the OS field doesn't match node OS")
    if neighbors is not None:
        yield from shortages(pod, node, sum(map(demands, neighbors), Counter()))
    if not matches_node(spec, node):
        yield _failed_predicate("NodeAffinity", "node(s) didn't match Pod's node affinity/selector")
    if neighbors is not None and _has_taken_port(pod, neighbors):
        yield _failed_predicate("NodePorts", "node(s) didn't have free ports for the requested pod ports")
    if untolerated(spec, node["spec"].get("taints", ()), "NoExecute"):
        yield _failed_predicate("TaintToleration", "node(s) had taints that the pod didn't tolerate")


def _failed_predicate(name: str, message: str) -> Rejection:
    return Rejection(name, f"Predicate {name} failed: {message}")


def _has_taken_port(pod: JsonObject, neighbors: Sequence[JsonObject]) -> bool:
    return any(
        ports_collide(port, taken) for port in host_ports(pod) for other in neighbors for taken in host_ports(other)
    )


def shortages(pod: JsonObject, node: JsonObject, used: Counter[str]) -> Iterator[Rejection]:
    """Yield each resource of which a Node has too little for a pod, beside what its other pods have ``used``."""
    allocatable = node["status"].get("allocatable", {})
    wanted = demands(pod)
    # A kubelet ignores an extended resource that its Node lacks, since a scheduler's extender may manage it.
    others = sorted(name for name in wanted if name in allocatable or "/" not in name)
    for name in dict.fromkeys((*_STANDARD_RESOURCES, *others)):
        capacity = milli_value(allocatable.get(name, "0"))
        if wanted[name] and wanted[name] + used[name] > capacity:
            unit = 1 if name == "cpu" else 1000
            amounts = f"requested: {wanted[name] // unit}, used: {used[name] // unit}, capacity: {capacity // unit}"
            yield Rejection(f"OutOf{name}", f"Node didn't have enough resource: {name}, {amounts}")
