"""Assigns a pod to a node, through pods/binding or the older bindings resource."""

from collections.abc import Iterator, Mapping
from functools import partial
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, ROOT, FieldPath
from crdkit.apimachinery.meta.status import GroupResource, bad_request, conflict, invalid, unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.delete_options import DeleteOptions
from crdkit.apiserver.registry.handlers.action import ActionHandler
from crdkit.apiserver.registry.handlers.update import storage_conflict
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.resources.builtin.checks import ANNOTATIONS, DNS_SUBDOMAIN, LABELS
from crdkit.apiserver.resources.builtin.resource import BuiltinResource
from crdkit.apiserver.resources.builtin.rules import Scope, since, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy
from crdkit.apiserver.resources.core.pod.conditions import set_condition
from crdkit.apiserver.resources.core.pod.subresources.actions import change_pod, success_status
from crdkit.apiserver.resources.core.pod.validation.annotations import validate_annotation_update
from crdkit.apiserver.resources.core.pod.validation.common import PodScope

_SUBRESOURCE: Final = GroupResource("", "pods/binding")


class BindingStrategy(BuiltinStrategy):
    """The legacy ``bindings`` resource. Posting a Binding assigns the pod of the same name to a node."""

    @override
    def actions(self) -> Mapping[str, ActionHandler]:
        pods = BuiltinResource(next(kind for kind in all_kinds(self.kube) if kind.kind == "Pod"), self.kube)
        return {"": lambda store, _, ctx, binding: bind(store, pods, ctx, binding)}


async def bind(store: Store, pods: Resource, ctx: WriteContext, binding: JsonObject) -> JsonObject:
    """Assign a pod to the node that a Binding names, and return a success Status. Raises `StatusError` on failure."""
    name = binding["metadata"].get("name", "")
    if ctx.request.subresource and name != ctx.request.name:
        raise bad_request("name in URL does not match name in Binding object")
    if field_errors := list(_BINDING(binding, ROOT, Scope(store.kube))):
        raise unknown(errors.aggregate(field_errors, store.kube))
    if not name:
        raise bad_request("Name parameter required.")
    entry = await change_pod(store, pods, ctx, name, partial(_assign, binding, pods.info))
    return success_status(entry, store.kube)


def _validate_target(target: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    is_node = target.get("kind", "Node") == "Node"
    if not is_node:
        yield errors.not_supported(path / "kind", target["kind"], ("Node", "<empty>"))
    if "name" not in target:
        yield errors.required(path / "name")
    elif is_node and scope.kube.has(Feature.BINDING_VALIDATES_NODE_NAME):
        yield from DNS_SUBDOMAIN(target["name"], path / "name", scope)


_BINDING: Final = struct(
    target=_validate_target,
    metadata=since(Feature.BINDING_VALIDATES_METADATA, struct(annotations=ANNOTATIONS, labels=LABELS)),
)


def _assign(binding: JsonObject, info: ResourceInfo, pod: JsonObject) -> None:
    metadata, requested = pod["metadata"], binding["metadata"]
    if mismatch := DeleteOptions(requested.get("uid"), requested.get("resourceVersion")).failed_precondition(metadata):
        raise storage_conflict(info, metadata["namespace"], metadata["name"], mismatch)
    if problem := _problem(pod):
        raise conflict(_SUBRESOURCE, metadata["name"], f"pod {metadata['name']} {problem}")
    unbound = {"metadata": dict(metadata)}
    pod["spec"]["nodeName"] = binding["target"]["name"]
    for name in ("annotations", "labels") if info.kube.has(Feature.BINDING_COPIES_LABELS) else ("annotations",):
        if requested.get(name):
            metadata[name] = metadata.get(name, {}) | requested[name]
    if requested.get("annotations") and info.kube.has(Feature.BINDING_VALIDATES_METADATA):
        _check_merged_annotations(pod, unbound, info.kube)
    if info.kube.has(Feature.BINDING_CLEARS_NOMINATION):
        pod["status"].pop("nominatedNodeName", None)
    set_condition(pod, "PodScheduled", "True")


def _check_merged_annotations(pod: JsonObject, unbound: JsonObject, kube: KubeVersion) -> None:
    """Raise `StatusError` (422) if a Binding has changed a pod's annotations in a way that an update could not."""
    scope = PodScope(kube, pod["spec"])
    field_errors = [
        *validate_annotation_update(pod, unbound, scope),
        *ANNOTATIONS(pod["metadata"]["annotations"], METADATA / "annotations", scope),
    ]
    if field_errors:
        raise invalid(GroupResource("", "Binding"), "", field_errors, kube)


def _problem(pod: JsonObject) -> str | None:
    if "deletionTimestamp" in pod["metadata"]:
        return "is being deleted, cannot be assigned to a host"
    if node := pod["spec"].get("nodeName"):
        return f"is already assigned to node {fmt.quote(node)}"
    return "has non-empty .spec.schedulingGates" if "schedulingGates" in pod["spec"] else None
