"""Publishes the server's address as the endpoint of the Service ``default/kubernetes``."""

import re
from collections.abc import Sequence
from functools import partial
from ipaddress import ip_address

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.bootstrap.seeding import amend, seed
from crdkit.apiserver.storage.cache import Cache
from crdkit.options.declarations import Options


def advertised_address(options: Options) -> str | None:
    """Return the IP address that the options advertise. As in kube-apiserver, ``0.0.0.0`` and ``::`` are none."""
    address = options["advertise_address"]
    return address if address and not ip_address(address).is_unspecified else None


def external_address(own: str, options: Options) -> str:
    """Return the ``host:port`` that discovery documents name, for a server that is reached at ``own``."""
    if not (host := options["external_hostname"] or advertised_address(options)):
        return own
    if re.fullmatch(r"([^:]+|\[.+\]):[0-9]+", host):
        return host
    port = last if (last := own.rpartition(":")[2]).isdecimal() else "443"
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


async def publish_address(cache: Cache, resources: Sequence[Resource], ip: str | None, port: int) -> None:
    """Point the Service ``default/kubernetes``, its Endpoints and its EndpointSlice at an IP address and port.

    ``resources`` are the built-in resources. Without ``ip``, only the port is set. In a store that several servers
    share, existing endpoints are kept, because they may be those of a real cluster.
    """
    ports = [{"name": "https", "port": port, "protocol": "TCP"}]
    endpoints = {"subsets": [{"addresses": [{"ip": ip}], "ports": ports}]}
    endpoint_slice = {
        "addressType": "IPv6" if ":" in (ip or "") else "IPv4",
        "endpoints": [{"addresses": [ip], "conditions": {"ready": True}}],
        "ports": ports,
    }
    by_kind = {resource.info.kind: resource for resource in resources}
    if cache.shared and not cache.missing([by_kind["Endpoints"].info.key("default", "kubernetes")]):
        return
    objects = [
        _header("v1", "Endpoints", {"endpointslice.kubernetes.io/skip-mirror": "true"}) | endpoints,
        _header("discovery.k8s.io/v1", "EndpointSlice", {"kubernetes.io/service-name": "kubernetes"}) | endpoint_slice,
    ]
    await amend(cache, by_kind["Service"], "default", "kubernetes", partial(_set_target_port, port))
    if ip:
        await seed(cache, resources, objects)
        await amend(cache, by_kind["Endpoints"], "default", "kubernetes", lambda obj: obj.update(endpoints))
        if slices := by_kind.get("EndpointSlice"):  # These can be turned off.
            await amend(cache, slices, "default", "kubernetes", lambda obj: obj.update(endpoint_slice))


def _header(api_version: str, kind: str, labels: dict[str, str]) -> JsonObject:
    metadata = {"name": "kubernetes", "namespace": "default", "labels": labels}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata}


def _set_target_port(port: int, service: JsonObject) -> None:
    for service_port in service["spec"].get("ports", ()):
        if service_port.get("name") == "https":
            service_port["targetPort"] = port
