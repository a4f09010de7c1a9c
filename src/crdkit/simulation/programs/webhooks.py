"""Leads the API server's webhook calls to the programs behind their Services."""

from crdkit.apiserver.webhooks.client_config import Service
from crdkit.simulation.objects import SERVICE
from crdkit.simulation.programs.kubelet import ProgramKubelet
from crdkit.simulation.services import ready_endpoints, selected_pods
from crdkit.simulation.supervision.network import LOOPBACK


async def resolve(kubelet: ProgramKubelet, service: Service) -> str | None:
    """Return the ``host:port`` of a ready program behind a Service, or None if its pods are all simulated.

    Raises `LookupError`, with the message of kube-apiserver, if no program accepts connections.
    """
    found = kubelet.informers[SERVICE].get(service.namespace, service.name)
    if found is None or not found["spec"].get("selector"):
        return None
    pods = selected_pods(kubelet.informers, found)
    if pods and not any(map(kubelet.program_containers, pods)):
        return None
    port_names = {port["port"]: port.get("name", "") for port in found["spec"].get("ports", ())}
    for endpoint in ready_endpoints(kubelet.informers, found):
        port = endpoint.ports.get(port_names[service.port]) if service.port in port_names else None
        sandbox = endpoint.pod and kubelet.sandboxes.open.get(kubelet.key_of(endpoint.pod))
        if port and sandbox and sandbox.running():
            try:
                return f"{LOOPBACK}:{await sandbox.local_port(port)}"
            except OSError as error:
                raise LookupError(f"dial tcp {endpoint.address}:{port}: connect: connection refused") from error
    raise LookupError(f'no endpoints available for service "{service.name}"')
