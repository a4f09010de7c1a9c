"""Finds a ready endpoint of a Service, for ``--enable-aggregator-routing``."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.storage.cache import Cache

_ENDPOINTS: Final = find_kind("v1", "Endpoints")
_SLICE: Final = find_kind("discovery.k8s.io/v1", "EndpointSlice")


def find_endpoint(cache: Cache, service: JsonObject, port: int, kube: KubeVersion) -> str:
    """Return the ``host:port`` behind a port of a Service. Raises `LookupError`."""
    namespace, name, spec = service["metadata"]["namespace"], service["metadata"]["name"], service["spec"]
    if spec["type"] == "ExternalName":
        raise LookupError('unsupported service type "ExternalName"')
    port_names = [item.get("name", "") for item in spec.get("ports", ()) if item["port"] == port]
    if not port_names:
        raise LookupError(f'no service port {port} found for service "{name}"')
    read = _from_slices if kube.has(Feature.ROUTING_BY_SLICES) else _from_endpoints
    for addresses, ports in read(cache, namespace, name):
        numbers = [item["port"] for item in ports if item.get("name", "") == port_names[0] and "port" in item]
        if addresses and numbers:
            return f"[{addresses[0]}]:{numbers[0]}" if ":" in addresses[0] else f"{addresses[0]}:{numbers[0]}"
    raise LookupError(f'no endpoints available for service "{name}"')


def _from_slices(cache: Cache, namespace: str, name: str) -> Iterator[tuple[list[str], list[JsonObject]]]:
    for entry in cache.list(f"{_SLICE.prefix}{namespace}/").entries:
        obj = json.decode(entry.value)
        if obj["metadata"].get("labels", {}).get("kubernetes.io/service-name") == name:
            ready = [item for item in obj.get("endpoints") or () if item.get("conditions", {}).get("ready", True)]
            yield [item["addresses"][0] for item in ready], obj.get("ports") or []


def _from_endpoints(cache: Cache, namespace: str, name: str) -> Iterator[tuple[list[str], list[JsonObject]]]:
    if not (entry := cache.get(f"{_ENDPOINTS.prefix}{namespace}/{name}")):
        raise LookupError(f'endpoints "{name}" not found')
    for subset in json.decode(entry.value).get("subsets", ()):
        yield [item["ip"] for item in subset.get("addresses", ())], subset.get("ports", [])
