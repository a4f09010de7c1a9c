"""The scheduler's hard filters, which decide on which Nodes a pod may run.

See https://kubernetes.io/docs/concepts/scheduling-eviction/kube-scheduler/#kube-scheduler-implementation.
"""

from collections.abc import Callable, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import NAMESPACE
from crdkit.apiserver.resources.core.volumes.common import storage_class_name
from crdkit.simulation.informers import Informers
from crdkit.simulation.objects import (
    CLAIM,
    NODE,
    POD,
    STORAGE_CLASS,
    VOLUME,
    claims_of,
    controller_of,
    is_deleted,
    name_of,
    namespace_of,
    selects,
    uid_of,
)
from crdkit.simulation.placement import (
    NO_PROVISIONER,
    REQUIRED,
    SELECTED_NODE,
    NodeUsage,
    allowed_nodes,
    best_volume,
    demands,
    host_ports,
    matches_node,
    node_selector_matches,
    occupies_node,
    ports_collide,
    shortages,
    untolerated,
)

_CORDON: Final = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}


class Unschedulable(Exception):
    """A pod cannot run on any Node, for a reason that does not depend on the Node."""


def _terms(pod: JsonObject, affinity: str) -> Sequence[JsonObject]:
    terms: Sequence[JsonObject] = pod["spec"].get("affinity", {}).get(affinity, {}).get(REQUIRED, ())
    return terms


