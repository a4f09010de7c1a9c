"""Validates the spec and status of ResourceClaims, in the form that v1 and v1beta2 have."""

import re
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import STATUS, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apimachinery.scheme.types import json_fields
from crdkit.apiserver.resources.builtin.checks import (
    DNS_LABEL,
    DNS_SUBDOMAIN,
    LABEL_VALUE,
    POSITIVE,
    QUALIFIED_NAME,
    invalid_if,
    max_bytes,
    max_items,
    one_of,
)
from crdkit.apiserver.resources.builtin.declarative import declared, declared_immutable
from crdkit.apiserver.resources.builtin.field_types.cidrs import parse_cidr
from crdkit.apiserver.resources.builtin.field_types.conditions import validate_conditions
from crdkit.apiserver.resources.builtin.field_types.node_selectors import NODE_SELECTOR
from crdkit.apiserver.resources.builtin.field_types.resource_lists import NON_NEGATIVE_QUANTITY
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import (
    Required,
    Scope,
    all_of,
    each,
    first_failure,
    repeated,
    since,
    struct,
)
from crdkit.apiserver.resources.builtin.updates import immutable
from crdkit.apiserver.resources.resource.common import (
    BINDING_CONDITIONS,
    CONFIGURATION,
    DRIVER,
    POOL,
    SELECTORS,
    SKIPPED_OPERATIONS,
    TAINT_EFFECT,
    declared_set_of,
    list_of,
    map_of,
    set_of,
    validate_attribute_name,
    validate_json_object,
)

_ONE_TYPE: Final = "exactly one of `exactly` or `firstAvailable` is required"
_UUID: Final = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


@record(frozen=False)
class _ClaimScope(Scope):
    requests: set[str]
    """The names of the claim's requests, and of its subrequests as ``request/subrequest``."""


def _scope(spec: JsonObject, kube: KubeVersion) -> _ClaimScope:
    requests = spec["devices"].get("requests") or ()
    nested = {f"{request['name']}/{sub['name']}" for request in requests for sub in request.get("firstAvailable", ())}
    return _ClaimScope(kube, nested | {request["name"] for request in requests})


