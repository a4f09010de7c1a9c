"""The DNS records of a cluster's Services and pods.

See https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/.
"""

from collections.abc import Iterator, Mapping
from ipaddress import IPv4Address
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.informers import Informers
from crdkit.simulation.objects import POD, SERVICE, name_of, namespace_of
from crdkit.simulation.programs.network.resolver_files import CLUSTER_DOMAIN
from crdkit.simulation.services import Endpoint, cluster_ip, ready_endpoints, selects_pod

_REVERSE_DOMAIN: Final = ".in-addr.arpa"


class Record(NamedTuple):
    """A DNS record of a ``record_type`` such as ``A``, with its ``data`` as in a zone file."""

    record_type: str
    data: str


class Records(NamedTuple):
    """The names in a cluster. ``outside`` has the addresses of the hosts outside it that programs may reach."""

    informers: Informers
    outside: Mapping[str, str]

    def lookup(self, name: str) -> list[Record]:
        """Return the records of a name in lower case without the final dot. There are none if it does not exist."""
        if name in self.outside:
            return [Record("A", self.outside[name])]
        if name.endswith(_REVERSE_DOMAIN):
            address = ".".join(reversed(name.removesuffix(_REVERSE_DOMAIN).split(".")))
            return [Record("PTR", f"{found}.") for found in self._names_of(address)]
        match _labels_in_cluster(name):
            case [dashed, _, "pod"] if _is_address(address := dashed.replace("-", ".")):
                return [Record("A", address)]
            case [*prefix, _, _, "svc"] if service := self.service_named(name):
                return list(self._service_records(service, prefix))
        return []

    def service_named(self, name: str) -> JsonObject | None:
        """Return the Service that a full name, or the name of one of its pods or ports, belongs to."""
        match _labels_in_cluster(name):
            case [*_, service, namespace, "svc"]:
                return self.informers[SERVICE].get(namespace, service)
        return None

    def _service_records(self, service: JsonObject, prefix: list[str]) -> Iterator[Record]:
        """Yield the records of a Service's own name, or of that with a ``prefix`` for a pod or a port."""
        if service["spec"]["type"] == "ExternalName":
            if not prefix:
                yield Record("CNAME", service["spec"]["externalName"].removesuffix(".") + ".")
            return
        endpoints = list(ready_endpoints(self.informers, service))
        match prefix:
            case []:
                addresses = [cluster_ip(service)] if cluster_ip(service) else [found.address for found in endpoints]
                yield from (Record("A", address) for address in addresses)
                for port in service["spec"].get("ports", ()):
                    yield from _port_records(service, port, endpoints)
            case [host]:
                yield from (Record("A", endpoint.address) for endpoint in endpoints if _host(endpoint) == host)
            case [port_label, protocol_label]:
                for port in service["spec"].get("ports", ()):
                    if (f"_{port.get('name')}", f"_{port['protocol'].lower()}") == (port_label, protocol_label):
                        yield from _port_records(service, port, endpoints)

    def _names_of(self, address: str) -> Iterator[str]:
        pods = self.informers[POD].indexed("address", address)
        for service in self.informers[SERVICE].all():
            if cluster_ip(service) == address:
                yield _full_name(service)
            elif any(namespace_of(pod) == namespace_of(service) and selects_pod(service, pod) for pod in pods):
                for endpoint in ready_endpoints(self.informers, service):
                    if endpoint.address == address:
                        yield f"{_host(endpoint)}.{_full_name(service)}"


def _port_records(service: JsonObject, port: JsonObject, endpoints: list[Endpoint]) -> Iterator[Record]:
    if cluster_ip(service):
        yield Record("SRV", f"0 100 {port['port']} {_full_name(service)}.")
        return
    for endpoint in endpoints:
        if target_port := endpoint.ports.get(port.get("name", "")):
            yield Record("SRV", f"0 100 {target_port} {_host(endpoint)}.{_full_name(service)}.")


def _labels_in_cluster(name: str) -> list[str]:
    """Return the labels of a name before the cluster's domain, or none if it is in another."""
    suffix = f".{CLUSTER_DOMAIN}"
    return name.removesuffix(suffix).split(".") if name.endswith(suffix) else []


def _full_name(service: JsonObject) -> str:
    return f"{name_of(service)}.{namespace_of(service)}.svc.{CLUSTER_DOMAIN}"


def _host(endpoint: Endpoint) -> str:
    return endpoint.hostname or endpoint.address.replace(".", "-")


def _is_address(text: str) -> bool:
    try:
        IPv4Address(text)
    except ValueError:
        return False
    return True
