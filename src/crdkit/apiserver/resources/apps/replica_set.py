"""Defaults, validation, warnings and table columns for ReplicaSets (apps/v1)."""

from typing import Final, override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN
from crdkit.apiserver.resources.builtin.checks import non_negative
from crdkit.apiserver.resources.builtin.rules import all_of
from crdkit.apiserver.resources.core.workloads import columns
from crdkit.apiserver.resources.core.workloads.pod_groups import GROUP_ANNOTATIONS
from crdkit.apiserver.resources.core.workloads.strategy import WorkloadStrategy
from crdkit.apiserver.resources.core.workloads.validation import (
    REPLICA_SET_STATUS,
    long_running,
    required_selector,
    validate_pod_template,
)

SELECTOR_AND_TEMPLATE: Final = required_selector(
    "deployment", validate_pod_template, long_running("ReplicaSet"), malformed="invalid label selector"
)
"""The rules that ReplicaSets share with Deployments. kube-apiserver uses the same messages for both."""
_SPEC: Final = all_of(non_negative("replicas", "minReadySeconds"), SELECTOR_AND_TEMPLATE)


class ReplicaSetStrategy(WorkloadStrategy):
    """Defaults and validates ReplicaSets, and defines their ``kubectl get`` columns."""

    group_annotations = GROUP_ANNOTATIONS
    immutable_paths = ("spec.selector",)
    spec_check = staticmethod(_SPEC)
    status_check = staticmethod(REPLICA_SET_STATUS)
    table_columns = (NAME_COLUMN, *columns.REPLICA_COLUMNS, AGE_COLUMN)

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        obj["spec"].setdefault("replicas", 1)
