"""The /scale subresource of built-in kinds."""

from typing import Final, override

from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.status import GroupResource, invalid
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.registry.encoding.codec import Codec
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.scale import ScaleEndpoint
from crdkit.apiserver.resources.builtin.checks import NON_NEGATIVE
from crdkit.apiserver.resources.builtin.rules import struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy

_SPEC: Final = struct(replicas=NON_NEGATIVE)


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
        if errors := [*self.strategy.validate_metadata(view), *_SPEC(view["spec"], SPEC, self.strategy.scope)]:
            raise invalid(GroupResource("autoscaling", "Scale"), old["metadata"]["name"], errors, self.strategy.kube)
        return super().merge_view(view, old)

    @override
    def with_replicas(self, old: JsonObject, replicas: int) -> JsonObject:
        new: JsonObject = deep_copy(old)
        new["spec"]["replicas"] = replicas
        return new
