"""Runs a workload on crdkit and on the real server at the same time, so that noise affects both alike."""

import asyncio
import json
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Sequence
from contextlib import ExitStack, asynccontextmanager, closing
from statistics import median
from typing import Final

from benchmarks import processes
from benchmarks.bench import Bench, Command
from benchmarks.inputs.custom import CRDS
from benchmarks.results import MEMORY
from benchmarks.servers.client import CONNECTIONS, Call, Client
from benchmarks.servers.launch import Crdkit, Server, real_server
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject

type Workload = Callable[[Runner], Coroutine[None, None, None]]

_QUIET_SECONDS: Final = 0.03
_QUIET_SHARE: Final = 0.15
"""A server is quiet if it uses less than this share of a core beyond its idle share."""
_MAX_BUSY_SECONDS: Final = 20
_NEW_CRD_SECONDS: Final = 5
"""kube-apiserver delays creates for a CRD's first five seconds."""


class Runner:
    """One server in a workload. The ``random`` of each server gives the same inputs."""

    def __init__(self, bench: Bench, server: Server, barrier: asyncio.Barrier) -> None:
        self.bench = bench
        self.server = server
        self.is_peer = not isinstance(server, Crdkit)
        self.random = bench.random()
        self.client = Client(server.url, server.token)
        self._barrier = barrier
        self._idle_share = 0.0

    @asynccontextmanager
    async def timed(self, name: str, size: int, times: int = 1) -> AsyncIterator[None]:
        """Record the server's CPU time for a block that performs an operation some ``times``.

        That includes what the server does until it is quiet again, but not what it uses when it is idle.
        """
        await self.settle()
        await self._barrier.wait()
        start, before = time.monotonic(), self.cpu()
        yield
        await self.settle()
        used = self.cpu() - before - self._idle_share * (time.monotonic() - start)
        self.bench.record(name, size, max(used, 0) / times, is_peer=self.is_peer)

    async def measure(self, name: str, size: int, calls: Iterable[Call], connections: int = CONNECTIONS) -> list[bytes]:
        """Record the CPU time of all requests together, and return the bodies of the responses."""
        prepared = list(calls)
        async with self.timed(name, size):
            return await self.client.send(prepared, connections)

    async def measure_each(self, name: str, size: int, calls: Sequence[Call]) -> None:
        """Record the mean CPU time of requests that are sent one after another."""
        async with self.timed(name, size, len(calls)):
            await self.client.send(calls, 1)

    @asynccontextmanager
    async def memory_rise(self, name: str, size: int) -> AsyncIterator[None]:
        """Record how far the resident memory rises during a block."""
        await self.settle()
        before = processes.reset_peak_memory(self.server.pids)
        yield
        self.bench.record(name, size, processes.peak_memory(self.server.pids) - before, MEMORY, is_peer=self.is_peer)

    async def run_program(self, command: Command) -> processes.Finished:
        """Run a client such as kubectl against the server."""
        config = {
            "current-context": "bench",
            "contexts": [{"name": "bench", "context": {"cluster": "bench", "user": "bench"}}],
            "clusters": [{"name": "bench", "cluster": {"server": self.server.url, "insecure-skip-tls-verify": True}}],
            "users": [{"name": "bench", "user": {"token": self.server.token}}],
        }
        path = self.bench.write(self.bench.new_directory() / "kubeconfig", json.dumps(config))
        return await asyncio.to_thread(self.bench.run, command, KUBECONFIG=str(path))

    async def install(self, crds: Sequence[JsonObject]) -> None:
        """Create CRDs and wait until they are served, which kube-apiserver does in the background."""
        await self.client.create(CRDS, crds)
        for crd in crds[-CONNECTIONS:]:
            get = Call("GET", f"{CRDS}/{crd['metadata']['name']}")
            await self.client.until(get, lambda current: is_true(current, "Established"))

    async def wait_for_new_crds(self) -> None:
        """Wait until the server creates custom resources without a delay."""
        await asyncio.sleep(_NEW_CRD_SECONDS if self.is_peer else 0)

    async def restart(self) -> None:
        """Start the server again, so that the next read of each object is the first."""
        await self.client.close()
        await asyncio.to_thread(self.server.restart)
        self.client = Client(self.server.url, self.server.token)
        await self.calibrate()

    async def calibrate(self) -> None:
        """Wait for the work that follows a start, and measure the share of a core that the idle server uses."""
        await self.client.send([Call("GET", "/version")] * CONNECTIONS)
        await asyncio.sleep(min(self.bench.scale, 1))
        await self.settle()
        if self.is_peer:  # An idle crdkit uses next to nothing.
            self._idle_share = median([await self._share(0.2) for _ in range(5)])

    async def settle(self) -> None:
        """Wait until the server is quiet, or has been busy for too long."""
        deadline = time.monotonic() + _MAX_BUSY_SECONDS
        while await self._share(_QUIET_SECONDS) > self._idle_share + _QUIET_SHARE and time.monotonic() < deadline:
            pass

    def cpu(self) -> float:
        """Return the CPU seconds that the server has used since its start."""
        return processes.cpu_seconds(self.server.pids)

    async def _share(self, seconds: float) -> float:
        start, before = time.monotonic(), self.cpu()
        await asyncio.sleep(seconds)
        return (self.cpu() - before) / (time.monotonic() - start)


def compare(bench: Bench, workload: Workload, *options: str, controllers: Sequence[str] = ()) -> None:
    """Run a workload on a new crdkit with further options, and on a new real server with some of its controllers."""
    real = bench.peers.server
    same = ["--disable-admission-plugins=ServiceAccount", *([f"--kube-version={real.version}"] if real else [])]
    with ExitStack() as stack:
        servers: list[Server] = [stack.enter_context(closing(Crdkit(bench, *same, *options)))]
        if real:
            servers.append(stack.enter_context(real_server(bench, real, controllers)))
        asyncio.run(_run(bench, workload, servers))


def alone(bench: Bench, workload: Workload, *options: str) -> None:
    """Run a workload on a new crdkit with further options."""
    with closing(Crdkit(bench, *options)) as server:
        asyncio.run(_run(bench, workload, [server]))


async def _run(bench: Bench, workload: Workload, servers: Sequence[Server]) -> None:
    barrier = asyncio.Barrier(len(servers))

    async def run_on(server: Server) -> None:
        runner = Runner(bench, server, barrier)
        try:
            await runner.calibrate()
            await workload(runner)
        finally:
            await runner.client.close()

    async with asyncio.TaskGroup() as group:
        for server in servers:
            group.create_task(run_on(server))
