"""`Node`, the private network that links the pods which run programs, and leads to the addresses of ``--exec-allow``.

Linux routes the traffic between pods. Every other address belongs to the Node, where crdkit listens and relays.
"""

import asyncio
import tempfile
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack
from functools import partial
from pathlib import Path

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.http.tls import SERVICE_ADDRESS
from crdkit.simulation.informers import Informers
from crdkit.simulation.kubelet.containers import containers_of
from crdkit.simulation.objects import SERVICE
from crdkit.simulation.programs.network.dns import DnsServer
from crdkit.simulation.programs.network.records import Records
from crdkit.simulation.programs.options import Isolation, Programs, Route
from crdkit.simulation.services import cluster_ip
from crdkit.simulation.supervision.network import Network, Streams, assign_addresses, describe_error
from crdkit.simulation.supervision.runtime import PrivateNetwork, RunningContainer, Runtime
from crdkit.simulation.supervision.specs import GATEWAY, SHARED_MEMORY, ContainerSpec, Mount
from crdkit.system import SYSTEM


class Node:
    """The network of a Node, and the runtime of its containers. Both start with the first pod.

    The runtime deletes ``directory`` if crdkit dies. Call `close` after all pods have been removed.
    """

    def __init__(self, informers: Informers, programs: Programs, directory: Path) -> None:
        self._informers = informers
        self._directory = directory
        # Some programs bypass the Service kubernetes, and connect to the address in its endpoints.
        self._api_route = Route(*programs.api, *programs.api)
        self._routes = list(dict.fromkeys([self._api_route, *programs.routes]))
        self.outside_addresses = assign_addresses(route.name for route in self._routes)
        self.loopback_routes = [
            route for route in self._routes if self.outside_addresses[route.name].startswith("127.")
        ]
        """The routes on which crdkit listens in each pod, and not on the Node."""
        self.dns = DnsServer(Records(informers, self.outside_addresses))
        self.failed_routes: dict[Route, str] = {}
        """The routes whose target has not accepted the last connection, each with the reason."""
        self.on_start: list[Callable[[], Awaitable[None]]] = []
        """The functions to call once the network exists, before the first pod joins it."""
        self._runtime: Runtime | None = None
        self._starting = asyncio.Lock()

    @property
    def network(self) -> Network | None:
        """The Node's network, once a pod has needed it."""
        return self._runtime.network if self._runtime else None

    def api_variables(self) -> dict[str, str]:
        """Return a variable with the API server's name, if its certificate is not valid for its Service's address."""
        service = self._informers[SERVICE].get("default", "kubernetes")
        if service and cluster_ip(service) != SERVICE_ADDRESS:
            return {"KUBERNETES_SERVICE_HOST": "kubernetes.default.svc"}
        return {}

    async def add_pod(self, pod: JsonObject, address: str, shared_memory: Path) -> PrivateNetwork:
        """Create the network of a pod, as `Runtime.create_network` does. Raises `OSError` or `ValueError`."""
        declared = {
            port["containerPort"] for container in containers_of(pod) for port in container.spec.get("ports", ())
        }
        routes = [route for route in self.loopback_routes if route.port not in declared]
        for route in self.loopback_routes:
            if route.port in declared and route is not self._api_route:
                raise ValueError(
                    f"--exec-allow {route.name}:{route.port} would take a port of the pod; give the address another "
                    f"name, as in --exec-allow outside:{route.port}={route.host}:{route.host_port}"
                )
        runtime = await self._start()
        network = await runtime.create_network(address, shared_memory)
        async with AsyncExitStack() as cleanup:
            cleanup.push_async_callback(network.close)
            for route in routes:
                await self._relay(network, route)
            cleanup.pop_all()
        self.dns.lookups[address] = {}
        return network

    async def remove_pod(self, address: str, network: PrivateNetwork) -> None:
        """Remove the network of a pod."""
        self.dns.lookups.pop(address, None)
        await network.close()

    async def run(
        self, spec: ContainerSpec, network: PrivateNetwork, output: int, target: RunningContainer | None = None
    ) -> RunningContainer:
        """Start a container in the network of a pod, as `Runtime.run` does. Raises `OSError`."""
        runtime = await self._start()
        return await runtime.run(spec, network, output, target)

    async def connect(self, address: str, port: int) -> Streams:
        """Connect from the Node to an IPv4 address and port. Raises `OSError`."""
        runtime = await self._start()
        return await runtime.network.connect(address, port)

    async def connect_outside(self, route: Route) -> Streams:
        """Connect to where a route leads. Raises `OSError`."""
        try:
            streams = await asyncio.open_connection(route.host, route.host_port)
        except OSError as error:
            self.failed_routes[route] = describe_error(error)
            raise
        self.failed_routes.pop(route, None)
        return streams

    async def close(self) -> None:
        """Remove the Node's network, and end its runtime."""
        await self.dns.stop()
        if self._runtime is not None:
            await self._runtime.close()

    async def _start(self) -> Runtime:
        async with self._starting, AsyncExitStack() as cleanup:
            if self._runtime is not None:
                return self._runtime
            runtime = await Runtime.start(self._directory)
            cleanup.push_async_callback(runtime.close)
            cleanup.push_async_callback(self.dns.stop)
            await runtime.route_pods()
            await self.dns.start(runtime.network, GATEWAY)
            for route in self._routes:
                if route not in self.loopback_routes:
                    await self._relay(runtime.network, route)
            cleanup.pop_all()
            self._runtime = runtime
            for callback in self.on_start:
                await callback()
            return runtime

    async def _relay(self, network: Network, route: Route) -> None:
        try:
            await network.relay(self.outside_addresses[route.name], route.port, partial(self.connect_outside, route))
        except OSError as error:
            raise OSError(f"--exec-allow {route.name}:{route.port} cannot be set up: {error.strerror}") from error


async def detect_isolation(directory: Path) -> Isolation:
    """Return how far this machine can isolate pods that have their files in a directory."""
    try:
        async with AsyncExitStack() as cleanup:
            shared_memory = Path(cleanup.enter_context(tempfile.TemporaryDirectory(dir=directory)))
            runtime = await Runtime.start(directory)
            cleanup.push_async_callback(runtime.close)
            await runtime.route_pods()
            network = await runtime.create_network(SERVICE_ADDRESS, shared_memory)
            cleanup.push_async_callback(network.close)
            mounts = [Mount(str(shared_memory), SHARED_MEMORY)]
            command = ["/bin/sh", "-c", ":"]
            spec = ContainerSpec(command, {}, "/", "crdkit", str(directory), mounts, has_read_only_root=True)
            container = await runtime.run(spec, network, output=2)
            await container.wait()
            # A sysctl of the pod's network opens the low ports, and Docker lets no sysctl be set.
            has_low_ports = SYSTEM.can_set_sysctls()
            return Isolation(has_owners=await runtime.can_keep_owners(directory), has_low_ports=has_low_ports)
    except OSError as error:
        return Isolation(error=str(error))
