"""Checks of ports, IPs and load balancer status that Services share with Endpoints, EndpointSlices and Ingresses."""

from collections.abc import Iterable, Iterator, Sequence
from ipaddress import ip_network
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import STATUS, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, invalid_if
from crdkit.apiserver.resources.builtin.field_types.addresses import ip_warnings, parse_ip, validate_ip
from crdkit.apiserver.resources.builtin.rules import Check, Scope, all_of, each, struct
from crdkit.apiserver.resources.builtin.updates import unless_stored

NOT_AN_IP: Final = invalid_if(parse_ip, "must be a DNS name, not an IP address")
INGRESS_POINTS_PATH: Final = STATUS / "loadBalancer" / "ingress"
_LINK_LOCAL_MULTICAST: Final = (ip_network("224.0.0.0/24"), *(ip_network(f"ff{flags:x}2::/16") for flags in range(16)))


def service_name_problems(name: str, kube: KubeVersion) -> list[str]:
    """Return the reasons why a string cannot be the name of a Service."""
    return names.dns1123_label(name) if kube.has(Feature.RELAXED_SERVICE_NAMES) else names.dns1035_label(name)


def validate_routable_ip(string: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Reject an endpoint or external IP that is malformed, unspecified (``0.0.0.0``), loopback or link-local."""
    if (address := parse_ip(string)) is None:
        yield errors.invalid(path, string, "must be a valid IP address")
    elif address.is_unspecified:
        yield errors.invalid(path, string, f"may not be unspecified ({string})")
    elif address.is_loopback:
        yield errors.invalid(path, string, "may not be in the loopback range (127.0.0.0/8, ::1/128)")
    elif address.is_link_local:
        yield errors.invalid(path, string, "may not be in the link-local range (169.254.0.0/16, fe80::/10)")
    elif address.is_multicast and any(address in network for network in _LINK_LOCAL_MULTICAST):
        yield errors.invalid(path, string, "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)")


def require_port_names(ports: list[JsonObject], path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Require a name for each port if there are several."""
    if len(ports) > 1:
        yield from (
            errors.required(path.index(index) / "name") for index, port in enumerate(ports) if "name" not in port
        )


def ingress_points(obj: JsonObject) -> Sequence[JsonObject]:
    """Return the load balancer addresses in the status of a Service or an Ingress."""
    return obj.get("status", {}).get("loadBalancer", {}).get("ingress") or ()


def validate_ingress_points(new: JsonObject, old: JsonObject, scope: Scope, *checks: Check) -> Iterable[FieldError]:
    """Validate ``status.loadBalancer.ingress`` of a Service or Ingress, running any extra ``checks`` on each entry."""
    stored_ips = {point.get("ip") for point in ingress_points(old)}
    point = struct(*checks, ip=unless_stored(stored_ips, validate_ip), hostname=all_of(DNS_SUBDOMAIN, NOT_AN_IP))
    return each(point)(ingress_points(new), INGRESS_POINTS_PATH, scope)


def ingress_point_warnings(obj: JsonObject) -> Iterator[str]:
    """Warn about load balancer IPs that are not in canonical form."""
    for index, point in enumerate(ingress_points(obj)):
        yield from ip_warnings(point.get("ip", ""), INGRESS_POINTS_PATH.index(index))


def load_balancer_addresses(obj: JsonObject) -> list[str]:
    """Return the distinct IPs and host names of an object's load balancer, sorted."""
    return sorted({point.get("ip") or point.get("hostname", "") for point in ingress_points(obj)} - {""})
