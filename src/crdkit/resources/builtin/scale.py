"""The /scale subresource of built-in kinds."""

from __future__ import annotations

from typing_extensions import override

from crdkit.meta.status import GroupResource, invalid
from crdkit.meta.types import JsonObject
from crdkit.meta.values import deep_copy
from crdkit.registry.encoding.codec import Codec
from crdkit.registry.resource import Resource
from crdkit.registry.scale import ScaleEndpoint
from crdkit.resources.builtin.checks import SPEC, non_negative
from crdkit.resources.builtin.strategy import BuiltinStrategy


class BuiltinScaleEndpoint(ScaleEndpoint):
    """The /scale subresource of a built-in kind with ``spec.replicas`` and ``status.replicas``, such as Deployment."""

    strategy: BuiltinStrategy

    def __init__(self, resource: Resource, codec: Codec, strategy: BuiltinStrategy) -> None:
        super().__init__(resource, codec, strategy, {resource.info.api_version: ".spec.replicas"})

    @override
    def read_scale(self, obj: JsonObject) -> tuple[int, int, str]:
        return obj["spec"].get("replicas", 0), obj["status"].get("replicas", 0), self.strategy.scale_selector(obj)

    @override
    def merge_view(self, view: JsonObject, old: JsonObject) -> JsonObject:
        if errors := [*self.strategy.validate_metadata(view), *non_negative(view["spec"], SPEC, "replicas")]:
            raise invalid(GroupResource("autoscaling", "Scale"), old["metadata"]["name"], errors, self.strategy.kube)
        return super().merge_view(view, old)

    @override
    def with_replicas(self, old: JsonObject, replicas: int) -> JsonObject:
        new: JsonObject = deep_copy(old)
        new["spec"]["replicas"] = replicas
        return new
