"""APIService (apiregistration.k8s.io/v1). The objects are stored, but no requests are proxied to their Services."""

from __future__ import annotations

import base64
from collections.abc import Iterator
from typing import Final

from typing_extensions import override

from crdkit.gocompat import fmt
from crdkit.meta import errors, time
from crdkit.meta.errors import FieldError
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table, column
from crdkit.registry.tables.table import Table
from crdkit.resources.apiregistration.availability import LOCAL_CONDITION, describe_availability
from crdkit.resources.builtin.checks import SPEC
from crdkit.resources.builtin.strategy import BuiltinStrategy, MetadataRules

_PRIORITY_LIMITS: Final = {"groupPriorityMinimum": 20000, "versionPriority": 1000}
_CONDITION_STATUSES: Final = ("True", "False", "Unknown")


class APIServiceStrategy(BuiltinStrategy):
    """Defaults and validates APIServices. One without ``spec.service`` is local and is marked Available on creation."""

    allow_unconditional_update = False
    metadata_rules = MetadataRules(create_checks_on_update=True)
    status_resets_metadata = True

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        if "service" in obj["spec"]:
            obj["spec"]["service"].setdefault("port", 443)

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        if "service" not in obj["spec"]:
            obj["status"] = {"conditions": [{**LOCAL_CONDITION, "lastTransitionTime": time.now()}]}

    @override
    def validate_name(self, name: str) -> list[str]:
        return names.path_segment(name)

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        spec, name = obj["spec"], obj["metadata"].get("name")
        group, version = spec.get("group", ""), spec.get("version", "")
        if name and name != (expected := f"{version}.{group}") and not self.validate_name(name):
            yield errors.invalid("metadata.name", name, f'must be `spec.version+"."+spec.group`: {fmt.quote(expected)}')
        if group:
            yield from (errors.invalid(SPEC / "group", group, reason) for reason in names.dns1123_subdomain(group))
        elif version != "v1":
            yield errors.required(SPEC / "group", "only v1 may have an empty group and it better be legacy kube")
        yield from (errors.invalid(SPEC / "version", version, reason) for reason in names.dns1035_label(version))
        for field, limit in _PRIORITY_LIMITS.items():
            if not 0 < spec[field] <= limit:
                yield errors.invalid(SPEC / field, spec[field], f"must be positive and less than {limit}")
        yield from _validate_remote(spec) if "service" in spec else _validate_local(spec)

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        for index, condition in enumerate(new["status"].get("conditions", ())):
            if condition["status"] not in _CONDITION_STATUSES:
                yield errors.not_supported(
                    f"status.conditions[{index}].status", condition["status"], _CONDITION_STATUSES
                )

    @override
    def table(self) -> Table:
        return build_table(
            NAME_COLUMN,
            column("Service", "The Service that hosts the API.", _service_cell),
            column("Available", "Whether the API can be reached.", describe_availability),
            AGE_COLUMN,
        )


def _validate_local(spec: JsonObject) -> Iterator[FieldError]:
    if "caBundle" in spec:
        size = f"{len(base64.b64decode(spec['caBundle']))} bytes"
        yield errors.invalid(SPEC / "caBundle", size, "local APIServices may not have a caBundle")
    if insecure := spec.get("insecureSkipTLSVerify"):
        yield errors.invalid(
            SPEC / "insecureSkipTLSVerify", insecure, "local APIServices may not have insecureSkipTLSVerify"
        )


def _validate_remote(spec: JsonObject) -> Iterator[FieldError]:
    service, path = spec["service"], SPEC / "service"
    yield from (errors.required(path / field) for field in ("namespace", "name") if field not in service)
    if not 1 <= service["port"] <= 65535:
        yield errors.invalid(
            path / "port", service["port"], "port is not valid: must be between 1 and 65535, inclusive"
        )
    if (insecure := spec.get("insecureSkipTLSVerify")) and "caBundle" in spec:
        yield errors.invalid(SPEC / "insecureSkipTLSVerify", insecure, "may not be true if caBundle is present")


def _service_cell(obj: JsonObject) -> str:
    service = obj["spec"].get("service")
    return f"{service['namespace']}/{service['name']}" if service else "Local"
