"""The middleware that serves the log, exec, portforward and proxy subresources of pods."""

# ruff: noqa: PLC0415 (the WebSocket and HTTP libraries are imported on first use)
from __future__ import annotations

import asyncio
from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import StatusError, bad_request, failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.authorization import Authorizer, require
from crdkit.apiserver.endpoints.messages import Handler, HttpRequest, HttpResponse, Tunnel, Upgrade
from crdkit.apiserver.endpoints.watch_stream import WatchStream
from crdkit.apiserver.proxy.forwarding import STREAM_SECONDS, Forwarder
from crdkit.apiserver.registry.options import flag
from crdkit.apiserver.resources.builtin.streaming import NodeRequired, log_options
from crdkit.simulation.kubelet.containers import Container, containers_of
from crdkit.simulation.kubelet.script import ExecSession
from crdkit.simulation.objects import POD, SERVICE, integer, name_of, namespace_of, uid_of
from crdkit.simulation.recorder import NOT_SIMULATED, MissingRule
from crdkit.simulation.simulation import Simulation
from crdkit.simulation.streaming import logs

if TYPE_CHECKING:
    from crdkit.simulation.streaming.channels import Channel


class PodStreams:
    """Runs each request on the simulation's clock, and takes over those that need a kubelet."""

    def __init__(self, simulation: Simulation, authorizer: Authorizer, forwarder: Forwarder) -> None:
        self._simulation, self._authorizer = simulation, authorizer
        self._forwarder = forwarder
        self._connections: set[asyncio.Task[None]] = set()

    def stop(self) -> None:
        """End all exec and port-forward connections. Logs and proxied responses end with the forwarder's streams."""
        for task in self._connections:
            task.cancel()

    async def __call__(self, call_next: Handler, request: HttpRequest) -> HttpResponse:
        """Serve the requests for a pod's streams, such as its log, and pass all other requests on.

        The API server checks the pod and the container first, and then raises `NodeRequired` to hand the request over.
        """
        info = request.info
        with self._simulation.clock.active():
            try:
                return await call_next(request)
            except NodeRequired:
                cluster = self._simulation.running
                if cluster is None:
                    raise
                if info.subresource == "proxy" and info.resource in (POD.plural, SERVICE.plural):
                    from crdkit.simulation.streaming.proxy import proxy

                    return await proxy(cluster.kubelet, request, self._forwarder)
                if info.resource != POD.plural or (pod := self._pod(info.namespace, info.name)) is None:
                    raise
                if info.subresource not in ("log", "exec", "portforward"):
                    self._report(pod, f"pods/{info.subresource} is not simulated: the request fails with 501")
                    raise
        if info.subresource == "log":
            return await self._log(request, pod)
        if request.kube.has(Feature.UPGRADE_NEEDS_CREATE):
            await require(self._authorizer, request.user, replace(info, verb="create"))
        upgrade = self._exec(request, pod) if info.subresource == "exec" else self._port_forward(request, pod)
        return HttpResponse(b"", 101, upgrade=partial(self._serve, upgrade))

    def _pod(self, namespace: str, name: str) -> JsonObject | None:
        cluster = self._simulation.running
        return cluster.kubelet.objects.get(namespace, name) if cluster else None

    def _report(self, pod: JsonObject, message: str) -> None:
        if cluster := self._simulation.running:
            cluster.kubelet.warn(pod, NOT_SIMULATED, message)

    async def _serve(self, upgrade: Upgrade, tunnel: Tunnel) -> None:
        self._connections.add(task := asyncio.create_task(upgrade(tunnel)))
        try:
            await asyncio.wait([task])
        finally:
            self._connections.discard(task)
            task.cancel()
        if not task.cancelled():
            task.result()

    async def _log(self, request: HttpRequest, pod: JsonObject) -> HttpResponse:
        container = _container(request, pod)
        options = log_options(request.query, name_of(pod), request.kube)
        log = logs.Log(self._simulation.cluster().kubelet, pod, container, options)

        def is_followed() -> bool:
            current = self._pod(namespace_of(pod), name_of(pod))
            if not flag(request.query, "follow") or current is None or uid_of(current) != uid_of(pod):
                return False
            state = _container(request, current).state
            return state.name == "running" and state.restarts == container.state.restarts

        chunks = log.follow(is_followed)
        if request.wants_websocket:
            from crdkit.apiserver.endpoints import websocket

            return websocket.log_response(request, chunks, STREAM_SECONDS, self._forwarder.streams)
        if request.in_process and not flag(request.query, "follow"):
            return HttpResponse(b"".join([chunk async for chunk in chunks]), content_type="text/plain")
        return HttpResponse(WatchStream(chunks, STREAM_SECONDS, self._forwarder.streams), content_type="text/plain")

    def _exec(self, request: HttpRequest, pod: JsonObject) -> Upgrade:
        from crdkit.simulation.streaming.connections import exec_upgrade

        container, command = _container(request, pod), request.query.all("command")
        wanted = [name for name in ("stdin", "stdout", "stderr") if flag(request.query, name)]
        has_terminal = flag(request.query, "tty")
        if has_terminal and "stderr" in wanted:  # A terminal has only one output.
            wanted.remove("stderr")
        if not wanted or not command:
            raise bad_request("you must specify a command, and at least 1 of stdin, stdout, stderr")
        if container.state.name != "running":
            message = f"unable to upgrade connection: container not found ({fmt.quote(container.name)})"
            raise StatusError(failure(500, "InternalError", message))
        kubelet = self._simulation.cluster().kubelet
        handler = kubelet.exec_handler(pod, container, command)
        if handler is None:
            message = f"no exec handler is registered for the command {fmt.quote(' '.join(command)[:200])}"
            if limitation := kubelet.limitation(pod):
                message += f", and {limitation}"
            self._report(pod, MissingRule(message))
            raise StatusError(failure(501, "NotImplemented", message))

        async def run(channels: Mapping[str, Channel]) -> JsonObject:
            stdin, stdout, stderr = map(channels.get, ("stdin", "stdout", "stderr"))
            session = ExecSession(pod, container.name, command, stdin, stdout, stderr, has_terminal)
            return _exit_status(await handler(session))

        return exec_upgrade(request, wanted, run)

    def _port_forward(self, request: HttpRequest, pod: JsonObject) -> Upgrade:
        from crdkit.simulation.streaming.connections import port_forward_upgrade

        async def connect(port: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
            current = self._pod(namespace_of(pod), name_of(pod))
            if current is None or uid_of(current) != uid_of(pod) or current["status"].get("phase") != "Running":
                raise LookupError(f"the pod {name_of(pod)} is not running")
            return await self._simulation.cluster().kubelet.connect(current, integer(port, -1), from_inside=True)

        return port_forward_upgrade(request, connect)


def _container(request: HttpRequest, pod: JsonObject) -> Container:
    containers = {container.name: container for container in containers_of(pod)}
    return containers.get(request.query.first("container") or "") or containers[pod["spec"]["containers"][0]["name"]]


def _exit_status(code: int) -> JsonObject:
    if not code:
        return {"metadata": {}, "status": "Success"}
    return {
        "metadata": {},
        "status": "Failure",
        "message": f"command terminated with non-zero exit code: command terminated with exit code {code}",
        "reason": "NonZeroExitCode",
        "details": {"causes": [{"reason": "ExitCode", "message": str(code)}]},
    }
