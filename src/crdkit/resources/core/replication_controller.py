"""Defaults, validation, warnings and table columns for ReplicationControllers (core/v1)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from typing_extensions import override

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.selectors import structured_selectors
from crdkit.meta.types import JsonObject
from crdkit.registry.delete_options import ORPHAN
from crdkit.registry.strategy import FieldGetter
from crdkit.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table
from crdkit.registry.tables.table import Table
from crdkit.resources.builtin.checks import SPEC, non_negative, twice
from crdkit.resources.builtin.strategy import CORE_METADATA_RULES
from crdkit.resources.core.workloads import columns, validation
from crdkit.resources.core.workloads.strategy import TEMPLATE, WorkloadStrategy


class ReplicationControllerStrategy(WorkloadStrategy):
    """Defaults and validates ReplicationControllers, whose selector is a map of labels and may change."""

    metadata_rules = CORE_METADATA_RULES
    default_propagation = ORPHAN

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
    def validate_spec(self, obj: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        spec = obj["spec"]
        yield from non_negative(spec, SPEC, "minReadySeconds")
        if "selector" not in spec:
            yield errors.required(SPEC / "selector")
        yield from non_negative(spec, SPEC, "replicas")
        if "template" not in spec:
            yield errors.required(TEMPLATE)
            return
        yield from validation.validate_selector_matches(spec | {"selector": _label_selector(obj)}, self.kube)
        yield from self.validate_pod_template(obj, old)
        yield from validation.validate_long_running(spec, "ReplicationController")

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> list[FieldError]:
        return twice(self.validate_spec(new, old))

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        return validation.validate_replica_set_status(new["status"])

    @override
    def scale_selector(self, obj: JsonObject) -> str:
        return structured_selectors.to_string(_label_selector(obj))

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        return {"status.replicas": lambda obj: str(obj["status"]["replicas"])}

    @override
    def table(self) -> Table:
        return build_table(
            NAME_COLUMN,
            *columns.REPLICA_COLUMNS,
            AGE_COLUMN,
            *columns.container_columns(self.pod_template),
            columns.selector_column(self.scale_selector),
        )


def _label_selector(obj: JsonObject) -> JsonObject:
    return {"matchLabels": obj["spec"].get("selector")}
