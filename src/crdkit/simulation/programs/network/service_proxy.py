"""`ServiceProxy`, which gives Services their addresses in the network between programs, as kube-proxy does."""

from __future__ import annotations

import asyncio
import random
from collections.abc import Iterator
from functools import partial
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation import gaps
from crdkit.simulation.kubelet.kubelet import PodKubelet
from crdkit.simulation.objects import ENDPOINT_SLICE, SERVICE, labels_of, name_of, namespace_of
from crdkit.simulation.programs.network.node import Node
from crdkit.simulation.programs.options import Programs
from crdkit.simulation.reconciler import Environment, Reconciler
from crdkit.simulation.recorder import NOT_SIMULATED
from crdkit.simulation.services import SERVICE_NAME_LABEL, cluster_ip, ready_endpoints
from crdkit.simulation.supervision.network import Dial, Streams

MAX_LISTENERS: Final = 500
"""The most ports of Services that accept connections."""


class ServiceProxy(Reconciler):
    """Listens on each port of a Service while an endpoint can take connections. Other ports refuse them."""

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
        wanted = {(address, port["port"]) for port in self._served_ports(obj)} if address else set()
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

    def _service_of(self, endpoint_slice: JsonObject) -> list[JsonObject | None]:
        return [self.objects.get(namespace_of(endpoint_slice), labels_of(endpoint_slice).get(SERVICE_NAME_LABEL, ""))]

    async def _sync_all(self) -> None:
        self.queue_all()
        await self.sync()

    def _stop_listening(self, key: str, keep: set[tuple[str, int]]) -> None:
        listeners = self._listeners.get(key, {})
        for address in listeners.keys() - keep:
            assert self._node.network is not None
            self._node.network.stop_listening(listeners.pop(address))

    def _served_ports(self, service: JsonObject) -> Iterator[JsonObject]:
        for port in service["spec"].get("ports", ()):
            if not any(self._backends(service, port)):
                continue
            if port["protocol"] == "TCP":
                yield port
            else:
                gaps.DATAGRAM_SERVICE.report(self, service)

    def _backends(self, service: JsonObject, port: JsonObject) -> Iterator[Dial]:
        """Yield a way to connect to each endpoint of a Service's port that something stands behind."""
        if (namespace_of(service), name_of(service)) == ("default", "kubernetes"):
            yield partial(asyncio.open_connection, *self._programs.api)
            return
        routes = {(route.name, route.port): route for route in self._programs.routes}
        for endpoint in ready_endpoints(self.informers, service):
            target_port = endpoint.ports.get(port.get("name", ""), 0)
            if route := routes.get((endpoint.address, target_port)):
                yield partial(self._node.connect_outside, route)
            elif target_port and endpoint.pod and self._kubelet.can_connect(endpoint.pod, target_port):
                yield partial(self._kubelet.connect, endpoint.pod, target_port)

    async def _dial(self, key: str, number: int) -> Streams:
        """Connect to a random endpoint of a Service's port. Raises `LookupError` or `OSError`."""
        service = self.objects.at(key) or {"spec": {}}
        for port in service["spec"].get("ports", ()):
            if (port["port"], port["protocol"]) == (number, "TCP") and (dials := list(self._backends(service, port))):
                return await random.choice(dials)()  # noqa: S311
        raise LookupError("the Service has no endpoints")
