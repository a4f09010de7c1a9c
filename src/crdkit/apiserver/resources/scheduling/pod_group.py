"""Defaults, validation and table columns for PodGroups and CompositePodGroups."""

from collections.abc import Iterable, Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import SPEC, STATUS, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, DNS_SUBDOMAIN
from crdkit.apiserver.resources.builtin.declarative import as_declared, declared
from crdkit.apiserver.resources.builtin.field_types.conditions import validate_conditions
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, must_set, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy
from crdkit.apiserver.resources.scheduling.group_rules import (
    SCHEDULING,
    is_gang,
    named_items,
    validate_changes,
    validate_disruption,
)


def _validate_parent(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "parentCompositePodGroupName" in spec and "workloadRef" not in spec:
        yield errors.required(path / "workloadRef", "must be set when parentCompositePodGroupName is set")


_SPEC: Final = struct(
    SCHEDULING,
    parentCompositePodGroupName=DNS_SUBDOMAIN,
    workloadRef=struct(workloadName=Required(DNS_SUBDOMAIN), templateName=Required(DNS_LABEL)),
)
_STATUS: Final = struct(
    conditions=validate_conditions,
    resourceClaimStatuses=declared(named_items(4, struct(resourceClaimName=DNS_SUBDOMAIN))),
)


def _status_cell(group: JsonObject) -> str:
    conditions = {condition["type"]: condition for condition in group["status"].get("conditions", ())}
    if disruption := conditions.get("DisruptionTarget"):
        return str(disruption["reason"])
    if scheduled := conditions.get("PodGroupInitiallyScheduled"):
        return "Scheduled" if scheduled["status"] == "True" else "Unschedulable"
    return "Pending"


def _workload_cell(group: JsonObject) -> str:
    return str(reference["workloadName"]) if (reference := group["spec"].get("workloadRef")) else "<none>"


_COLUMNS: Final = (
    NAME_COLUMN,
    column("Policy", "How the group is scheduled.", lambda group: "Gang" if is_gang(group["spec"]) else "Basic"),
    column("Workload", "The Workload that has the group's template.", _workload_cell),
)


class _GroupStrategy(BuiltinStrategy):
    """The base class for both kinds of group."""

    allow_unconditional_update = False
    status_resets_metadata = True

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        obj["spec"].setdefault("disruptionMode", {"single": {}})

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return as_declared(validate_changes(new["spec"], old["spec"], SPEC, self.scope), self.kube)

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from _STATUS(new["status"], STATUS, self.scope)
        claims = {claim["name"] for claim in new["spec"].get("resourceClaims", ())}
        for index, status in enumerate(new["status"].get("resourceClaimStatuses", ())):
            if status["name"] not in claims:
                path = (STATUS / "resourceClaimStatuses").index(index) / "name"
                yield errors.invalid(path, status["name"], "must match the name of an entry in `spec.resourceClaims`")


class PodGroupStrategy(_GroupStrategy):
    """Defaults and validates PodGroups, whose pods are scheduled by one policy."""

    spec_check = staticmethod(all_of(_validate_parent, validate_disruption, declared(_SPEC)))
    table_columns = (*_COLUMNS, column("Status", "Whether the group has been scheduled.", _status_cell), AGE_COLUMN)

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        if is_enabled("PodGroupPreemptionPolicy", self.kube):  # Only 1.37 has this gate, and this default.
            obj["spec"].setdefault("preemptionPolicy", "PreemptLowerPriority")


class CompositePodGroupStrategy(_GroupStrategy):
    """Defaults and validates CompositePodGroups, whose members are groups."""

    spec_check = staticmethod(all_of(validate_disruption, declared(all_of(must_set("workloadRef"), _SPEC))))
    table_columns = (*_COLUMNS, AGE_COLUMN)
