"""StorageVersionMigration (storagemigration.k8s.io): a request to rewrite objects in their storage version."""

import re
from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, STATUS
from crdkit.apimachinery.meta.status import GroupResource
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import column, object_name
from crdkit.apiserver.registry.tables.table import NAME
from crdkit.apiserver.resources.builtin.checks import DNS_1035_LABEL, DNS_SUBDOMAIN
from crdkit.apiserver.resources.builtin.field_types.conditions import validate_conditions
from crdkit.apiserver.resources.builtin.rules import Required, struct, unless_empty
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy

RUNNING: Final = "Running"
SUCCEEDED: Final = "Succeeded"
FAILED: Final = "Failed"

_RESOURCE_NAME: Final = Required(DNS_1035_LABEL, detail="resource is required to be set")
_SPEC: Final = struct(resource=struct(resource=_RESOURCE_NAME, group=unless_empty(DNS_SUBDOMAIN)))
_CONDITIONS: Final = STATUS / "conditions"
_RESOURCE_VERSION: Final = re.compile(r"[1-9][0-9]*+")


class StorageVersionMigrationStrategy(BuiltinStrategy):
    """Validates StorageVersionMigrations, and defines their ``kubectl get`` columns."""

    metadata_rules = CORE_METADATA_RULES
    allow_unconditional_update = False
    status_resets_metadata = True
    spec_check = staticmethod(_SPEC)
    table_columns = (
        column("Name", NAME.description, object_name),
        column("Resource", "The resource being rewritten.", lambda obj: str(GroupResource(**obj["spec"]["resource"]))),
        column("Status", "The latest true condition.", lambda obj: ["Unknown", *_true_conditions(obj)][-1]),
    )

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        if new["spec"] != old["spec"]:
            yield errors.invalid(SPEC, {"Resource": new["spec"]["resource"]}, "field is immutable")

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        conditions, version = new["status"].get("conditions"), new["status"].get("resourceVersion", "")
        is_required = not self.kube.has(Feature.MIGRATION_OPTIONAL_VERSION)
        if (version or is_required) and not _RESOURCE_VERSION.fullmatch(version):
            yield errors.invalid(STATUS / "resourceVersion", version, f"resource version is not well formed: {version}")
        yield from validate_conditions(conditions or [], _CONDITIONS, self.scope)
        if old["status"].get("resourceVersion", "") not in ("", version):
            yield errors.invalid(STATUS / "resourceVersion", version, "field is immutable")
        for message in _contradictions(new, old):
            yield errors.invalid(_CONDITIONS, conditions and [fmt.Ordered(item) for item in conditions], message)


def _true_conditions(migration: JsonObject) -> list[str]:
    conditions = migration.get("status", {}).get("conditions") or ()
    return [condition["type"] for condition in conditions if condition["status"] == "True"]


def _contradictions(new: JsonObject, old: JsonObject) -> Iterator[str]:
    succeeded, failed, running = (is_true(new, condition_type) for condition_type in (SUCCEEDED, FAILED, RUNNING))
    if succeeded and failed:
        yield "Both success and failed conditions cannot be true at the same time"
    if succeeded and running:
        yield "Running condition cannot be true when success condition is true"
    if failed and running:
        yield "Running condition cannot be true when failed condition is true"
    if is_true(old, SUCCEEDED) and not succeeded:
        yield "Success condition cannot be set to false once it is true"
    if is_true(old, FAILED) and not failed:
        yield "Failed condition cannot be set to false once it is true"
