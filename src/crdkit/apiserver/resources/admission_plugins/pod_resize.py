"""The admission plugins that reject a resize which the pod's node cannot perform."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import Cluster, WriteContext
from crdkit.apiserver.resources.admission_plugins.common import get_object, rejection
from crdkit.apiserver.resources.builtin.field_types.resource_lists import milli_value, whole_value
from crdkit.apiserver.resources.core.pod.compute import is_sidecar, pod_requests
from crdkit.apiserver.resources.core.pod.subresources.resize import changes_size_limit
from crdkit.apiserver.resources.core.pod.traversal import all_containers

_NODE: Final = find_kind("v1", "Node")


class NodeDeclaredFeatureValidator(AdmissionPlugin):
    """Rejects a resize that needs a feature which is not in the node's ``status.declaredFeatures``."""

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is None or not ctx.info.kube.has(Feature.NODE_DECLARED_FEATURES) or not _changes_bound_pod(new, old):
            return
        needed = await ctx.run(_needed_features, new["spec"], old["spec"], ctx.info.kube)
        if not needed:
            return
        declared = _node_of(self.cluster, ctx, new)["status"].get("declaredFeatures", ())
        if missing := ", ".join(feature for feature in needed if feature not in declared):
            name = fmt.quote(new["spec"]["nodeName"])
            raise rejection(ctx, new, f"pod update requires features {missing} which are not available on node {name}")


class PodResizeValidator(AdmissionPlugin):
    """Rejects a resize on a node that does not run Linux, or that is too small for the pod's new requests."""

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is None or not ctx.info.kube.has(Feature.RESIZE_MUST_FIT_NODE) or not _changes_bound_pod(new, old):
            return
        node = _node_of(self.cluster, ctx, new)
        system = node["metadata"].get("labels", {}).get("kubernetes.io/os", "linux")
        if system != "linux":
            name = fmt.quote(new["spec"]["nodeName"])
            detail = f"pod resize is only supported on linux nodes, node {name} is {fmt.quote(system)}"
            raise _with_cause(rejection(ctx, new, detail), "UnsupportedPlatform")
        if ctx.info.kube.has(Feature.ADMIT_ONLY_CHANGED_AMOUNTS) and await ctx.run(_keeps_requests, new, old):
            return
        requests = await ctx.run(pod_requests, new["spec"])
        if shortages := "; ".join(_shortages(requests, node["status"].get("allocatable", {}))):
            detail = f"node didn't have enough allocatable resources: {shortages}"
            raise _with_cause(rejection(ctx, new, detail), "NodeCapacity")


def _changes_bound_pod(new: JsonObject, old: JsonObject) -> bool:
    return "nodeName" in new["spec"] and new["metadata"].get("generation") != old["metadata"].get("generation")


def _keeps_requests(new: JsonObject, old: JsonObject) -> bool:
    return _own_requests(new["spec"]) == _own_requests(old["spec"])


def _own_requests(spec: JsonObject) -> list[dict[str, int]]:
    """Return the requests of a pod itself and of each container, in thousandths."""
    return [
        {name: milli_value(value) for name, value in holder.get("resources", {}).get("requests", {}).items()}
        for holder in (spec, *all_containers(spec))
    ]


def _node_of(cluster: Cluster, ctx: WriteContext, pod: JsonObject) -> JsonObject:
    """Return the Node of a bound pod. Raises `StatusError` (403) if it does not exist."""
    name = pod["spec"]["nodeName"]
    node = get_object(cluster, _NODE, name)
    if node is None:
        raise rejection(ctx, pod, f"node {fmt.quote(name)} not found")
    return node


def _needed_features(spec: JsonObject, old_spec: JsonObject, kube: KubeVersion) -> list[str]:
    def is_resized(new: JsonObject, old: JsonObject) -> bool:
        return not semantic_equal("core.v1.ResourceRequirements", new.get("resources"), old.get("resources"), kube)

    needed = []
    if is_resized(spec, old_spec):
        needed.append("InPlacePodLevelResourcesVerticalScaling")
    init_containers = zip(spec.get("initContainers", ()), old_spec.get("initContainers", ()), strict=False)
    if any(is_resized(new, old) for new, old in init_containers if not is_sidecar(old)):
        needed.append("InPlacePodVerticalScalingInitContainers")
    volumes = zip(spec.get("volumes", ()), old_spec.get("volumes", ()), strict=False)
    if any(changes_size_limit(new, old) for new, old in volumes):
        needed.append("InPlacePodVerticalScalingMemoryBackedVolumes")
    return needed


def _shortages(requests: JsonObject, allocatable: JsonObject) -> Iterator[str]:
    for name, amount_of in (("cpu", milli_value), ("memory", whole_value)):
        requested = amount_of(requests.get(name, "0"))
        available = amount_of(allocatable.get(name, "0"))
        if requested > available:
            yield f"{name}, requested: {requested}, allocatable: {available}"


def _with_cause(error: StatusError, reason: str) -> StatusError:
    error.status["details"]["causes"] = [{"reason": reason}]
    return error
