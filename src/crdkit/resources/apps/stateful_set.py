"""Defaults, validation, warnings and table columns for StatefulSets (apps/v1)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from typing_extensions import override

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.features import Feature
from crdkit.meta.paths import FieldPath
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names, objectmeta
from crdkit.meta.version import KubeVersion
from crdkit.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table
from crdkit.registry.tables.table import Table
from crdkit.resources.builtin.checks import SPEC, STATUS, enum_field, immutable, non_negative
from crdkit.resources.builtin.field_types import percentages
from crdkit.resources.builtin.field_types.claim_spec import (
    claim_spec_warnings,
    set_claim_spec_defaults,
    validate_claim_spec,
)
from crdkit.resources.builtin.fields import set_missing
from crdkit.resources.core.workloads import columns, validation
from crdkit.resources.core.workloads.strategy import TEMPLATE, WorkloadStrategy
from crdkit.scheme.error_values import error_value

_CLAIMS: Final = SPEC / "volumeClaimTemplates"
_RETENTION: Final = "persistentVolumeClaimRetentionPolicy"
_IMMUTABLE_FIELDS: Final = {
    "selector": "*meta.v1.LabelSelector",
    "volumeClaimTemplates": "[]core.v1.PersistentVolumeClaim",
    "serviceName": "string",
    "podManagementPolicy": "string",
}


class StatefulSetStrategy(WorkloadStrategy):
    """Defaults and validates StatefulSets, and defines their ``kubectl get`` columns."""

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        spec, strategy = obj["spec"], obj["spec"]["updateStrategy"]
        set_missing(spec, replicas=1, revisionHistoryLimit=10, podManagementPolicy="OrderedReady")
        set_missing(spec.setdefault(_RETENTION, {}), whenDeleted="Retain", whenScaled="Retain")
        if "type" not in strategy:
            set_missing(strategy, type="RollingUpdate", rollingUpdate={})
        if "rollingUpdate" in strategy:
            strategy["rollingUpdate"].setdefault("partition", 0)
            if self.kube.has(Feature.STATEFUL_SET_MAX_UNAVAILABLE):
                strategy["rollingUpdate"].setdefault("maxUnavailable", 1)
        for claim in _claims(obj):
            claim.update(apiVersion="v1", kind="PersistentVolumeClaim")
            claim["status"].setdefault("phase", "Pending")
            set_claim_spec_defaults(claim["spec"])

    @override
    def drop_disabled_fields(self, new: JsonObject, old: JsonObject | None) -> None:
        super().drop_disabled_fields(new, old)
        in_use = old and "maxUnavailable" in old["spec"]["updateStrategy"].get("rollingUpdate", {})
        if not in_use and not self.kube.has(Feature.STATEFUL_SET_MAX_UNAVAILABLE):
            new["spec"]["updateStrategy"].get("rollingUpdate", {}).pop("maxUnavailable", None)

    @override
    def validate_name(self, name: str) -> list[str]:
        return names.dns1123_label(name)

    @override
    def validate_spec(self, obj: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        spec, kube = obj["spec"], self.kube
        yield from _validate_policies(spec, kube)
        if old is None and kube.has(Feature.STATEFUL_SET_VALIDATES_TEMPLATES):
            for position, claim in enumerate(_claims(obj)):
                yield from validate_claim_spec(claim["spec"], _CLAIMS.index(position) / "spec", kube)
        yield from non_negative(spec, SPEC, "replicas", "minReadySeconds")
        yield from non_negative(spec.get("ordinals", {}), SPEC / "ordinals", "start")
        if old is None and (service := spec["serviceName"]):
            yield from (
                errors.invalid(SPEC / "serviceName", service, detail) for detail in names.dns1123_label(service)
            )
        yield from validation.validate_selector(spec, kube)
        yield from validation.validate_selector_not_empty(spec, "statefulset", kube)
        if validation.has_malformed_selector(spec, kube):
            yield validation.invalid_selector(spec, "", kube)
        else:
            yield from validation.validate_selector_matches(spec, kube)
            yield from self.validate_pod_template(obj, old)
        yield from validation.validate_long_running(spec, "StatefulSet")

    @override
    def validate_pod_template(self, obj: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        if self.kube.has(Feature.STATEFUL_SET_VALIDATES_TEMPLATES):
            yield from super().validate_pod_template(_as_deployed(obj), old and _as_deployed(old))
        metadata = self.pod_template(obj)["metadata"]
        yield from objectmeta.check_labels(metadata.get("labels", {}), TEMPLATE / "labels", self.kube)
        yield from objectmeta.check_annotations(metadata.get("annotations", {}), TEMPLATE / "annotations", self.kube)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_spec(new, old)
        if any(
            any(immutable(expression, new["spec"].get(name), old["spec"].get(name), SPEC / name, self.kube))
            for name, expression in _IMMUTABLE_FIELDS.items()
        ):
            yield errors.forbidden(
                SPEC,
                "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', "
                f"'updateStrategy', 'revisionHistoryLimit', '{_RETENTION}' and 'minReadySeconds' are forbidden",
            )

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        subsets = ("readyReplicas", "currentReplicas", "updatedReplicas", "availableReplicas")
        yield from non_negative(new["status"], STATUS, "replicas", *subsets, "observedGeneration", "collisionCount")
        yield from validation.validate_replica_counts(new["status"], subsets, "status.readyReplicas")
        yield from validation.validate_collision_count(new, old)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        yield from super().warnings(new, old)
        for position, claim in enumerate(_claims(new)):
            path = _CLAIMS.index(position)
            yield from claim_spec_warnings(claim["spec"], path / "Spec" if old else path)
        if new["spec"]["revisionHistoryLimit"] < 0:
            yield (
                "spec.revisionHistoryLimit: a negative value retains all historical revisions; "
                "a value >= 0 is recommended"
            )

    @override
    def table(self) -> Table:
        return build_table(NAME_COLUMN, columns.READY_COLUMN, AGE_COLUMN, *columns.container_columns(self.pod_template))


def _claims(obj: JsonObject) -> list[JsonObject]:
    return obj["spec"].get("volumeClaimTemplates") or []


def _as_deployed(obj: JsonObject) -> JsonObject:
    """Return a copy of a StatefulSet whose pod template is adjusted for validation.

    A volume is added for each volumeClaimTemplate, so that containers can mount it. ``hostname`` and ``subdomain``
    are removed, because the controller overwrites them.
    """
    template: JsonObject = obj["spec"]["template"]
    spec = {name: value for name, value in template["spec"].items() if name not in ("hostname", "subdomain")}
    claims = dict.fromkeys(claim["metadata"].get("name", "") for claim in _claims(obj))
    spec["volumes"] = [
        *({"name": name, "persistentVolumeClaim": {"claimName": name}} for name in claims),
        *(volume for volume in spec.get("volumes", ()) if volume["name"] not in claims),
    ]
    return obj | {"spec": obj["spec"] | {"template": template | {"spec": spec}}}


def _validate_policies(spec: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    if (policy := spec["podManagementPolicy"]) not in ("OrderedReady", "Parallel"):
        yield errors.invalid(SPEC / "podManagementPolicy", policy, "must be 'OrderedReady' or 'Parallel'")
    strategy, path = spec["updateStrategy"], SPEC / "updateStrategy"
    if strategy["type"] == "RollingUpdate":
        yield from _validate_rolling_update(strategy.get("rollingUpdate", {}), path / "rollingUpdate", kube)
    elif strategy["type"] != "OnDelete":
        value = error_value("apps.v1.StatefulSetUpdateStrategy", strategy, kube)
        yield errors.invalid(path, value, "must be 'RollingUpdate' or 'OnDelete'")
    elif "rollingUpdate" in strategy:
        value = error_value("apps.v1.RollingUpdateStatefulSetStrategy", strategy["rollingUpdate"], kube)
        yield errors.invalid(path / "rollingUpdate", value, "only allowed for updateStrategy 'RollingUpdate'")
    for name in ("whenDeleted", "whenScaled"):
        yield from enum_field(spec[_RETENTION], SPEC / _RETENTION, name, ["Retain", "Delete"])


def _validate_rolling_update(limits: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    yield from non_negative(limits, path, "partition")
    yield from percentages.validate(limits, path, "maxUnavailable", kube)
    if percentages.is_zero(limits.get("maxUnavailable", 1)):
        yield percentages.invalid(limits, path, "maxUnavailable", "cannot be 0", kube)
    yield from percentages.validate_at_most_100(limits, path, "maxUnavailable", kube)
