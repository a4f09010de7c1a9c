"""Assigns a pod to a node, through pods/binding or the older bindings resource."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.status import GroupResource, bad_request, conflict, unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.delete_options import DeleteOptions
from crdkit.apiserver.registry.handlers.action import ActionHandler
from crdkit.apiserver.registry.handlers.update import storage_conflict
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.resources.builtin.resource import BuiltinResource
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy
from crdkit.apiserver.resources.core.pod.conditions import set_condition
from crdkit.apiserver.resources.core.pod.subresources.actions import CREATED, change_pod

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
    if field_errors := list(_validate_target(binding["target"])):
        raise unknown(errors.aggregate(field_errors, store.kube))
    if not name:
        raise bad_request("Name parameter required.")
    await change_pod(store, pods, ctx, name, partial(_assign, binding, pods.info))
    return CREATED


def _validate_target(target: JsonObject) -> Iterator[FieldError]:
    if target.get("kind", "Node") != "Node":
        yield errors.not_supported(ROOT / "target" / "kind", target["kind"], ("Node", "<empty>"))
    if "name" not in target:
        yield errors.required(ROOT / "target" / "name")


def _assign(binding: JsonObject, info: ResourceInfo, pod: JsonObject) -> None:
    metadata, requested = pod["metadata"], binding["metadata"]
    if mismatch := DeleteOptions(requested.get("uid"), requested.get("resourceVersion")).failed_precondition(metadata):
        raise storage_conflict(info, metadata["namespace"], metadata["name"], mismatch)
    if problem := _problem(pod):
        raise conflict(_SUBRESOURCE, metadata["name"], f"pod {metadata['name']} {problem}")
    pod["spec"]["nodeName"] = binding["target"]["name"]
    for name in ("annotations", "labels") if info.kube.has(Feature.BINDING_COPIES_LABELS) else ("annotations",):
        if requested.get(name):
            metadata[name] = metadata.get(name, {}) | requested[name]
    if info.kube.has(Feature.BINDING_CLEARS_NOMINATION):
        pod["status"].pop("nominatedNodeName", None)
    set_condition(pod, "PodScheduled", "True")


def _problem(pod: JsonObject) -> str | None:
    if "deletionTimestamp" in pod["metadata"]:
        return "is being deleted, cannot be assigned to a host"
    if node := pod["spec"].get("nodeName"):
        return f"is already assigned to node {fmt.quote(node)}"
    return "has non-empty .spec.schedulingGates" if "schedulingGates" in pod["spec"] else None
