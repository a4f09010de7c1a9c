"""Defaults, validation, warnings and table columns for StatefulSets (apps/v1)."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.resources.builtin.checks import (
    ANNOTATIONS,
    DNS_LABEL,
    LABELS,
    NON_NEGATIVE,
    invalid_if,
    non_negative,
    one_of,
)
from crdkit.apiserver.resources.builtin.declarative import as_promoted
from crdkit.apiserver.resources.builtin.field_types.claim_spec import (
    CLAIM_SPEC,
    claim_spec_warnings,
    set_claim_spec_defaults,
)
from crdkit.apiserver.resources.builtin.field_types.percentages import (
    INT_OR_STRING,
    is_zero,
    validate_at_most_100_percent,
    validate_count_or_percentage,
)
from crdkit.apiserver.resources.builtin.field_types.resource_lists import round_up
from crdkit.apiserver.resources.builtin.fields import items, set_missing
from crdkit.apiserver.resources.builtin.rules import Check, all_of, each, since, struct, unless_empty
from crdkit.apiserver.resources.core.workloads import columns
from crdkit.apiserver.resources.core.workloads.strategy import WorkloadStrategy
from crdkit.apiserver.resources.core.workloads.validation import (
    WorkloadScope,
    long_running,
    replica_counts,
    required_selector,
    validate_pod_template,
)

_RETENTION: Final = "persistentVolumeClaimRetentionPolicy"
_IMMUTABLE: Final = ("spec.selector", "spec.volumeClaimTemplates", "spec.serviceName", "spec.podManagementPolicy")


def _as_deployed(spec: JsonObject) -> JsonObject:
    """Return a copy of a StatefulSet's spec whose pod template is adjusted for validation.

    A volume is added for each volumeClaimTemplate, so that containers can mount it. ``hostname`` and ``subdomain``
    are removed, because the controller overwrites them.
    """
    template: JsonObject = spec["template"]
    pod_spec = {name: value for name, value in template["spec"].items() if name not in ("hostname", "subdomain")}
    claims = dict.fromkeys(claim["metadata"].get("name", "") for claim in spec.get("volumeClaimTemplates", ()))
    pod_spec["volumes"] = [
        *({"name": name, "persistentVolumeClaim": {"claimName": name}} for name in claims),
        *(volume for volume in pod_spec.get("volumes", ()) if volume["name"] not in claims),
    ]
    return spec | {"template": template | {"spec": pod_spec}}


def _validate_template(spec: JsonObject, path: FieldPath, scope: WorkloadScope) -> Iterator[FieldError]:
    if scope.kube.has(Feature.STATEFUL_SET_VALIDATES_TEMPLATES):
        old_spec = scope.old_spec and _as_deployed(scope.old_spec)
        yield from validate_pod_template(_as_deployed(spec), path, replace(scope, old_spec=old_spec))
    yield from _TEMPLATE_METADATA(spec["template"]["metadata"], path / "template", scope)


def _validate_strategy(strategy: JsonObject, path: FieldPath, scope: WorkloadScope) -> Iterator[FieldError]:
    recreates = scope.old_spec.get("updateStrategy", {}).get("type") == "Recreate"
    can_recreate = recreates or scope.kube.has(Feature.STATEFUL_SET_RECREATE)
    if strategy["type"] == "RollingUpdate":
        yield from _ROLLING_UPDATE(strategy.get("rollingUpdate", {}), path / "rollingUpdate", scope)
    elif strategy["type"] != "OnDelete" and not (strategy["type"] == "Recreate" and can_recreate):
        value = error_value("apps.v1.StatefulSetUpdateStrategy", strategy, scope.kube)
        supported = "'RollingUpdate', 'OnDelete', or 'Recreate'" if can_recreate else "'RollingUpdate' or 'OnDelete'"
        yield errors.invalid(path, value, f"must be {supported}")
    elif "rollingUpdate" in strategy:
        value = error_value("apps.v1.RollingUpdateStatefulSetStrategy", strategy["rollingUpdate"], scope.kube)
        yield errors.invalid(path / "rollingUpdate", value, "only allowed for updateStrategy 'RollingUpdate'")


def _on_create(check: Check) -> Check:
    return lambda value, path, scope: () if scope.old_spec else check(value, path, scope)


_TEMPLATE_METADATA: Final = struct(labels=LABELS, annotations=ANNOTATIONS)
_NOT_ZERO: Final = invalid_if(is_zero, "cannot be 0", INT_OR_STRING)
_ROLLING_UPDATE: Final = struct(
    partition=NON_NEGATIVE, maxUnavailable=all_of(validate_count_or_percentage, _NOT_ZERO, validate_at_most_100_percent)
)
_RETENTION_POLICY: Final = one_of("Retain", "Delete")
_SPEC: Final = struct(
    required_selector("statefulset", _validate_template, malformed=""),
    long_running("StatefulSet"),
    podManagementPolicy=invalid_if(
        lambda policy: policy not in ("OrderedReady", "Parallel"), "must be 'OrderedReady' or 'Parallel'"
    ),
    updateStrategy=_validate_strategy,
    persistentVolumeClaimRetentionPolicy=struct(whenDeleted=_RETENTION_POLICY, whenScaled=_RETENTION_POLICY),
    volumeClaimTemplates=_on_create(since(Feature.STATEFUL_SET_VALIDATES_TEMPLATES, each(struct(spec=CLAIM_SPEC)))),
    replicas=NON_NEGATIVE,
    minReadySeconds=NON_NEGATIVE,
    ordinals=struct(start=NON_NEGATIVE),
    serviceName=_on_create(unless_empty(DNS_LABEL)),
)
_SUBSETS: Final = ("readyReplicas", "currentReplicas", "updatedReplicas", "availableReplicas")
_STATUS: Final = all_of(
    non_negative("replicas", *_SUBSETS, "observedGeneration", "collisionCount"),
    replica_counts(*_SUBSETS, ready_label="status.readyReplicas"),
)


class StatefulSetStrategy(WorkloadStrategy):
    """Defaults and validates StatefulSets, and defines their ``kubectl get`` columns."""

    validate_name = staticmethod(names.dns1123_label)
    spec_check = staticmethod(_SPEC)
    status_check = staticmethod(_STATUS)

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        spec, strategy = obj["spec"], obj["spec"]["updateStrategy"]
        set_missing(spec, replicas=1, revisionHistoryLimit=10, podManagementPolicy="OrderedReady")
        set_missing(spec.setdefault(_RETENTION, {}), whenDeleted="Retain", whenScaled="Retain")
        if "type" not in strategy:
            set_missing(strategy, type="RollingUpdate", rollingUpdate={})
        if strategy["type"] == "RollingUpdate" and "rollingUpdate" in strategy:
            strategy["rollingUpdate"].setdefault("partition", 0)
            if is_enabled("MaxUnavailableStatefulSet", self.kube):
                strategy["rollingUpdate"].setdefault("maxUnavailable", 1)
        for claim in spec.get("volumeClaimTemplates", ()):
            claim.update(apiVersion="v1", kind="PersistentVolumeClaim")
            claim["status"].setdefault("phase", "Pending")
            for name in ("capacity", "allocatedResources"):
                round_up(claim["status"].get(name))
            set_claim_spec_defaults(claim["spec"])

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_spec(new, old)
        changes = self.validate_unchanged(new, old, *_IMMUTABLE)
        if self.kube.has(Feature.STATEFUL_SET_IMMUTABLE_FIELDS):
            yield from as_promoted(changes, self.kube)
        elif any(changes):
            yield errors.forbidden(
                SPEC,
                "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', "
                f"'updateStrategy', 'revisionHistoryLimit', '{_RETENTION}' and 'minReadySeconds' are forbidden",
            )

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        yield from super().warnings(new, old)
        for claim, path in items(new["spec"], "volumeClaimTemplates", SPEC):
            yield from claim_spec_warnings(claim["spec"], path / "Spec" if old else path)
        if new["spec"]["revisionHistoryLimit"] < 0:
            yield (
                field_warning(
                    SPEC / "revisionHistoryLimit",
                    "a negative value retains all historical revisions; a value >= 0 is recommended",
                )
            )

    @override
    def table(self) -> Table:
        return build_table(NAME_COLUMN, columns.READY_COLUMN, AGE_COLUMN, *columns.container_columns(self.pod_template))
