"""Decides whether a Node suits a pod or a volume by its labels, taints and room, and a volume a claim.

See https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import labels_of
from crdkit.apiserver.resources.builtin.field_types.resource_lists import milli_value
from crdkit.apiserver.resources.core.pod.compute import is_sidecar, pod_requests
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.apiserver.resources.core.volumes.common import storage_class_name
from crdkit.simulation.objects import integer, is_deleted, name_of, namespace_of, selects, uid_of

REQUIRED: Final = "requiredDuringSchedulingIgnoredDuringExecution"
SELECTED_NODE: Final = "volume.kubernetes.io/selected-node"
PROVISIONER: Final = "volume.kubernetes.io/storage-provisioner"
PROVISIONED_BY: Final = "pv.kubernetes.io/provisioned-by"
BOUND_BY_CONTROLLER: Final = {"pv.kubernetes.io/bound-by-controller": "yes"}
NO_PROVISIONER: Final = "kubernetes.io/no-provisioner"


def matches_node(spec: JsonObject, node: JsonObject) -> bool:
    """Return whether a Node satisfies the nodeSelector and the required node affinity in a pod's spec."""
    required = spec.get("affinity", {}).get("nodeAffinity", {}).get(REQUIRED)
    return spec.get("nodeSelector", {}).items() <= labels_of(node).items() and node_selector_matches(required, node)


def pinned_node(spec: JsonObject) -> str:
    """Return the only Node that the affinity in a pod's spec names, as that of a DaemonSet's pod does, or else ""."""
    match spec.get("affinity", {}).get("nodeAffinity", {}).get(REQUIRED):
        case {"nodeSelectorTerms": [{"matchFields": [{"operator": "In", "values": [node]}]}]}:
            return str(node)
    return ""


def node_selector_matches(selector: JsonObject | None, node: JsonObject) -> bool:
    """Return whether a Node satisfies one term of a NodeSelector. A missing selector matches every Node."""
    fields = {"metadata.name": name_of(node)}
    return selector is None or any(
        bool(term)
        and all(_requirement_matches(requirement, labels_of(node)) for requirement in term.get("matchExpressions", ()))
        and all(_requirement_matches(requirement, fields) for requirement in term.get("matchFields", ()))
        for term in selector["nodeSelectorTerms"]
    )


def _requirement_matches(requirement: JsonObject, labels: Mapping[str, str]) -> bool:
    if requirement["operator"] not in ("Gt", "Lt"):
        return structured_selectors.matches({"matchExpressions": [requirement]}, labels)
    return _exceeds(requirement["operator"], labels.get(requirement["key"]), requirement["values"][0])


def _exceeds(operator: str, value: str | None, bound: str | None) -> bool:
    """Return whether two strings are integers, and ``value`` is greater (``Gt``) or less (``Lt``) than ``bound``."""
    if any(integer(string, 0) != integer(string, 1) for string in (value, bound)):
        return False
    return integer(value) > integer(bound) if operator == "Gt" else integer(value) < integer(bound)


def tolerates(toleration: JsonObject, taint: JsonObject) -> bool:
    """Return whether a toleration matches a taint."""
    if toleration.get("effect", taint["effect"]) != taint["effect"]:
        return False
    if toleration.get("key", taint["key"]) != taint["key"]:
        return False
    if (operator := toleration.get("operator")) in ("Gt", "Lt"):
        return _exceeds(operator, taint.get("value"), toleration.get("value"))
    return operator == "Exists" or toleration.get("value") == taint.get("value")


def untolerated(spec: JsonObject, taints: Iterable[JsonObject], *effects: str) -> JsonObject | None:
    """Return the first taint with one of ``effects`` that a pod's spec does not tolerate, or None."""
    for taint in taints:
        if taint["effect"] in effects and not any(
            tolerates(toleration, taint) for toleration in spec.get("tolerations", ())
        ):
            return taint
    return None


def demands(pod: JsonObject) -> Counter[str]:
    """Return a pod's requests in thousandths, including its place among the ``pods`` of its Node."""
    return Counter({name: milli_value(value) for name, value in pod_requests(pod["spec"]).items()} | {"pods": 1000})


def shortages(wanted: Counter[str], used: Counter[str], node: JsonObject) -> list[str]:
    """Return what a Node lacks for the `demands` of a pod, beside those that are ``used`` already."""
    allocatable = node["status"].get("allocatable", {})
    return [
        "Too many pods" if name == "pods" else f"Insufficient {name}"
        for name, amount in wanted.items()
        if amount and amount + used[name] > milli_value(allocatable.get(name, "0"))
    ]


def occupies_node(pod: JsonObject) -> bool:
    """Return whether a pod has a Node and has not finished."""
    return "nodeName" in pod["spec"] and not is_finished(pod)


