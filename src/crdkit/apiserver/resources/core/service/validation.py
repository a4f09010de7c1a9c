"""Validation of a Service whose cluster IPs, IP families and node ports have been assigned."""

from collections.abc import Iterable, Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, DNS_SUBDOMAIN, LABELS, QUALIFIED_NAME, between, one_of
from crdkit.apiserver.resources.builtin.field_types.addresses import PROTOCOL, validate_ip, validate_port
from crdkit.apiserver.resources.builtin.field_types.cidrs import validate_cidr
from crdkit.apiserver.resources.builtin.rules import (
    Required,
    Scope,
    all_of,
    each,
    first_failure,
    forbid,
    repeated,
    since,
    struct,
    unique,
)
from crdkit.apiserver.resources.builtin.updates import unless_stored
from crdkit.apiserver.resources.core.service.common import (
    INGRESS_POINTS_PATH,
    ingress_points,
    require_port_names,
    validate_ingress_points,
    validate_routable_ip,
)
from crdkit.apiserver.resources.core.service.ip_families import validate_address_fields, validate_unchanged_addresses
from crdkit.apiserver.resources.core.service.spec import (
    HEADLESS,
    is_externally_accessible,
    is_headless,
    is_load_balancer,
    uses_cluster_ip,
    uses_health_check,
    uses_node_ports,
)

TOPOLOGY_HINTS: Final = "service.kubernetes.io/topology-aware-hints"
TOPOLOGY_MODE: Final = "service.kubernetes.io/topology-mode"
_SOURCE_RANGES: Final = "service.beta.kubernetes.io/load-balancer-source-ranges"
_ANNOTATIONS: Final = ROOT / "metadata" / "annotations"
_LOAD_BALANCER_ONLY: Final = "may only be used when `type` is 'LoadBalancer'"


def validate_service(new: JsonObject, old: JsonObject | None, scope: Scope) -> Iterator[FieldError]:
    """Validate a new or updated Service."""
    spec, old_spec = new["spec"], old["spec"] if old else {}
    if old:
        yield from validate_unchanged_addresses(spec, old_spec, scope.kube)
        yield from _validate_unchanged_load_balancer(spec, old_spec, scope)
    annotations = new["metadata"].get("annotations") or {}
    if (mode := annotations.get(TOPOLOGY_MODE)) is not None and annotations.get(TOPOLOGY_HINTS, mode) != mode:
        detail = f"must match annotations[{TOPOLOGY_HINTS}] when both are specified"
        yield errors.invalid(_ANNOTATIONS.key(TOPOLOGY_MODE), mode, detail)
    yield from _SPEC(spec, SPEC, scope)
    if old is None and uses_cluster_ip(spec):  # A create through /status skips the allocation, which checks these.
        yield from validate_address_fields(spec, {}, scope)
    external_ips = each(unless_stored(set(old_spec.get("externalIPs", ())), _EXTERNAL_IP))
    yield from external_ips(spec.get("externalIPs", ()), SPEC / "externalIPs", scope)
    yield from _validate_source_ranges(new, old, scope)
    yield from _TRAFFIC(spec, SPEC, scope)


def validate_status(new: JsonObject, old: JsonObject, scope: Scope) -> Iterable[FieldError]:
    """Validate the load balancer addresses in an update of a Service's status."""
    if ingress_points(new) and not is_load_balancer(new["spec"]):
        return [errors.forbidden(INGRESS_POINTS_PATH, "may only be used when `spec.type` is 'LoadBalancer'")]
    return validate_ingress_points(new, old, scope, _validate_ip_mode)


