"""`ServiceProxy`, which gives Services their addresses in the network between programs, as kube-proxy does."""

import asyncio
import random
from collections.abc import Iterator
from functools import partial
from typing import Final, NamedTuple, override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import labels_of
from crdkit.simulation import gaps
from crdkit.simulation.kubelet.kubelet import PodKubelet
from crdkit.simulation.objects import ENDPOINT_SLICE, SERVICE, name_of, namespace_of, uid_of
from crdkit.simulation.programs.network.node import Node
from crdkit.simulation.programs.options import Programs
from crdkit.simulation.reconciler import Environment, Reconciler
from crdkit.simulation.recorder import NOT_SIMULATED
from crdkit.simulation.services import SERVICE_NAME_LABEL, cluster_ip, ready_endpoints
from crdkit.simulation.supervision.network import Dial, Streams

MAX_LISTENERS: Final = 500
"""The most ports of Services that accept connections."""
_SHORTEST_PAUSE: Final = 0.025
_LONGEST_PAUSE: Final = 1.0
"""The bounds of the growing pause, in seconds, between checks of whether a program has opened a target port."""


class _Backend(NamedTuple):
    dial: Dial
    pod: JsonObject | None = None
    port: int = 0


class ServiceProxy(Reconciler):
    """Listens on each port of a Service while an endpoint listens on its target. Other ports refuse connections.

    A relay has to accept a connection before it can try the endpoint, and a client would take that for success.
    """

    kind = SERVICE
    component = "kube-proxy"
    workers = 1

    def __init__(self, environment: Environment, kubelet: PodKubelet, node: Node, programs: Programs) -> None:
        super().__init__(environment)
        self._kubelet = kubelet
        self._node = node
        self._programs = programs
        self._listeners: dict[str, dict[tuple[str, int], asyncio.Server]] = {}
        """The listeners of each Service by its storage key, and then by their address and port."""
        self._pauses: dict[str, float] = {}
        node.on_start.append(self._sync_all)

    @override
    def setup(self) -> None:
        self.watch(ENDPOINT_SLICE, self._service_of)

    def queue_all(self) -> None:
        """Reconcile every Service, because something other than its endpoints may have changed."""
        self.queue.add(*map(self.key_of, self.objects.all()))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        network = self._node.network
        if network is None:
            return
        key = self.key_of(obj)
        address = cluster_ip(obj)
        wanted = {(address, port) for port in await self._open_ports(obj)} if address else set()
        self._stop_listening(key, keep=wanted)
        listeners = self._listeners.setdefault(key, {})
        for _, port in wanted - listeners.keys():
            if sum(map(len, self._listeners.values())) >= MAX_LISTENERS:
                self.warn(obj, NOT_SIMULATED, f"at most {MAX_LISTENERS} ports of Services accept connections")
                return
            try:
                listeners[address, port] = await network.relay(address, port, partial(self._dial, key, port))
            except OSError as error:
                self.warn(obj, NOT_SIMULATED, f"cannot listen on {address}:{port}: {error.strerror or error}")
                self.queue.add_after(key, 1)

    @override
    async def sync_absent(self, key: str) -> None:
        self._stop_listening(key, keep=set())
        self._listeners.pop(key, None)
        self._pauses.pop(key, None)

    def _service_of(self, endpoint_slice: JsonObject) -> list[JsonObject | None]:
        key = self.objects.key(namespace_of(endpoint_slice), labels_of(endpoint_slice).get(SERVICE_NAME_LABEL, ""))
        self._pauses.pop(key, None)  # A new endpoint may open its port soon.
        return [self.objects.at(key)]

    async def _sync_all(self) -> None:
        self.queue_all()
        await self.sync()

    def _stop_listening(self, key: str, keep: set[tuple[str, int]]) -> None:
        listeners = self._listeners.get(key, {})
        for address in listeners.keys() - keep:
            assert self._node.network is not None
            self._node.network.stop_listening(listeners.pop(address))

    async def _open_ports(self, service: JsonObject) -> set[int]:
        """Return the ports of a Service that lead to an open port. If one may still open, look again later."""
        pod_ports: dict[str, set[int]] = {}
        ports = set()
        may_open = False
        for port in service["spec"].get("ports", ()):
            backends = list(self._backends(service, port))
            if backends and service["spec"].get("sessionAffinity") == "ClientIP":
                gaps.SESSION_AFFINITY.report(self, service)
            if backends and port["protocol"] != "TCP":
                gaps.DATAGRAM_SERVICE.report(self, service)
            elif await self._any_is_open(backends, pod_ports):
                ports.add(port["port"])
            elif backends:
                may_open = True
        if may_open:
            key = self.key_of(service)
            pause = self._pauses.get(key, _SHORTEST_PAUSE)
            self._pauses[key] = min(1.05 * pause, _LONGEST_PAUSE)
            self.queue.add_after(key, pause)
        return ports

    async def _any_is_open(self, backends: list[_Backend], pod_ports: dict[str, set[int]]) -> bool:
        """Return whether a backend accepts connections. ``pod_ports`` collects the open ports of pods, by UID."""
        for _, pod, port in backends:
            if pod is None:
                return True
            if uid_of(pod) not in pod_ports:
                pod_ports[uid_of(pod)] = await self._kubelet.open_ports(pod)
            if port in pod_ports[uid_of(pod)]:
                return True
        return False

    def _backends(self, service: JsonObject, port: JsonObject) -> Iterator[_Backend]:
        """Yield the endpoints of a Service's port that something stands behind."""
        if (namespace_of(service), name_of(service)) == ("default", "kubernetes"):
            yield _Backend(partial(asyncio.open_connection, *self._programs.api))
            return
        routes = {(route.name, route.port): route for route in self._programs.routes}
        for endpoint in ready_endpoints(self.informers, service):
            target_port = endpoint.ports.get(port.get("name", ""), 0)
            if route := routes.get((endpoint.address, target_port)):
                yield _Backend(partial(self._node.connect_outside, route))
            elif target_port and endpoint.pod and self._kubelet.can_connect(endpoint.pod, target_port):
                yield _Backend(partial(self._kubelet.connect, endpoint.pod, target_port), endpoint.pod, target_port)

    async def _dial(self, key: str, number: int) -> Streams:
        """Connect to a random endpoint of a Service's port. Raises `LookupError` or `OSError`."""
        service = self.objects.at(key) or {"spec": {}}
        ports = [
            port for port in service["spec"].get("ports", ()) if (port["port"], port["protocol"]) == (number, "TCP")
        ]
        backends = [backend for port in ports for backend in self._backends(service, port)]
        if not backends:
            raise LookupError("the Service has no endpoints")
        try:
            return await random.choice(backends).dial()  # noqa: S311
        except ConnectionRefusedError:  # The program has closed its port, so the Service should refuse too.
            self._pauses.pop(key, None)
            self.queue.add(key)
            raise