class Filters:
    """The filters for one pod.

    The constructor raises `Unschedulable` if one of the pod's claims cannot be used.
    """

    def __init__(self, pod: JsonObject, informers: Informers, usage: NodeUsage, kube: KubeVersion) -> None:
        self._pod, self._informers, self._usage = pod, informers, usage
        self._kube = kube
        self._demands = demands(pod)
        self._claims = [self._claim(name, volume) for name, volume in claims_of(pod).items()]
        self._attracting, self._repelling = _terms(pod, "podAffinity"), _terms(pod, "podAntiAffinity")
        others = list(filter(occupies_node, informers[POD].all())) if self._attracting or self._repelling else []
        partners = [other for other in others if self._is_partner(other)] if self._attracting else []
        self._near = self._domains(partners, lambda _: self._attracting)
        self._avoided = self._domains(
            others, lambda other: [t for t in self._repelling if self._matches(t, pod, other)]
        )
        self._barred = self._domains(
            list(filter(occupies_node, informers[POD].indexed("anti-affinity"))),
            lambda other: [term for term in _terms(other, "podAntiAffinity") if self._matches(term, other, pod)],
        )

    def problems(self, node: JsonObject) -> list[str]:
        """Return why the pod cannot run on a Node, by the first filter that objects, or else an empty list."""
        spec, labels = self._pod["spec"], labels_of(node).items()
        if node["spec"].get("unschedulable") and untolerated(spec, [_CORDON], "NoSchedule"):
            return ["node(s) were unschedulable"]
        if taint := untolerated(spec, node["spec"].get("taints", ()), "NoSchedule", "NoExecute"):
            if self._kube.has(Feature.SCHEDULER_HIDES_TAINTS):
                return ["node(s) had untolerated taint(s)"]
            return [f"node(s) had untolerated taint {{{taint['key']}: {taint.get('value', '')}}}"]
        if not matches_node(spec, node):
            return ["node(s) didn't match Pod's node affinity/selector"]
        if lacking := shortages(self._demands, self._usage.on(name_of(node)), node):
            return lacking
        problems = {
            "node(s) didn't have free ports for the requested pod ports": self._lacks_ports(node),
            "node(s) didn't match PersistentVolume's node affinity": not all(
                self._reaches(node, c) for c in self._claims
            ),
            "node(s) didn't find available persistent volumes to bind": self.bindings(node) is None,
            "node(s) didn't match pod affinity rules": not self._has_partners(node),
            "node(s) didn't match pod anti-affinity rules": not self._avoided.isdisjoint(labels),
            "node(s) didn't satisfy existing pods anti-affinity rules": not self._barred.isdisjoint(labels),
        }
        return [message for message, applies in problems.items() if applies][:1]

    def _lacks_ports(self, node: JsonObject) -> bool:
        return any(
            ports_collide(port, taken)
            for port in host_ports(self._pod)
            for other in filter(occupies_node, self._informers[POD].indexed("node", name_of(node)))
            for taken in host_ports(other)
        )

    # Affinity between pods

    def _matches(self, term: JsonObject, owner: JsonObject, other: JsonObject) -> bool:
        """Return whether an affinity term of the pod ``owner`` selects the pod ``other``."""
        if not selects(term.get("labelSelector"), other):
            return False
        if "namespaceSelector" not in term:
            return namespace_of(other) in term.get("namespaces", [namespace_of(owner)])
        namespace = self._informers[NAMESPACE].get("", namespace_of(other)) or {}
        return namespace_of(other) in term.get("namespaces", ()) or selects(term["namespaceSelector"], namespace)

    def _is_partner(self, other: JsonObject) -> bool:
        return all(self._matches(term, self._pod, other) for term in self._attracting)

    def _domains(
        self, pods: Sequence[JsonObject], terms: Callable[[JsonObject], Sequence[JsonObject]]
    ) -> set[tuple[str, str]]:
        """Return the labels that the Nodes of some pods have for the topology keys of each pod's ``terms``."""
        return {
            (key, labels[key])
            for pod in pods
            for term in terms(pod)
            if (key := term["topologyKey"])
            in (labels := labels_of(self._informers[NODE].get("", pod["spec"]["nodeName"]) or {}))
        }

    def _has_partners(self, node: JsonObject) -> bool:
        domains = [(term["topologyKey"], labels_of(node).get(term["topologyKey"])) for term in self._attracting]
        is_first_of_its_kind = not self._near and self._is_partner(self._pod)
        return all(value is not None and (is_first_of_its_kind or (key, value) in self._near) for key, value in domains)

    # Volumes

    def _claim(self, name: str, volume: JsonObject) -> JsonObject:
        """Return a claim of the pod. Raises `Unschedulable` unless it is bound or is waiting for a consumer."""
        namespace, subject = namespace_of(self._pod), f"persistentvolumeclaim {fmt.quote(name)}"
        if (claim := self._informers[CLAIM].get(namespace, name)) is None:
            raise Unschedulable(f"{subject} not found")
        if is_deleted(claim):
            raise Unschedulable(f"{subject} is being deleted")
        if "ephemeral" in volume and controller_of(claim).get("uid") != uid_of(self._pod):
            raise Unschedulable(
                f"PVC {namespace}/{name} was not created for pod {namespace}/{name_of(self._pod)} (pod is not owner)"
            )
        is_delayed = self._class_of(claim).get("volumeBindingMode") == "WaitForFirstConsumer"
        if claim["status"].get("phase") != "Bound" and not (is_delayed and "volumeName" not in claim["spec"]):
            raise Unschedulable("pod has unbound immediate PersistentVolumeClaims")
        users = self._informers[POD].indexed("claim", namespace, name)
        if "ReadWriteOncePod" in claim["spec"]["accessModes"] and any(map(occupies_node, users)):
            raise Unschedulable(f"{subject} has the access mode ReadWriteOncePod, and another pod uses it")
        return claim

    def _class_of(self, claim: JsonObject) -> JsonObject:
        return self._informers[STORAGE_CLASS].get("", storage_class_name(claim) or "") or {}

    def _reaches(self, node: JsonObject, claim: JsonObject) -> bool:
        volume = self._informers[VOLUME].get("", claim["spec"].get("volumeName", ""))
        return volume is None or _is_accessible(volume, node)

    def bindings(self, node: JsonObject) -> list[tuple[JsonObject, JsonObject | None]] | None:
        """Return each claim that waits for this pod, with a volume for it on a Node, or None to provision one.

        The result is None if a claim can get a volume in neither way.
        """
        bindings: list[tuple[JsonObject, JsonObject | None]] = []
        for claim in (claim for claim in self._claims if "volumeName" not in claim["spec"]):
            taken = [volume for _, volume in bindings]
            volumes = self._informers[VOLUME].indexed("claim", "", "")
            volume = best_volume(
                claim,
                (candidate for candidate in volumes if candidate not in taken and _is_accessible(candidate, node)),
            )
            if volume is None and not _can_provision(self._class_of(claim), node):
                return None
            bindings.append((claim, volume))
        return bindings

    def is_binding(self) -> bool:
        """Return whether an earlier pass has chosen a volume or a Node for a claim that is not bound yet."""
        volumes = self._informers[VOLUME]
        return any(
            SELECTED_NODE in annotations_of(claim)
            or any(
                uid_of(claim) == candidate["spec"]["claimRef"].get("uid")
                for candidate in volumes.indexed("claim", namespace_of(claim), name_of(claim))
            )
            for claim in self._claims
            if "volumeName" not in claim["spec"]
        )


def _is_accessible(volume: JsonObject, node: JsonObject) -> bool:
    return node_selector_matches(volume["spec"].get("nodeAffinity", {}).get("required"), node)


def _can_provision(storage_class: JsonObject, node: JsonObject) -> bool:
    return storage_class["provisioner"] != NO_PROVISIONER and node_selector_matches(allowed_nodes(storage_class), node)
