"""Publishes the server's address as the endpoint of the Service ``default/kubernetes``."""

from collections.abc import Sequence
from functools import partial

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.bootstrap.seeding import amend, seed
from crdkit.apiserver.storage.cache import Cache


async def publish_address(cache: Cache, resources: Sequence[Resource], ip: str, port: int) -> None:
    """Point the Service ``default/kubernetes``, its Endpoints and its EndpointSlice at an IP address and port.

    ``resources`` are the built-in resources. In a store that several servers share, existing endpoints are kept,
    because they may be those of a real cluster.
    """
    ports = [{"name": "https", "port": port, "protocol": "TCP"}]
    endpoints = {"subsets": [{"addresses": [{"ip": ip}], "ports": ports}]}
    endpoint_slice = {
        "addressType": "IPv6" if ":" in ip else "IPv4",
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
    await seed(cache, resources, objects)
    for kind, change in (
        ("Endpoints", lambda obj: obj.update(endpoints)),
        ("EndpointSlice", lambda obj: obj.update(endpoint_slice)),
        ("Service", partial(_set_target_port, port)),
    ):
        await amend(cache, by_kind[kind], "default", "kubernetes", change)


def _header(api_version: str, kind: str, labels: dict[str, str]) -> JsonObject:
    metadata = {"name": "kubernetes", "namespace": "default", "labels": labels}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata}


def _set_target_port(port: int, service: JsonObject) -> None:
    for service_port in service["spec"].get("ports", ()):
        if service_port.get("name") == "https":
            service_port["targetPort"] = port
