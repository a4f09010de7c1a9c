"""A server under load: its connections, and the CPU time and memory of its processes."""

import asyncio
import time
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from itertools import cycle, islice
from pathlib import Path
from typing import Any, Final, NamedTuple

import aiohttp
import orjson

from benchmarks.server import memory_mib

JSON: Final = "application/json"
CONNECTIONS: Final = 8


class Call(NamedTuple):
    """A request. A body other than bytes is sent as JSON."""

    method: str
    path: str
    body: Any = None
    content_type: str = JSON
    accept: str = JSON


@dataclass
class Samples:
    """The elapsed time, the server's CPU time and the latencies of some requests, all in seconds."""

    elapsed: float = 0.0
    cpu: float = 0.0
    latencies: list[float] = field(default_factory=list)

    @property
    def cpu_ms(self) -> float:
        """The server's CPU time per request, or 0 if it is unknown."""
        return 1000 * self.cpu / len(self.latencies)

    @property
    def rate(self) -> float:
        """Requests per second."""
        return len(self.latencies) / self.elapsed

    @property
    def p99_ms(self) -> float:
        """The 99th percentile of the latencies."""
        return 1000 * sorted(self.latencies)[len(self.latencies) * 99 // 100]


@dataclass
class Target:
    """One server, or several on the same store. ``pids`` are its processes, which only Linux can measure."""

    label: str
    urls: Sequence[str]
    pids: Sequence[int]
    session: aiohttp.ClientSession
    watches: list[asyncio.Task[None]] = field(default_factory=list)
    results: dict[str, Samples] = field(default_factory=dict)

    def memory_mib(self) -> float:
        """Return the resident set size of all processes."""
        return sum(map(memory_mib, self.pids))

    async def send(self, calls: Sequence[Call], samples: Samples) -> list[bytes]:
        """Send requests concurrently, add to ``samples`` and return the bodies. Raises `RuntimeError` if one fails."""
        pending, bodies = enumerate(calls), [b""] * len(calls)

        async def work(url: str) -> None:
            for index, call in pending:
                sent = time.perf_counter()
                bodies[index] = await (await self._request(url, call)).read()
                samples.latencies.append(time.perf_counter() - sent)

        start, cpu = time.perf_counter(), self._cpu_seconds()
        await asyncio.gather(*map(work, islice(cycle(self.urls), CONNECTIONS)))
        samples.elapsed += time.perf_counter() - start
        samples.cpu += self._cpu_seconds() - cpu
        return bodies

    async def watch(self, call: Call) -> None:
        """Open a watch and discard its events in the background."""
        response = await self._request(self.urls[len(self.watches) % len(self.urls)], call)

        async def drain() -> None:
            async with response:
                while await response.content.readany():
                    pass

        self.watches.append(asyncio.create_task(drain()))

    async def _request(self, url: str, call: Call) -> aiohttp.ClientResponse:
        body = call.body if isinstance(call.body, bytes | None) else orjson.dumps(call.body)
        headers = {"Content-Type": call.content_type, "Accept": call.accept}
        while True:
            response = await self.session.request(call.method, url + call.path, data=body, headers=headers)
            if response.ok:
                return response
            error = await response.read()
            if response.status != 429:  # kube-apiserver sends 429 while a watch cache starts
                raise RuntimeError(f"{self.label}: {call.method} {call.path}: {response.status} {error[:500]!r}")
            await asyncio.sleep(0.1)

    def _cpu_seconds(self) -> float:
        # This is the clock ID that clock_getcpuclockid(3) returns on Linux. /proc has a resolution of only 10 ms.
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in self.pids) if Path("/proc").exists() else 0.0


@asynccontextmanager
async def connect(label: str, urls: Sequence[str], token: str, pids: Sequence[int]) -> AsyncIterator[Target]:
    """Connect to a test server without verifying its certificate."""
    headers = {"Authorization": f"Bearer {token}", "User-Agent": "operator/v1", "Accept-Encoding": "identity"}
    connector = aiohttp.TCPConnector(ssl=False, limit=0, keepalive_timeout=60)
    async with aiohttp.ClientSession(connector=connector, headers=headers, timeout=aiohttp.ClientTimeout()) as session:
        target = Target(label, urls, pids, session)
        try:
            yield target
        finally:
            for watch in target.watches:
                watch.cancel()
            await asyncio.gather(*target.watches, return_exceptions=True)
