"""Defaults and validation for HorizontalPodAutoscalers in autoscaling/v2, the version in which they are stored."""

from collections.abc import Iterable, Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.resources.autoscaling import metrics
from crdkit.apiserver.resources.autoscaling.behavior import BEHAVIOR, set_behavior_defaults
from crdkit.apiserver.resources.autoscaling.columns import autoscaler_table
from crdkit.apiserver.resources.autoscaling.conversion import without_conversion_annotations
from crdkit.apiserver.resources.builtin.checks import non_negative
from crdkit.apiserver.resources.builtin.declarative import declared
from crdkit.apiserver.resources.builtin.fields import set_missing
from crdkit.apiserver.resources.builtin.rules import Scope, SpecScope, all_of, each, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules

_DEFAULT_CPU_UTILIZATION: Final = 80


def _validate_target(target: JsonObject, path: FieldPath, scope: SpecScope) -> Iterator[FieldError]:
    yield from metrics.REFERENCE(target, path, scope)
    old_target = scope.old_spec.get("scaleTargetRef", {})
    if any(target.get(name) != old_target.get(name) for name in ("apiVersion", "kind")):
        needs_group = target["kind"] != "ReplicationController"
        yield from metrics.validate_api_version(target, path, scope, needs_group=needs_group)


def _validate_scale_to_zero(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if spec["minReplicas"] == 0 and not any(metric["type"] in ("Object", "External") for metric in spec["metrics"]):
        detail = "must specify at least one Object or External metric to support scaling to zero replicas"
        yield errors.forbidden(path / "metrics", detail)


def _validate_bounds(spec: JsonObject, path: FieldPath, scope: SpecScope) -> Iterator[FieldError]:
    minimum, maximum = spec["minReplicas"], spec["maxReplicas"]
    lowest = 0 if scope.kube.has(Feature.HPA_SCALE_TO_ZERO) or scope.old_spec.get("minReplicas") == 0 else 1
    if minimum < lowest:
        yield errors.invalid(path / "minReplicas", minimum, f"must be greater than or equal to {lowest}")
    if maximum == 0 and scope.kube.has(Feature.HPA_MAX_REPLICAS_REQUIRED):
        detail = "" if scope.kube.has(Feature.DECLARATIVE_ERRORS) else "must be set and greater than 0"
        yield errors.required(path / "maxReplicas", detail)
    elif maximum <= 0:
        bound = "or equal to 1" if scope.kube.has(Feature.HPA_MAX_REPLICAS_REQUIRED) else "0"
        yield errors.invalid(path / "maxReplicas", maximum, f"must be greater than {bound}")


def _validate_order(spec: JsonObject, path: FieldPath, _scope: SpecScope) -> Iterator[FieldError]:
    if spec["maxReplicas"] < spec["minReplicas"]:
        yield errors.invalid(
            path / "maxReplicas", spec["maxReplicas"], "must be greater than or equal to `minReplicas`"
        )


_SPEC: Final = all_of(
    declared(_validate_bounds),
    _validate_order,
    struct(scaleTargetRef=_validate_target, metrics=each(metrics.validate_metric)),
    _validate_scale_to_zero,
    struct(behavior=BEHAVIOR),
)
_STATUS: Final = struct(
    non_negative("currentReplicas", "desiredReplicas"), conditions=each(non_negative("observedGeneration"))
)


class HorizontalPodAutoscalerStrategy(BuiltinStrategy):
    """Defaults and validates HorizontalPodAutoscalers, and defines their ``kubectl get`` columns."""

    metadata_rules = MetadataRules(standard_finalizers=True)
    status_check = staticmethod(_STATUS)

    def __init__(self, info: ResourceInfo, kind: BuiltinKind) -> None:
        super().__init__(info, kind)
        self.tracks_generation = self.kube.has(Feature.HPA_GENERATION)

    @override
    def keeps_empty_values(self, obj: JsonObject) -> bool:
        return "behavior" in obj["spec"]  # An empty list of policies gets no default.

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        obj["metadata"] = without_conversion_annotations(obj["metadata"])
        set_missing(obj["spec"], minReplicas=1)
        obj["spec"]["metrics"] = obj["spec"].get("metrics") or [metrics.cpu_metric(_DEFAULT_CPU_UTILIZATION)]
        if "behavior" in obj["spec"]:
            set_behavior_defaults(obj["spec"]["behavior"])

    @override
    def validate_object(self, obj: JsonObject) -> Iterable[FieldError]:
        return _SPEC(obj["spec"], SPEC, SpecScope(self.kube, {}))

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return _SPEC(new["spec"], SPEC, SpecScope(self.kube, old["spec"]))

    @override
    def table(self) -> Table:
        return autoscaler_table(self.to_storage)
