"""Collects the evidence for why a program does not work: what it has tried to reach, and where it listens."""

from __future__ import annotations

import socket
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.objects import name_of, namespace_of
from crdkit.simulation.programs.containers.process import Process
from crdkit.simulation.programs.kubelet import ProgramKubelet
from crdkit.simulation.programs.network.resolver_files import CLUSTER_DOMAIN
from crdkit.simulation.services import selected_pods

_MAX_NAMES: Final = 3
_TCP_LISTEN: Final = "0A"


def unreachable_names(kubelet: ProgramKubelet, pod: JsonObject) -> list[str]:
    """Return a sentence, with the remedy, for each name that a pod has looked up and cannot reach."""
    dns = kubelet.sandboxes.node.dns
    sandbox = kubelet.sandboxes.get(kubelet.key_of(pod))
    if sandbox is None:
        return []
    sentences: list[str] = []
    for name in dns.lookups.get(sandbox.address, ()):
        if service := dns.records.service_named(name):
            sentences += _simulated_service(kubelet, service)
        elif not name.endswith((CLUSTER_DOMAIN, ".arpa")) and not _resolves(kubelet, pod, name):
            sentences.append(
                f"It has looked up {name}, which does not exist here. If that is a Service, add it to the manifests. "
                f"If it is outside the cluster, pass --exec-allow {name}:PORT."
            )
    return list(dict.fromkeys(sentences))[:_MAX_NAMES]


def listening_addresses(kubelet: ProgramKubelet, process: Process) -> list[str]:
    """Return the addresses on which the pod of a running process accepts TCP connections. See proc_net(5)."""
    addresses: set[str] = set()
    for pid in process.pids:
        for table, family in (("tcp", socket.AF_INET), ("tcp6", socket.AF_INET6)):
            with suppress(OSError):  # The process has exited, or the system has no IPv6.
                rows = [line.split() for line in Path(f"/proc/{pid}/net/{table}").read_text().splitlines()]
                addresses.update(_format_address(row[1], family) for row in rows if row[3] == _TCP_LISTEN)
    node = kubelet.sandboxes.node
    return sorted(addresses - {f"{node.outside_addresses[route.name]}:{route.port}" for route in node.loopback_routes})


def _simulated_service(kubelet: ProgramKubelet, service: JsonObject) -> Iterator[str]:
    pods = selected_pods(kubelet.informers, service)
    if pods and not any(map(kubelet.program_containers, pods)):
        image = pods[0]["spec"]["containers"][0]["image"]
        yield (
            f"It has looked up the Service {namespace_of(service)}/{name_of(service)}, whose pods are only simulated. "
            f"To run them, pass --exec '{image}=COMMAND'."
        )


def _resolves(kubelet: ProgramKubelet, pod: JsonObject, name: str) -> bool:
    """Return whether a name exists by now, by itself or in one of the domains that a pod searches."""
    candidates = [name, f"{name}.{namespace_of(pod)}.svc.{CLUSTER_DOMAIN}", f"{name}.svc.{CLUSTER_DOMAIN}"]
    candidates.append(f"{name}.{CLUSTER_DOMAIN}")
    records = kubelet.sandboxes.node.dns.records
    return any(records.lookup(candidate) or records.service_named(candidate) for candidate in candidates)


def _format_address(field: str, family: socket.AddressFamily) -> str:
    """Format an address and port in hexadecimal, where the address is a series of 32-bit words."""
    address, _, port = field.partition(":")
    words = [int(address[start : start + 8], 16) for start in range(0, len(address), 8)]
    host = socket.inet_ntop(family, b"".join(word.to_bytes(4, sys.byteorder) for word in words))
    return f"[{host}]:{int(port, 16)}" if family == socket.AF_INET6 else f"{host}:{int(port, 16)}"
