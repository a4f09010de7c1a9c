"""Serves HorizontalPodAutoscalers in autoscaling/v1 by converting them to and from autoscaling/v2."""

from typing import override

from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.autoscaling import autoscaler_v2, conversion


class HorizontalPodAutoscalerStrategy(autoscaler_v2.HorizontalPodAutoscalerStrategy):
    """Defaults and validates an autoscaling/v1 HorizontalPodAutoscaler by converting it to v2 first."""

    @override
    def to_storage(self, obj: JsonObject) -> JsonObject:
        converted = conversion.to_v2(obj, self.kube)
        super().set_defaults(converted)
        return converted

    @override
    def from_storage(self, obj: JsonObject) -> JsonObject:
        return conversion.to_v1(obj, self.kube)

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        obj.update(self.from_storage(self.to_storage(obj)))

    @override
    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        converted = self.to_storage(new)
        super().prepare(ctx, converted, old and self.to_storage(old))
        new.update(self.from_storage(converted))

    @override
    def changes_generation(self, new: JsonObject, old: JsonObject) -> bool:
        return not semantic_equal("autoscaling.v2.HorizontalPodAutoscalerSpec", new["spec"], old["spec"], self.kube)

    @override
    def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        return super().validate(ctx, self.to_storage(new), old and self.to_storage(old))

    @override
    def prepare_for_status_update(self, new: JsonObject, old: JsonObject) -> None:
        # The annotations that hold parts of the spec are restored too.
        new.update(self.from_storage(self.to_storage(new) | {"spec": self.to_storage(old)["spec"]}))