class NodeUsage:
    """The total `demands` of the pods on each Node. Pass every later change of a pod to `on_change`."""

    def __init__(self, pods: Iterable[JsonObject]) -> None:
        self._used: dict[str, Counter[str]] = {}
        for pod in pods:
            self.on_change(None, pod)

    def on_change(self, *versions: JsonObject | None) -> None:
        """Account for a pod before and after a change, each of which is None where it did not exist."""
        old, new = (pod if pod and occupies_node(pod) else None for pod in versions)
        if old and new and old["spec"] == new["spec"]:
            return
        if old:
            self._used[old["spec"]["nodeName"]] -= demands(old)
            if not self._used[old["spec"]["nodeName"]]:
                del self._used[old["spec"]["nodeName"]]
        if new:
            self._used.setdefault(new["spec"]["nodeName"], Counter()).update(demands(new))

    def on(self, node: str) -> Counter[str]:
        """Return the demands of the pods on a Node. The result must not be modified."""
        return self._used.get(node) or Counter()

    def beside(self, pod: JsonObject) -> Counter[str]:
        """Return the demands of the other pods on the Node of a pod, which must be its current version."""
        used = self.on(pod["spec"]["nodeName"])
        return used - demands(pod) if occupies_node(pod) else used


def host_ports(pod: JsonObject) -> Iterator[JsonObject]:
    """Yield the ports that the containers and sidecars of a pod take on its Node."""
    containers = (*filter(is_sidecar, pod["spec"].get("initContainers", ())), *pod["spec"]["containers"])
    return (port for container in containers for port in container.get("ports", ()) if port.get("hostPort"))


def ports_collide(first: JsonObject, second: JsonObject) -> bool:
    """Return whether two host ports cannot be on the same Node."""
    addresses = {port.get("hostIP", "0.0.0.0") for port in (first, second)}  # noqa: S104 (the default of hostIP)
    is_same_port = all(first[name] == second[name] for name in ("hostPort", "protocol"))
    return is_same_port and (len(addresses) == 1 or "0.0.0.0" in addresses)  # noqa: S104


def allowed_nodes(storage_class: JsonObject) -> JsonObject | None:
    """Return the allowedTopologies of a StorageClass as a NodeSelector, or None if it allows every Node."""
    topologies = [topology.get("matchLabelExpressions") for topology in storage_class.get("allowedTopologies", [{}])]
    if not all(topologies):
        return None
    return {
        "nodeSelectorTerms": [
            {"matchExpressions": [label | {"operator": "In"} for label in labels]} for labels in topologies
        ]
    }


def is_reserved_for(volume: JsonObject, claim: JsonObject) -> bool:
    """Return whether the claimRef of a PersistentVolume names a claim."""
    link = volume["spec"].get("claimRef", {})
    is_named = (link.get("namespace"), link.get("name")) == (namespace_of(claim), name_of(claim))
    return is_named and link.get("uid") in (None, uid_of(claim))


def volume_mismatch(volume: JsonObject, claim: JsonObject, *, any_class: bool = False) -> str:
    """Return why a PersistentVolume cannot satisfy a claim, or an empty string if it can."""
    offered, wanted = volume["spec"], claim["spec"]
    has_class = any_class or (storage_class_name(volume) or "") == (storage_class_name(claim) or "")
    problems = {
        "the volume is marked for deletion": is_deleted(volume),
        "requested PV is too small": _capacity(volume) < milli_value(wanted["resources"]["requests"]["storage"]),
        "storageClassName does not match": not has_class,
        "volumeAttributesClassName does not match": _attributes_class(volume) != _attributes_class(claim),
        "incompatible volumeMode": offered.get("volumeMode") != wanted.get("volumeMode"),
        "incompatible accessMode": not set(wanted["accessModes"]) <= set(offered["accessModes"]),
    }
    return next((message for message, applies in problems.items() if applies), "")


def best_volume(claim: JsonObject, volumes: Iterable[JsonObject]) -> JsonObject | None:
    """Return the available volume that suits a claim with the fewest access modes and the least capacity, or None."""
    suitable = (
        volume
        for volume in volumes
        if "claimRef" not in volume["spec"]
        and not volume_mismatch(volume, claim)
        and selects(claim["spec"].get("selector", {}), volume)
    )
    return min(suitable, key=lambda volume: (len(volume["spec"]["accessModes"]), _capacity(volume)), default=None)


def _attributes_class(obj: JsonObject) -> str:
    return str(obj["spec"].get("volumeAttributesClassName", ""))


def _capacity(volume: JsonObject) -> int:
    return milli_value(volume["spec"]["capacity"]["storage"])
