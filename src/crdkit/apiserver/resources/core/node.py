"""Defaults, validation, warnings and table columns for Nodes (core/v1)."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, STATUS
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.metadata import METADATA_PATH
from crdkit.apiserver.registry.strategy import FieldGetter
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, TableColumn, column
from crdkit.apiserver.resources.builtin.checks import POSITIVE, QUALIFIED_NAME, max_items
from crdkit.apiserver.resources.builtin.declarative import as_promoted, declared
from crdkit.apiserver.resources.builtin.field_types.cidrs import cidr_warnings, parse_cidr, validate_cidr
from crdkit.apiserver.resources.builtin.field_types.resource_lists import round_up, validate_resource_quantity
from crdkit.apiserver.resources.builtin.fields import items, string_field
from crdkit.apiserver.resources.builtin.rules import (
    Required,
    Scope,
    all_of,
    distinct,
    each,
    first_failure,
    repeated,
    struct,
)
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.builtin.updates import drop_unless_stored
from crdkit.apiserver.resources.core.pod.validation.scheduling import TAINT_EFFECT, validate_taint_value

_ROLE_PREFIX: Final = "node-role.kubernetes.io/"
_FEATURE_NAME: Final = re.compile(r"[A-Z][a-zA-Z0-9]*(/[a-zA-Z][a-zA-Z0-9]*)*")
_RESOURCE_LISTS: Final = ("capacity", "allocatable")


def _status_cell(node: JsonObject) -> str:
    conditions = {condition["type"]: condition["status"] for condition in node["status"].get("conditions", ())}
    state = {None: "Unknown", "True": "Ready"}.get(conditions.get("Ready"), "NotReady")
    return f"{state},SchedulingDisabled" if node["spec"].get("unschedulable") else state


def _roles_cell(node: JsonObject) -> str:
    labels = node["metadata"].get("labels") or {}
    roles = {key.removeprefix(_ROLE_PREFIX) for key in labels if key.startswith(_ROLE_PREFIX)}
    return ",".join(sorted({*roles, labels.get("kubernetes.io/role", "")} - {""})) or "<none>"


def _address_cell(address_type: str, node: JsonObject) -> str:
    addresses = node["status"].get("addresses", ())
    return next((item["address"] for item in addresses if item["type"] == address_type), "<none>")


def _info_column(name: str, description: str, field: str) -> TableColumn:
    return column(name, description, lambda node: node["status"]["nodeInfo"][field] or "<unknown>", wide=True)


class NodeStrategy(BuiltinStrategy):
    """Defaults and validates Nodes, and defines their ``kubectl get`` columns."""

    metadata_rules = CORE_METADATA_RULES
    keeps_status_on_create = True
    table_columns = (
        NAME_COLUMN,
        column("Status", "Whether the node is ready and accepts new pods.", _status_cell),
        column("Roles", "The roles that the node's labels declare.", _roles_cell),
        AGE_COLUMN,
        column("Version", "The version of the kubelet.", string_field("status.nodeInfo.kubeletVersion")),
        column("Internal-IP", "The first internal address.", partial(_address_cell, "InternalIP"), wide=True),
        column("External-IP", "The first external address.", partial(_address_cell, "ExternalIP"), wide=True),
        _info_column("OS-Image", "The operating system release.", "osImage"),
        _info_column("Kernel-Version", "The kernel release.", "kernelVersion"),
        _info_column("Container-Runtime", "The container runtime and its version.", "containerRuntimeVersion"),
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        spec, status = obj["spec"], obj["status"]
        if "capacity" in status:
            status.setdefault("allocatable", dict(status["capacity"]))
        for name in _RESOURCE_LISTS:
            round_up(status.get(name))
        if "podCIDR" in spec and spec.get("podCIDRs", [])[:1] != [spec["podCIDR"]]:
            spec["podCIDRs"] = [spec["podCIDR"]]
        elif "podCIDRs" in spec:
            spec["podCIDR"] = spec["podCIDRs"][0]

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        self.prepare_for_update(obj, {"spec": {}, "status": {}})

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        drop_unless_stored(new["spec"], old["spec"], "configSource")
        drop_unless_stored(new["status"], old["status"], "config")

    @override
    def prepare_for_status_update(self, new: JsonObject, old: JsonObject) -> None:
        self.prepare_for_update(new, old)

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        yield from _validate_taints(obj["spec"].get("taints", []), self.scope)
        yield from _validate_resources(obj["status"])
        yield from _SWAP(obj["status"]["nodeInfo"].get("swap", {}), METADATA_PATH / "nodeSwapStatus", self.scope)
        yield from _validate_declared_features(obj["status"])
        yield from _validate_pod_cidrs(obj["spec"].get("podCIDRs", []), self.scope)
        yield from _PREEMPTION(obj["spec"].get("podPreemptionPolicy", {}), SPEC / "podPreemptionPolicy", self.scope)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        yield from self.validate_status_update(new, old)
        spec, old_spec = new["spec"], old["spec"]
        if "podCIDRs" in old_spec and spec.get("podCIDRs") != old_spec["podCIDRs"]:
            yield _changed_pod_cidrs(spec, self.kube)
        if "providerID" in old_spec and spec.get("providerID") != old_spec["providerID"]:
            yield from as_promoted([_changed_provider_id(spec, self.kube)], self.kube)
        yield from _validate_taints(spec.get("taints", []), self.scope)  # kube-apiserver reports these twice.
        if spec.get("externalID") != old_spec.get("externalID"):
            yield errors.forbidden(SPEC / "externalID", "may not be updated")

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from _validate_resources(new["status"])
        yield from _validate_declared_features(new["status"])
        addresses = new["status"].get("addresses", [])
        for index, _ in repeated((address["type"], address["address"]) for address in addresses):
            value = error_value("core.v1.NodeAddress", addresses[index], self.kube)
            yield errors.duplicate((STATUS / "addresses").index(index), value)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        if "externalID" in new["spec"]:
            yield field_warning(SPEC / "externalID", "this field is deprecated, and is unused by Kubernetes")
        for index, cidr in enumerate(new["spec"].get("podCIDRs", ())):
            yield from cidr_warnings(cidr, (SPEC / "podCIDRs").index(index))

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        return {"spec.unschedulable": lambda obj: "true" if obj["spec"].get("unschedulable") else "false"}


_PREEMPTION: Final = struct(
    disableResizePreemption=declared(first_failure(max_items(20), all_of(each(QUALIFIED_NAME), distinct)))
)
_SWAP: Final = struct(capacity=POSITIVE)
_TAINT: Final = struct(key=QUALIFIED_NAME, value=validate_taint_value, effect=Required(TAINT_EFFECT))


def _validate_taints(taints: list[JsonObject], scope: Scope) -> Iterator[FieldError]:
    duplicates = dict(repeated((taint["key"], taint["effect"]) for taint in taints))
    for index, taint in enumerate(taints):
        path = (METADATA_PATH / "taints").index(index)
        yield from _TAINT(taint, path, scope)
        if index in duplicates:
            error = errors.duplicate(path, error_value("core.v1.Taint", taint, scope.kube))
            yield replace(error, detail="taints must be unique by key and effect pair")


def _validate_resources(status: JsonObject) -> Iterator[FieldError]:
    for section in _RESOURCE_LISTS:
        for name, value in status.get(section, {}).items():
            yield from validate_resource_quantity(name, value, STATUS / section / name)


def _changed_pod_cidrs(spec: JsonObject, kube: KubeVersion) -> FieldError:
    if "podCIDRs" not in spec and kube.has(Feature.MORE_DECLARATIVE_ERRORS):
        return errors.invalid(SPEC / "podCIDRs", None, "field cannot be cleared once set")
    return errors.forbidden(SPEC / "podCIDRs", 'node updates may not change podCIDR except from "" to valid')


def _changed_provider_id(spec: JsonObject, kube: KubeVersion) -> FieldError:
    if not kube.has(Feature.IMMUTABLE_REFERENCE_WORDING):
        return errors.forbidden(SPEC / "providerID", 'node updates may not change providerID except from "" to valid')
    change = "modified" if "providerID" in spec else "cleared"
    return errors.invalid(SPEC / "providerID", None, f"field cannot be {change} once set")


def _validate_declared_features(status: JsonObject) -> Iterator[FieldError]:
    previous = None
    for name, path in items(status, "declaredFeatures", STATUS):
        if name == previous:
            yield errors.duplicate(path, name)
        elif previous and name < previous:
            yield errors.invalid(path, name, "list must be sorted alphabetically")
        if problem := _feature_name_problem(name):
            yield errors.invalid(path, name, f"invalid feature name {fmt.quote(name)}: {problem}")
        previous = name


def _feature_name_problem(name: str) -> str | None:
    if len(name.encode()) > 253:
        return "must be no more than 253 characters"
    if not _FEATURE_NAME.fullmatch(name):
        return (
            "must start with an UpperCamelCase segment, with subsequent segments separated by '/' (e.g., MyFeature or "
            "MyFeature/mySubFeature), and contain only alphanumeric characters and slashes"
        )
    return None


def _validate_pod_cidrs(cidrs: list[str], scope: Scope) -> Iterator[FieldError]:
    path = SPEC / "podCIDRs"
    yield from each(validate_cidr)(cidrs, path, scope)
    malformed = [index for index, cidr in enumerate(cidrs) if parse_cidr(cidr) is None]
    if malformed and len(cidrs) > 1:
        cause = f"invalid CIDR[{malformed[0]}]: <nil> (invalid CIDR address: {cidrs[malformed[0]]})"
        yield errors.internal(path, f"invalid PodCIDRs. failed to check with dual stack with error:{cause}")
    families = {parsed.version for cidr in cidrs if (parsed := parse_cidr(cidr))}
    if len(cidrs) > max(len(families), 1):
        yield errors.invalid(path, fmt.strings(cidrs), "may specify no more than one CIDR for each IP family")
