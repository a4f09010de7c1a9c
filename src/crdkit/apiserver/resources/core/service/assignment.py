"""Chooses the cluster IPs and node ports for one write of a Service.

See https://kubernetes.io/docs/concepts/services-networking/cluster-ip-allocation/.
"""

import itertools
from collections.abc import Iterator
from ipaddress import IPv4Network, IPv6Network
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.status import GroupResource, StatusError, internal_error, invalid, unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.builtin.field_types.addresses import parse_ip
from crdkit.apiserver.resources.builtin.rules import Scope
from crdkit.apiserver.resources.core.service.allocator import NODE_PORT, Allocator, Slot
from crdkit.apiserver.resources.core.service.ip_families import resolve_ip_families
from crdkit.apiserver.resources.core.service.spec import (
    allocated_node_ports,
    allocates_node_ports,
    is_headless,
    keep_allocated_values,
    sync_cluster_ips,
    uses_cluster_ip,
    uses_health_check,
    uses_node_ports,
)
from crdkit.options.syntax import parse_networks, parse_port_range

_ANY_NETWORK: Final = (IPv4Network("0.0.0.0/0"), IPv6Network("::/0"))
"""Offline validation does not know the cluster's ranges."""
_MIN_STATIC_BAND: Final = 16
_PLACEHOLDER_PORTS: Final = range(32769, 65536)


