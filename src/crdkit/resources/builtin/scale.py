"""The /scale subresource of built-in kinds."""

from __future__ import annotations

from typing_extensions import override

from crdkit.meta import errors
from crdkit.meta.status import GroupResource, invalid
from crdkit.meta.types import JsonObject
from crdkit.meta.values import deep_copy
from crdkit.registry.encoding.codec import Codec
from crdkit.registry.resource import Resource
from crdkit.registry.scale import ScaleEndpoint
from crdkit.resources.builtin.strategy import BuiltinStrategy


class BuiltinScaleEndpoint(ScaleEndpoint):
    """Scales a kind that has ``spec.replicas`` and ``status.replicas``."""

    strategy: BuiltinStrategy

    def __init__(self, resource: Resource, codec: Codec, strategy: BuiltinStrategy) -> None:
        super().__init__(resource, codec, strategy, {resource.info.api_version: ".spec.replicas"})

    @override
    def read_scale(self, obj: JsonObject) -> tuple[int, int, str]:
        return obj["spec"].get("replicas", 0), obj["status"].get("replicas", 0), self.strategy.scale_selector(obj)

    @override
    def with_replicas(self, old: JsonObject, replicas: int) -> JsonObject:
        if replicas < 0:
            error = errors.invalid("spec.replicas", replicas, "must be greater than or equal to 0")
            raise invalid(GroupResource("autoscaling", "Scale"), old["metadata"]["name"], [error], self.strategy.kube)
        new: JsonObject = deep_copy(old)
        new["spec"]["replicas"] = replicas
        return new
