"""Slow watchers catch up or get 410 Gone, use little memory, and do not delay other watchers.

``make soak`` runs more watchers and more writes.
"""

import asyncio
import json
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from scripts.support.crds import build_crd
from scripts.support.server_process import ServerProcess, server_process
from tests.support import LONG_SOAK
from tests.support.connection import Connection, connected
from tests.support.crds import create_crd

pytestmark = pytest.mark.slow

SLOW_WATCHERS, WRITES, OBJECT_BYTES = (50, 6_000, 20_000) if LONG_SOAK else (8, 300, 60_000)
"""The long run writes more than a watch may buffer."""
KINDS = 4
PAUSE_LENGTHS = 5
"""The number of different pause lengths, which leave the slow watchers at different positions."""
BURST_BYTES = 300_000
MAX_GROWTH_KIB = (128 if LONG_SOAK else 45) * 1024
"""Allows for the history and a small buffer per watcher, but not for a copy of every event per watcher."""
GONE, DISCONNECTED = 410, -1


def path(kind: str) -> str:
    return f"/apis/example.com/v1/namespaces/default/{kind}s"


@dataclass
class Watcher:
    """The revisions a watcher received, and how its watch ended: `GONE`, `DISCONNECTED`, or 0 if it completed."""

    kind: str
    revisions: list[int] = field(default_factory=list)
    code: int = 0

    def record(self, line: bytes) -> None:
        event = json.loads(line)
        if event["type"] == "ERROR":
            self.code = event["object"]["code"]
        else:
            self.revisions.append(int(event["object"]["metadata"]["resourceVersion"]))


@dataclass
class Run:
    server: ServerProcess
    written: dict[str, list[int]] = field(default_factory=dict)
    wakeups: dict[int, asyncio.Event] = field(default_factory=dict)
    """Events that wake paused watchers, by write count."""
    finished: bool = False

    @property
    def count(self) -> int:
        return sum(map(len, self.written.values()))

    async def write(self, kind: str) -> None:
        self.written[kind] = []
        text = "x" * OBJECT_BYTES
        async with connected(self.server) as connection:
            for number in range(WRITES // KINDS):
                body = {
                    "apiVersion": "example.com/v1",
                    "kind": kind.title(),
                    "metadata": {"name": f"n{number}"},
                    "text": text,
                }
                created = await connection.request_ok("POST", path(kind), body)
                await connection.request_ok("DELETE", f"{path(kind)}/n{number}")
                self.written[kind].append(int(created["metadata"]["resourceVersion"]))
                self._wake(self.count)

    async def read_all(self, watcher: Watcher, since: str) -> None:
        """Read every event without pausing."""
        async with connected(self.server) as connection:
            async for line in connection.lines(f"{path(watcher.kind)}?watch=1&resourceVersion={since}"):
                watcher.record(line)
                if len(watcher.revisions) == 2 * (WRITES // KINDS):
                    return

    async def read_slowly(self, number: int, watcher: Watcher, since: str) -> None:
        """Read in bursts until the writers finish, then read the rest.

        On a busy machine a pause can last long enough for the server to close the connection.
        """
        try:
            await self._read_in_bursts(number, watcher, since)
        except OSError, EOFError:
            watcher.code = DISCONNECTED

    async def _read_in_bursts(self, number: int, watcher: Watcher, since: str) -> None:
        read = 0
        async with connected(self.server) as connection:
            async for line in connection.lines(f"{path(watcher.kind)}?watch=1&resourceVersion={since}"):
                watcher.record(line)
                read += len(line)
                if watcher.code or len(watcher.revisions) == 2 * (WRITES // KINDS):
                    return
                if read > BURST_BYTES:
                    read = 0
                    await self._pause(number)

    async def _pause(self, number: int) -> None:
        if not self.finished:
            await self.wakeups.setdefault(
                self.count + WRITES * (1 + number % PAUSE_LENGTHS) // PAUSE_LENGTHS // 2, asyncio.Event()
            ).wait()

    def _wake(self, count: int) -> None:
        for when in [when for when in self.wakeups if when <= count]:
            self.wakeups.pop(when).set()

    def finish(self) -> None:
        """Wake all watchers and stop pausing."""
        self.finished = True
        self._wake(2 * WRITES)


async def install_kind(connection: Connection, kind: str) -> str:
    """Create a CRD and return the resourceVersion to watch from."""
    await create_crd(connection, build_crd(kind, {"text": {"type": "string"}}))
    return (await connection.request_ok("GET", path(kind)))["metadata"]["resourceVersion"]


@pytest.mark.timeout(1800 if LONG_SOAK else 600)
async def test_slow_watchers_use_little_memory_and_skip_no_event(tmp_path: Path) -> None:
    kinds = [f"kind{number}" for number in range(KINDS)]
    with server_process(tmp_path, "--http", "--memory") as server:
        async with connected(server) as connection:
            versions = [await install_kind(connection, kind) for kind in kinds]
        run, since, before = Run(server), versions[0], server.memory_kib()
        fast = [Watcher(kind) for kind in kinds]
        slow = [Watcher(kinds[number % KINDS]) for number in range(SLOW_WATCHERS)]
        slow_tasks = [
            asyncio.create_task(run.read_slowly(number, watcher, since)) for number, watcher in enumerate(slow)
        ]
        fast_tasks = [asyncio.create_task(run.read_all(watcher, since)) for watcher in fast]
        await asyncio.gather(*(run.write(kind) for kind in kinds))
        await asyncio.wait_for(asyncio.gather(*fast_tasks), 30)
        growth = server.memory_kib() - before
        run.finish()
        await asyncio.wait_for(asyncio.gather(*slow_tasks), 60)
    received = {watcher.kind: watcher.revisions for watcher in fast}
    outcomes = Counter(watcher.code for watcher in slow)
    print(
        f"memory grew by {growth // 1024} MiB; of {SLOW_WATCHERS} {outcomes[GONE]} expired, {outcomes[DISCONNECTED]} were disconnected"
    )
    for kind in kinds:
        assert set(run.written[kind]) < set(received[kind]), "fast watchers receive every event"
        assert received[kind] == sorted(set(received[kind]))
    for watcher in slow:
        assert watcher.revisions == received[watcher.kind][: len(watcher.revisions)], (
            "no missing or duplicate events before the watch ended"
        )
        assert watcher.code in (GONE, DISCONNECTED) or len(watcher.revisions) == len(received[watcher.kind])
    assert growth < MAX_GROWTH_KIB
