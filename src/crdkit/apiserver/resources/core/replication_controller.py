"""Defaults, validation, warnings and table columns for ReplicationControllers (core/v1)."""

from collections.abc import Iterable, Mapping
from typing import Final, override

from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.delete_options import ORPHAN
from crdkit.apiserver.registry.strategy import FieldGetter
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN
from crdkit.apiserver.resources.builtin.checks import NON_NEGATIVE
from crdkit.apiserver.resources.builtin.declarative import declared
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, first_failure, must_set, struct
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES
from crdkit.apiserver.resources.builtin.updates import twice_before
from crdkit.apiserver.resources.core.workloads import columns
from crdkit.apiserver.resources.core.workloads.strategy import WorkloadStrategy
from crdkit.apiserver.resources.core.workloads.validation import (
    REPLICA_SET_STATUS,
    long_running,
    validate_pod_template,
    validate_selector_matches,
)


def _validate_selector_matches(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    return validate_selector_matches(spec | {"selector": {"matchLabels": spec.get("selector")}}, path, scope)


_TEMPLATE: Final = all_of(_validate_selector_matches, validate_pod_template, long_running("ReplicationController"))
_SPEC: Final = all_of(
    struct(minReadySeconds=declared(NON_NEGATIVE), selector=Required(), replicas=declared(NON_NEGATIVE)),
    first_failure(must_set("template"), _TEMPLATE),
)


class ReplicationControllerStrategy(WorkloadStrategy):
    """Defaults and validates ReplicationControllers, whose selector is a map of labels and may change."""

    metadata_rules = CORE_METADATA_RULES
    default_propagation = ORPHAN
    spec_check = staticmethod(_SPEC)
    status_check = staticmethod(REPLICA_SET_STATUS)
    table_columns = (NAME_COLUMN, *columns.REPLICA_COLUMNS, AGE_COLUMN)

    @override
    def pod_template(self, obj: JsonObject) -> JsonObject:
        return obj["spec"].get("template") or {}

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        obj["spec"].setdefault("replicas", 1)
        if labels := self.pod_template(obj).get("metadata", {}).get("labels"):
            obj["spec"].setdefault("selector", dict(labels))
            obj["metadata"].setdefault("labels", dict(labels))

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> list[FieldError]:
        return twice_before(Feature.UPDATES_VALIDATED_ONCE, self.validate_spec(new, old), self.kube)

    @override
    def scale_selector(self, obj: JsonObject) -> str:
        return structured_selectors.to_string({"matchLabels": obj["spec"].get("selector")})

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        return {"status.replicas": lambda obj: str(obj["status"]["replicas"])}
