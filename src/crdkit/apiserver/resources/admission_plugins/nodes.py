"""The admission plugins for the taints and topology labels of nodes."""

from typing import Final, override

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.admission_plugins.common import get_object

_NODE: Final = find_kind("v1", "Node")
_NOT_READY: Final = "node.kubernetes.io/not-ready"
_UNREACHABLE: Final = "node.kubernetes.io/unreachable"
_TOPOLOGY_LABELS: Final = ("topology.kubernetes.io/region", "topology.kubernetes.io/zone")


class TaintNodesByCondition(AdmissionPlugin):
    """Taints new nodes as not ready."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        taint, taints = {"key": _NOT_READY, "effect": "NoSchedule"}, new["spec"].get("taints", ())
        if old is None and not any(taint.items() <= other.items() for other in taints):
            new["spec"]["taints"] = [*taints, taint]


class DefaultTolerationSeconds(AdmissionPlugin):
    """Adds tolerations for the not-ready and unreachable node taints to pods that lack them."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        tolerations = new["spec"].get("tolerations", [])
        tolerated = {item.get("key", "") for item in tolerations if item.get("effect") in (None, "NoExecute")}
        defaults = {
            _NOT_READY: self.cluster.options["default_not_ready_toleration_seconds"],
            _UNREACHABLE: self.cluster.options["default_unreachable_toleration_seconds"],
        }
        new["spec"]["tolerations"] = tolerations + [
            {"key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": seconds}
            for key, seconds in defaults.items()
            if tolerated.isdisjoint((key, ""))
        ]


class PodTopologyLabels(AdmissionPlugin):
    """Copies a node's region and zone labels to the pods that are bound to it or created on it (KEP-4742)."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is not None or not ctx.info.kube.has(Feature.BINDING_COPIES_LABELS):
            return
        target = new["target"] if "target" in new else {"kind": "Node", "name": new["spec"].get("nodeName", "")}
        if target.get("kind") == "Node" and (node := get_object(self.cluster, _NODE, target.get("name", ""))):
            labels = node["metadata"].get("labels") or {}
            if topology := {key: labels[key] for key in _TOPOLOGY_LABELS if key in labels}:
                new["metadata"]["labels"] = (new["metadata"].get("labels") or {}) | topology