def _validate_ip_mode(point: JsonObject, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    if "ip" in point:
        check = struct(ipMode=one_of("Proxy", "VIP")) if "ipMode" in point else _MISSING_IP_MODE
    else:
        check = forbid("ipMode", detail="may not be specified when `ip` is not set")
    return check(point, path, scope)


def _validate_unchanged_load_balancer(spec: JsonObject, old: JsonObject, scope: Scope) -> Iterator[FieldError]:
    name = spec.get("loadBalancerClass")
    if is_load_balancer(spec) and is_load_balancer(old) and name != old.get("loadBalancerClass"):
        yield errors.invalid(SPEC / "loadBalancerClass", name, "may not change once set")
    yield from _validate_load_balancer_class(spec, SPEC, scope)  # kube-apiserver reports these twice.
    if uses_health_check(spec) and uses_health_check(old) and spec["healthCheckNodePort"] != old["healthCheckNodePort"]:
        yield errors.forbidden(SPEC / "healthCheckNodePort", "field is immutable")


def _validate_type(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if not uses_cluster_ip(spec):
        yield from _EXTERNAL_NAME(spec | {"externalName": spec.get("externalName", "").removesuffix(".")}, path, scope)
    elif not is_headless(spec):
        if "ports" not in spec:
            yield errors.required(path / "ports")
    elif uses_node_ports(spec):
        detail = f"may not be set to 'None' for {spec['type']} services"
        yield errors.invalid((path / "clusterIPs").index(0), HEADLESS, detail)


def _validate_affinity(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    return _CLIENT_IP_AFFINITY(spec, path, scope) if spec["sessionAffinity"] == "ClientIP" else ()


def _validate_port_conflicts(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    ports, path = spec.get("ports", ()), path / "ports"
    if spec["type"] == "ClusterIP":
        yield from _NO_NODE_PORTS(ports, path, scope)
    for index, (_, number) in repeated((port["protocol"], port.get("nodePort")) for port in ports):
        if number:
            yield errors.duplicate(path.index(index) / "nodePort", number)
    for index, (protocol, number) in repeated((port["protocol"], port["port"]) for port in ports):
        value = error_value("core.v1.ServicePort", {"protocol": protocol, "port": number}, scope.kube)
        yield errors.duplicate(path.index(index), value)


def _source_ranges(obj: JsonObject) -> tuple[FieldPath | None, list[str]]:
    """Return the field path and CIDRs of a Service's load balancer source ranges, or ``(None, [])`` if it has none.

    They come from ``spec.loadBalancerSourceRanges`` or, failing that, from the older annotation.
    """
    if ranges := obj["spec"].get("loadBalancerSourceRanges"):
        return SPEC / "LoadBalancerSourceRanges", ranges
    if (joined := annotations_of(obj).get(_SOURCE_RANGES)) is not None:
        return _ANNOTATIONS.key(_SOURCE_RANGES), joined.split(",") if joined.strip() else []
    return None, []


def _validate_source_ranges(new: JsonObject, old: JsonObject | None, scope: Scope) -> Iterator[FieldError]:
    path, ranges = _source_ranges(new)
    if path is None:
        return
    if not is_load_balancer(new["spec"]):
        yield errors.forbidden(path, _LOAD_BALANCER_ONLY)
    stored = set(_source_ranges(old)[1] if old else ())
    for index, cidr in enumerate(ranges):
        if cidr not in stored:
            yield from validate_cidr(cidr.strip(), path.index(index) if path.parent == SPEC else path, scope)


def _validate_load_balancer_class(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    if "loadBalancerClass" not in spec:
        return ()
    if is_load_balancer(spec):
        return QUALIFIED_NAME(spec["loadBalancerClass"], path / "loadBalancerClass", scope)
    return [errors.forbidden(path / "loadBalancerClass", _LOAD_BALANCER_ONLY)]


def _validate_external_traffic(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if "allocateLoadBalancerNodePorts" in spec and not is_load_balancer(spec):
        yield errors.forbidden(path / "allocateLoadBalancerNodePorts", _LOAD_BALANCER_ONLY)
    yield from _validate_load_balancer_class(spec, path, scope)
    if is_externally_accessible(spec):
        yield from _TRAFFIC_POLICY(spec["externalTrafficPolicy"], path / "externalTrafficPolicy", scope)
    elif policy := spec.get("externalTrafficPolicy"):
        detail = "may only be set for externally-accessible services"
        yield errors.invalid(path / "externalTrafficPolicy", policy, detail)
    if uses_health_check(spec) and "healthCheckNodePort" not in spec:
        yield errors.required(path / "healthCheckNodePort")
    elif uses_health_check(spec):
        yield from validate_port(spec["healthCheckNodePort"], path / "healthCheckNodePort", scope)
    elif number := spec.get("healthCheckNodePort"):
        detail = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'"
        yield errors.invalid(path / "healthCheckNodePort", number, detail)


_MISSING_IP_MODE: Final = struct(ipMode=Required(detail="must be specified when `ip` is set"))
_EXTERNAL_IP: Final = first_failure(validate_ip, validate_routable_ip)
_EXTERNAL_NAME: Final = all_of(
    forbid("clusterIPs", "ipFamilies", "ipFamilyPolicy", detail="may not be set for ExternalName services"),
    struct(externalName=Required(DNS_SUBDOMAIN)),
)
_NO_NODE_PORTS: Final = each(forbid("nodePort", detail="may not be used when `type` is 'ClusterIP'"))
_TIMEOUT: Final = between(1, 86400, "must be greater than 0 and less than 86400")
_CLIENT_IP_AFFINITY: Final = struct(sessionAffinityConfig=struct(clientIP=struct(timeoutSeconds=_TIMEOUT)))
_PORT: Final = struct(
    name=DNS_LABEL, port=validate_port, protocol=PROTOCOL, targetPort=validate_port, appProtocol=QUALIFIED_NAME
)
_SPEC: Final = all_of(
    _validate_type,
    struct(
        ports=all_of(require_port_names, unique("name"), each(_PORT)),
        selector=LABELS,
        sessionAffinity=one_of("ClientIP", "None"),
        type=one_of("ClusterIP", "ExternalName", "LoadBalancer", "NodePort"),
    ),
    _validate_affinity,
    _validate_port_conflicts,
)
_TRAFFIC_POLICY: Final = one_of("Cluster", "Local")
_DISTRIBUTION: Final = since(
    Feature.PREFER_SAME_TRAFFIC_DISTRIBUTION,
    one_of("PreferClose", "PreferSameZone", "PreferSameNode"),
    before=one_of("PreferClose"),
)
_TRAFFIC: Final = all_of(
    _validate_external_traffic, struct(internalTrafficPolicy=_TRAFFIC_POLICY, trafficDistribution=_DISTRIBUTION)
)
