"""Finds the pods behind a Service.

See https://kubernetes.io/docs/concepts/services-networking/endpoint-slices/.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import labels_of
from crdkit.simulation.informers import Informers
from crdkit.simulation.objects import ENDPOINT_SLICE, POD, name_of, namespace_of

SERVICE_NAME_LABEL: Final = "kubernetes.io/service-name"


class Endpoint(NamedTuple):
    """An IPv4 address that is ready for a Service's traffic, and the ``pod`` that has it, if any."""

    address: str
    ports: dict[str, int]
    """The target port for each port of the Service, by its name or an empty string."""
    hostname: str
    pod: JsonObject | None


def ready_endpoints(informers: Informers, service: JsonObject) -> Iterator[Endpoint]:
    """Yield the endpoints in the EndpointSlices of a Service that are ready."""
    label = {SERVICE_NAME_LABEL: name_of(service)}
    for endpoint_slice in informers[ENDPOINT_SLICE].labeled(namespace_of(service), label):
        if endpoint_slice["addressType"] != "IPv4":
            continue
        ports = {port.get("name", ""): port["port"] for port in endpoint_slice.get("ports") or () if "port" in port}
        for endpoint in endpoint_slice.get("endpoints") or ():
            if endpoint.get("conditions", {}).get("ready", True):
                address = endpoint["addresses"][0]
                pod = next(iter(informers[POD].indexed("address", address)), None)
                yield Endpoint(address, ports, endpoint.get("hostname", ""), pod)


def selected_pods(informers: Informers, service: JsonObject) -> list[JsonObject]:
    """Return the pods that a Service selects, whether they are ready or not."""
    selector = service["spec"].get("selector")
    return informers[POD].labeled(namespace_of(service), selector) if selector else []


def selects_pod(service: JsonObject, pod: JsonObject) -> bool:
    """Return whether the selector of a Service matches a pod of its namespace."""
    selector = service["spec"].get("selector")
    return bool(selector) and selector.items() <= labels_of(pod).items()


def cluster_ip(service: JsonObject) -> str:
    """Return the IPv4 address of a Service, or an empty string if it has none."""
    return next((address for address in service["spec"].get("clusterIPs", ()) if "." in address), "")
