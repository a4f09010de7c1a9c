"""APIService (apiregistration.k8s.io/v1). `crdkit.apiserver.aggregation` acts on those that name a Service."""

import base64
from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors, time
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import METADATA, SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.apiregistration.availability import LOCAL_CONDITION, describe_availability
from crdkit.apiserver.resources.builtin.checks import DNS_1035_LABEL, DNS_SUBDOMAIN, between, one_of
from crdkit.apiserver.resources.builtin.rules import Always, Required, Scope, each, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules


def _service_cell(obj: JsonObject) -> str:
    service = obj["spec"].get("service")
    return f"{service['namespace']}/{service['name']}" if service else "Local"


def _validate_tls(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    is_local = "service" not in spec
    if is_local and "caBundle" in spec:
        size = f"{len(base64.b64decode(spec['caBundle']))} bytes"
        yield errors.invalid(path / "caBundle", size, "local APIServices may not have a caBundle")
    insecure, path = spec.get("insecureSkipTLSVerify"), path / "insecureSkipTLSVerify"
    if insecure and is_local:
        yield errors.invalid(path, insecure, "local APIServices may not have insecureSkipTLSVerify")
    elif insecure and "caBundle" in spec:
        yield errors.invalid(path, insecure, "may not be true if caBundle is present")


_PORT: Final = between(1, 65535, "port is not valid: must be between 1 and 65535, inclusive")
_SPEC: Final = struct(
    _validate_tls,
    group=DNS_SUBDOMAIN,
    version=Always(DNS_1035_LABEL),
    groupPriorityMinimum=between(1, 20000, "must be positive and less than 20000"),
    versionPriority=between(1, 1000, "must be positive and less than 1000"),
    service=struct(namespace=Required(), name=Required(), port=_PORT),
)
_STATUS: Final = struct(conditions=each(struct(status=one_of("True", "False", "Unknown"))))


class APIServiceStrategy(BuiltinStrategy):
    """Defaults and validates APIServices. One without ``spec.service`` is local and is marked Available on creation."""

    has_declarative_validation = False
    allow_unconditional_update = False
    metadata_rules = MetadataRules(create_checks_on_update=True)
    status_resets_metadata = True
    validate_name = staticmethod(names.path_segment)
    status_check = staticmethod(_STATUS)
    table_columns = (
        NAME_COLUMN,
        column("Service", "The Service that hosts the API.", _service_cell),
        column("Available", "Whether the API can be reached.", describe_availability),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        if "service" in obj["spec"]:
            obj["spec"]["service"].setdefault("port", 443)

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        if "service" not in obj["spec"]:
            obj["status"] = {"conditions": [{**LOCAL_CONDITION, "lastTransitionTime": time.now()}]}

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        spec, name = obj["spec"], obj["metadata"].get("name")
        group, version = spec.get("group", ""), spec.get("version", "")
        if name and name != (expected := f"{version}.{group}") and not self.validate_name(name):
            yield errors.invalid(
                METADATA / "name", name, f'must be `spec.version+"."+spec.group`: {fmt.quote(expected)}'
            )
        if not group and version != "v1":
            yield errors.required(SPEC / "group", "only v1 may have an empty group and it better be legacy kube")
        yield from _SPEC(spec, SPEC, self.scope)
