"""Validation, warnings and table columns for Ingresses (networking.k8s.io/v1)."""

from collections.abc import Iterable, Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.cells import abbreviate
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, invalid_if, one_of, string_format, versioned_format
from crdkit.apiserver.resources.builtin.field_types.addresses import validate_port
from crdkit.apiserver.resources.builtin.rules import Always, Required, Scope, all_of, each, struct
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.core.service.common import (
    NOT_AN_IP,
    ingress_point_warnings,
    load_balancer_addresses,
    service_name_problems,
    validate_ingress_points,
)
from crdkit.apiserver.resources.networking.ingress_class import CLASS_ANNOTATION, OBJECT_REFERENCE


def _validate_service_backend(service: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate the Service name and port in an Ingress backend. ``path`` is the field path of the whole backend."""
    yield from _SERVICE(service, path / "service", scope)
    port = service["port"]
    if not port:
        yield errors.required(path, "port name or number is required")
    elif len(port) > 1:
        yield errors.invalid(path, "", "cannot set both port name & port number")
    else:
        yield from _BACKEND_PORT(port, path / "service" / "port", scope)


def _validate_backend(backend: JsonObject, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    if not backend:
        return [errors.invalid(path, "", "resource or service backend is required")]
    if len(backend) > 1:
        return [errors.invalid(path, "", "cannot set both resource and service backends")]
    if "resource" in backend:
        return OBJECT_REFERENCE(backend["resource"], path / "resource", scope)
    return _validate_service_backend(backend["service"], path, scope)


def _literal_path_problems(url_path: str) -> Iterator[str]:
    yield from (f"must not contain '{part}'" for part in ("//", "/./", "/../", "%2f", "%2F") if part in url_path)
    yield from (f"cannot end with '{suffix}'" for suffix in ("/..", "/.") if url_path.endswith(suffix))


def _validate_http_path(http_path: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if http_path["pathType"] is not None:
        yield from _PATH_TYPES.get(http_path["pathType"], _KNOWN_PATH_TYPE)(http_path, path, scope)
        yield from _validate_backend(http_path["backend"], path / "backend", scope)
    else:
        yield errors.required(path / "pathType", "pathType must be specified")


_SERVICE: Final = struct(name=Required(versioned_format(service_name_problems)))
_BACKEND_PORT: Final = struct(name=validate_port, number=validate_port)
_ABSOLUTE: Final = invalid_if(lambda url_path: not url_path.startswith("/"), "must be an absolute path")
_LITERAL_PATH: Final = struct(path=Always(_ABSOLUTE, string_format(_literal_path_problems)))
_PATH_TYPES: Final = {"Exact": _LITERAL_PATH, "ImplementationSpecific": struct(path=_ABSOLUTE), "Prefix": _LITERAL_PATH}
_KNOWN_PATH_TYPE: Final = struct(pathType=one_of(*_PATH_TYPES))
_HOST: Final = string_format(
    lambda host: names.wildcard_subdomain(host) if "*" in host else names.dns1123_subdomain(host)
)
_SPEC: Final = struct(
    defaultBackend=_validate_backend,
    rules=each(struct(host=all_of(NOT_AN_IP, _HOST), http=struct(paths=Required(each(_validate_http_path))))),
    tls=each(struct(hosts=each(_HOST), secretName=DNS_SUBDOMAIN)),
    ingressClassName=DNS_SUBDOMAIN,
)


def _hosts_cell(obj: JsonObject) -> str:
    hosts = [rule["host"] for rule in obj["spec"].get("rules", ()) if "host" in rule]
    return abbreviate(hosts, len(hosts)) or "*"


class IngressStrategy(BuiltinStrategy):
    """Validates Ingresses, and defines their ``kubectl get`` columns."""

    tracks_generation = True
    metadata_rules = CORE_METADATA_RULES
    table_columns = (
        NAME_COLUMN,
        column("Class", "The IngressClass.", lambda obj: obj["spec"].get("ingressClassName", "<none>")),
        column("Hosts", "The host names in the rules.", _hosts_cell),
        column("Address", "The addresses of the load balancer.", lambda obj: ",".join(load_balancer_addresses(obj))),
        column("Ports", "The open ports.", lambda obj: "80, 443" if "tls" in obj["spec"] else "80"),
        AGE_COLUMN,
    )

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        yield from self._validate_spec(obj["spec"])
        annotated = annotations_of(obj).get(CLASS_ANNOTATION)
        if annotated is not None and obj["spec"].get("ingressClassName", annotated) != annotated:
            detail = "must match `ingressClassName` when both are specified"
            yield errors.invalid(ROOT / "annotations" / CLASS_ANNOTATION, annotated, detail)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return () if new["spec"] == old["spec"] else self._validate_spec(new["spec"])

    def _validate_spec(self, spec: JsonObject) -> Iterator[FieldError]:
        if "rules" not in spec and "defaultBackend" not in spec:
            value = error_value("[]networking.v1.IngressRule", None, self.kube)
            yield errors.invalid(SPEC, value, "either `defaultBackend` or `rules` must be specified")
        yield from _SPEC(spec, SPEC, self.scope)

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return validate_ingress_points(new, old, self.scope)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        annotated = CLASS_ANNOTATION in annotations_of(new)
        if old is None and annotated and "ingressClassName" not in new["spec"]:
            yield f"annotation \"{CLASS_ANNOTATION}\" is deprecated, please use 'spec.ingressClassName' instead"

    @override
    def status_warnings(self, new: JsonObject, old: JsonObject) -> Iterable[str]:
        return ingress_point_warnings(new)