def _static_band(size: int, divisor: int, limit: int) -> int:
    """Return how many IPs or ports at the start of a range are set aside for Services that request a specific one.

    That is ``size / divisor``, but at least 16 and at most ``limit``, or none in a very small range. Automatic
    allocation uses them only as a last resort (KEP-3070, KEP-3668).
    """
    return min(max(size // divisor, _MIN_STATIC_BAND), limit) if size > _MIN_STATIC_BAND else 0


def _usable_addresses(network: IPv4Network | IPv6Network) -> range:
    """Return a network's addresses as integers, without the network address and the IPv4 broadcast address."""
    return range(int(network[0]) + 1, int(network[-1]) + isinstance(network, IPv6Network))


class Assignment:
    """Assigns cluster IPs and node ports to a Service that is being created or updated.

    As in kube-apiserver, a dry run gets placeholder values, and does not detect an IP that is in use or a node port
    that is out of range. ``allocator`` is None during offline validation, which works like a dry run.
    """

    def __init__(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None, allocator: Allocator | None) -> None:
        options = ctx.info.cluster_options
        self._ctx, self._allocator = ctx, allocator
        self._name: str = new["metadata"].get("name", "")
        self._spec: JsonObject = new["spec"]
        self._old: JsonObject = old["spec"] if old else {}
        self._dry_run = ctx.options.dry_run or allocator is None
        networks = parse_networks(options["service_cluster_ip_range"]) if allocator else _ANY_NETWORK
        self._networks = {f"IPv{network.version}": network for network in networks}
        self._port_range = parse_port_range(options["service_node_port_range"])
        self._slots: set[Slot] = set()
        self._scans: dict[str, Iterator[int]] = {}

    async def run(self) -> None:
        """Fill in the Service's cluster IPs and node ports, and reserve them so that no concurrent write takes them.

        Raises `StatusError` if a requested IP or port is invalid or unavailable.
        """
        await self._ctx.run(self._prepare)
        # Nothing is awaited between choosing and reserving, so no other write can choose the same values.
        if uses_cluster_ip(self._spec) and not is_headless(self._spec) and not is_headless(self._old):
            self._assign_cluster_ips()
        if uses_node_ports(self._spec):
            (self._update_node_ports if self._old else self._create_node_ports)()
        if uses_health_check(self._spec) and not uses_health_check(self._old):
            self._assign_health_check_port()
        if self._allocator and self._slots and not self._dry_run:
            self._allocator.reserve(self._ctx, self._slots)

    def _prepare(self) -> None:
        if self._old:
            keep_allocated_values(self._spec, self._old)
        sync_cluster_ips(self._spec, self._old)
        if field_errors := resolve_ip_families(self._spec, self._old, list(self._networks), Scope(self._ctx.info.kube)):
            raise self._invalid(*field_errors)

    def _invalid(self, *field_errors: FieldError) -> StatusError:
        return invalid(GroupResource("", "Service"), self._name, field_errors, self._ctx.info.kube)

    def _take(self, slot: Slot) -> bool:
        """Claim a cluster IP or node port for this Service. Return False if it is already in use."""
        if slot in self._slots or (self._allocator and not self._allocator.is_free(slot)):
            return False
        self._slots.add(slot)
        return True

    def _take_next(self, pool: str, numbers: range, band: int, subject: str) -> int:
        """Claim and return a free cluster IP (as an integer) or node port from the range ``numbers``.

        The first ``band`` numbers are tried last, to keep them free for Services that ask for a specific one. If the
        whole range is taken, raises `StatusError` with "failed to allocate <subject>: range is full".
        """
        if self._allocator is None or self._dry_run:
            scan = iter(_PLACEHOLDER_PORTS)
        else:
            scan = itertools.chain(self._allocator.candidates(pool, numbers[band:]), numbers[:band])
        for number in self._scans.setdefault(pool, scan):
            if self._take(Slot(pool, number)):
                return number
        raise internal_error(f"failed to allocate {subject}: range is full")

    # Cluster IPs

    def _assign_cluster_ips(self) -> None:
        if self._old and uses_cluster_ip(self._old) and "clusterIPs" not in self._old:
            return  # No address is allocated for a Service that /status has created.
        addresses = self._spec.setdefault("clusterIPs", [])
        assigned = max(len(self._old.get(name, ())) for name in ("clusterIPs", "ipFamilies"))
        for index in range(assigned, len(self._spec.get("ipFamilies", ()))):
            family = self._spec["ipFamilies"][index]
            if index >= len(addresses):
                addresses.append(self._next_ip(family))
            elif problem := self._request_ip(family, addresses[index]):
                detail = f"failed to allocate IP {addresses[index]}: {problem}"
                raise self._invalid(errors.invalid(SPEC / "clusterIPs", fmt.strings(addresses), detail))
        self._spec["clusterIP"] = addresses[0]

    def _next_ip(self, family: str) -> str:
        network = self._networks[family]
        if self._dry_run:
            return str(network[0])
        band = _static_band(network.num_addresses, divisor=16, limit=256)
        # The first address is kept for the Service default/kubernetes.
        number = self._take_next(family, _usable_addresses(network)[1:], band, "a serviceIP")
        return str(network[number - int(network[0])])

    def _request_ip(self, family: str, string: str) -> str | None:
        """Claim the cluster IP that a Service requests. Return None on success, or else the reason for the failure."""
        address, network = parse_ip(string), self._networks[family]
        if address is None or int(address) not in _usable_addresses(network):
            if self._dry_run:
                return f"the provided IP ({address}) is not in the valid range. The range of valid IPs is {network}"
            return "the provided network does not match the current range"
        # The Service default/kubernetes gets its address back at the next start if it has been deleted.
        is_kubernetes = (self._ctx.request.namespace, self._name) == ("default", "kubernetes")
        primary_network = parse_networks(self._ctx.info.cluster_options["service_cluster_ip_range"])[0]
        permitted = is_kubernetes or address != primary_network[1]
        if self._dry_run or (permitted and self._take(Slot(family, int(address)))):
            return None
        return "provided IP is already allocated"

    # Node ports

    def _ports(self) -> Iterator[tuple[int, JsonObject]]:
        """Yield the ports that have or need a node port, with their indexes."""
        automatic = allocates_node_ports(self._spec)
        return (item for item in enumerate(self._spec.get("ports", ())) if automatic or "nodePort" in item[1])

    def _create_node_ports(self) -> None:
        """Assign the node ports of a new Service. Ports that differ only in their protocol share one."""
        ports = list(self._ports())
        shared: dict[int, int] = {}
        for index, port in ports:
            if "nodePort" in port and shared.get(port["port"]) != port["nodePort"]:
                self._require_port(index, port["nodePort"])
                shared.setdefault(port["port"], port["nodePort"])
        for _, port in ports:
            if port["port"] not in shared:
                shared[port["port"]] = self._next_port("a nodePort")
            port.setdefault("nodePort", shared[port["port"]])

    def _update_node_ports(self) -> None:
        owned, seen = allocated_node_ports(self._old), set()
        for index, port in sorted(self._ports(), key=lambda item: "nodePort" not in item[1]):
            if "nodePort" not in port:
                port["nodePort"] = self._next_port("a nodePort")
            elif port["nodePort"] not in owned:
                self._require_port(index, port["nodePort"])
                owned.add(port["nodePort"])
            if (identity := f"{port['protocol']} {port['nodePort']}") in seen:
                raise unknown(f"duplicate nodePort: {{{identity}}}")
            seen.add(identity)

    def _assign_health_check_port(self) -> None:
        if (number := self._spec.get("healthCheckNodePort")) is None:
            self._spec["healthCheckNodePort"] = self._next_port("a HealthCheck NodePort 0")
        elif problem := self._request_port(number):
            raise internal_error(f"failed to allocate requested HealthCheck NodePort {number}: {problem}")

    def _next_port(self, subject: str) -> int:
        band = _static_band(len(self._port_range), divisor=32, limit=128)
        return self._take_next(NODE_PORT, self._port_range, band, subject)

    def _request_port(self, number: int) -> str | None:
        """Claim the node port that a Service requests. Return None on success, or else the reason for the failure."""
        # A dry run skips the range check, until it asks for more ports than the range has. That bounds its work.
        if number not in self._port_range and (not self._dry_run or len(self._slots) > len(self._port_range)):
            valid = f"{self._port_range.start}-{self._port_range.stop - 1}"
            return f"provided port is not in the valid range. The range of valid ports is {valid}"
        return None if self._take(Slot(NODE_PORT, number)) else "provided port is already allocated"

    def _require_port(self, index: int, number: int) -> None:
        if problem := self._request_port(number):
            raise self._invalid(errors.invalid((SPEC / "ports").index(index) / "nodePort", number, problem))