def validate_spec(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate a ResourceClaimSpec."""
    yield from _DEVICE_CLAIM(spec["devices"], path / "devices", _scope(spec, scope.kube))


def validate_status(type_name: str, new: JsonObject, old: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate a write to /status of a claim whose Go type is ``type_name``."""
    status, stored, scope = new["status"], old["status"], _scope(new["spec"], kube)
    yield from _STATUS(status, STATUS, scope)
    allocated, devices = allocated_devices(status), items(status, "devices", STATUS)
    for device, path in devices:
        if device_id(device) not in allocated:
            yield errors.invalid(path, device_id(device), "must be an allocated device in the claim")
    for index, name in repeated(device_id(device) for device, _ in devices):
        yield errors.duplicate(devices[index][1], name)
    if consumers := status.get("reservedFor"):
        if "allocation" not in status:
            yield errors.forbidden(STATUS / "reservedFor", "may not be specified when `allocated` is not set")
        elif "deletionTimestamp" in new["metadata"] and any(
            consumer not in stored.get("reservedFor", ()) for consumer in consumers
        ):
            detail = "new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set"
            yield errors.forbidden(STATUS / "reservedFor", detail)
    if "allocation" in status and "allocation" in stored:
        go_type = json_fields(f"{type_name}Status", kube)["allocation"].type
        changes = immutable(go_type, status["allocation"], stored["allocation"], STATUS / "allocation", kube)
        yield from declared_immutable(changes, kube, "field cannot be modified once set")
    elif "allocation" in status:
        yield from _ALLOCATION(status["allocation"], STATUS / "allocation", scope)


def device_id(device: JsonObject) -> str:
    """Return the identity of an allocated device, or of a share of it, as ``driver/pool/device[/shareID]``."""
    return "/".join(device[name] for name in ("driver", "pool", "device", "shareID") if name in device)


def allocated_devices(status: JsonObject) -> set[str]:
    """Return the identities of the devices in a claim's allocation."""
    return {device_id(result) for result in status.get("allocation", {}).get("devices", {}).get("results", ())}


def _validate_request_reference(name: str, path: FieldPath, scope: _ClaimScope) -> Iterator[FieldError]:
    if name.count("/") <= 1:
        yield from each(DNS_LABEL, indexed=False)(name.split("/"), path, scope)
    if name not in scope.requests:
        detail = "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'"
        yield errors.invalid(path, name, detail)


def _validate_count(request: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    mode, count = request.get("allocationMode", ""), request.get("count", 0)
    yield from one_of("All", "ExactCount")(mode, path / "allocationMode", scope)
    if mode == "ExactCount":
        yield from POSITIVE(count, path / "count", scope)
    elif mode == "All" and count:
        yield errors.invalid(path / "count", count, "must not be specified when allocationMode is 'All'")


def _validate_toleration_value(toleration: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    operator, value = toleration.get("operator"), toleration.get("value", "")
    if operator == "Equal":
        yield from LABEL_VALUE(value, path / "value", scope)
    elif operator == "Exists" and value:
        yield errors.invalid(path / "value", value, "must be empty for operator `Exists`")


def _validate_request_type(request: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "exactly" in request and "firstAvailable" in request:
        yield errors.invalid(path, None, f"{_ONE_TYPE}, but multiple fields are set")
    elif "exactly" not in request and "firstAvailable" not in request:
        yield errors.required(path, _ONE_TYPE)


def _validate_constrained_attribute(constraint: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if field := next((name for name in ("matchAttribute", "distinctAttribute") if name in constraint), None):
        yield from validate_attribute_name(constraint[field], path / field, scope)
        if "/" in constraint[field]:
            return
        if scope.kube.has(Feature.DEVICE_ATTRIBUTE_WORDING):
            detail = "a fully qualified name must be a domain and a name separated by a slash"
            yield errors.invalid(path / field, constraint[field], detail)
        elif constraint[field]:
            yield errors.invalid(path / field, constraint[field], "must include a domain")
    elif is_enabled("DRAConsumableCapacity", scope.kube):
        detail = 'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set'
        yield errors.required(path, detail)
    else:
        yield errors.required(path / "matchAttribute")


_TOLERATION: Final = struct(
    _validate_toleration_value, key=QUALIFIED_NAME, operator=Required(one_of("Equal", "Exists")), effect=TAINT_EFFECT
)
_CAPACITIES: Final = since(
    Feature.STRICT_DEVICE_VALUES,
    all_of(
        map_of(validate_attribute_name), declared(first_failure(max_items(32), map_of(all_of(), NON_NEGATIVE_QUANTITY)))
    ),
)
_SELECTION: Final = struct(
    _validate_count,
    deviceClassName=Required(DNS_SUBDOMAIN),
    selectors=SELECTORS,
    tolerations=each(_TOLERATION),
    capacity=struct(requests=_CAPACITIES),
)
_ALTERNATIVES: Final = struct(
    exactly=_SELECTION, firstAvailable=declared_set_of(8, struct(_SELECTION, name=DNS_LABEL), "name")
)
_REFERENCES: Final = set_of(32, _validate_request_reference)
_DEVICE_CLAIM: Final = struct(
    requests=declared_set_of(32, struct(first_failure(_validate_request_type, _ALTERNATIVES), name=DNS_LABEL), "name"),
    constraints=list_of(32, struct(_validate_constrained_attribute, requests=_REFERENCES)),
    config=list_of(32, struct(CONFIGURATION, requests=_REFERENCES)),
)

_DEVICE: Final = struct(
    driver=DRIVER,
    pool=POOL,
    device=DNS_LABEL,
    shareID=invalid_if(lambda uid: not _UUID.fullmatch(uid), "must be a lowercase UUID in RFC 4122 form"),
)
_ALLOCATED_TOLERATIONS: Final = since(Feature.ALLOCATED_TOLERATIONS_VALIDATED, each(_TOLERATION))
_ALLOCATION: Final = struct(
    devices=struct(
        results=list_of(
            32,
            struct(
                _DEVICE,
                BINDING_CONDITIONS,
                request=_validate_request_reference,
                tolerations=_ALLOCATED_TOLERATIONS,
                skipNodeOperations=SKIPPED_OPERATIONS,
                consumedCapacity=_CAPACITIES,
            ),
        ),
        config=list_of(
            64, struct(CONFIGURATION, source=Required(one_of("FromClaim", "FromClass")), requests=_REFERENCES)
        ),
    ),
    nodeSelector=NODE_SELECTOR,
)
_INTERFACE_ADDRESS: Final = invalid_if(
    lambda address: (parsed := parse_cidr(address)) is None or str(parsed) != address,
    "must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)",
)
_DEVICE_STATUS: Final = struct(
    conditions=all_of(max_items(8), validate_conditions),
    data=validate_json_object,
    networkData=struct(
        interfaceName=max_bytes(256), hardwareAddress=max_bytes(128), ips=set_of(16, _INTERFACE_ADDRESS)
    ),
)
_STATUS: Final = struct(
    reservedFor=declared_set_of(256, struct(resource=Required(), name=Required(), uid=Required()), "uid"),
    devices=each(_DEVICE, _DEVICE_STATUS),
)
