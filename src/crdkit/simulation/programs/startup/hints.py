"""Collects the evidence for why a program does not work: what it has tried to reach, and where it listens."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.objects import name_of, namespace_of
from crdkit.simulation.programs.containers.process import Process
from crdkit.simulation.programs.kubelet import ProgramKubelet
from crdkit.simulation.programs.network.resolver_files import CLUSTER_DOMAIN
from crdkit.simulation.services import selected_pods
from crdkit.simulation.supervision import listeners

_MAX_NAMES: Final = 3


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
    """Return the addresses on which the programs in the pod of a running process accept TCP connections."""
    node = kubelet.sandboxes.node
    addresses = {address for pid in process.pids for address in listeners.listening_addresses(pid)}
    addresses -= {(node.outside_addresses[route.name], route.port) for route in node.loopback_routes}
    return [f"[{host}]:{port}" if ":" in host else f"{host}:{port}" for host, port in sorted(addresses)]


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
