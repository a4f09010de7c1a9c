"""Watchers that keep reconnecting during concurrent writes receive every event exactly once and in order.

``make soak`` runs 20,000 writes with 200 watchers, which takes several minutes.
"""

import asyncio
import json
import random
from collections import defaultdict
from collections.abc import Callable
from contextlib import aclosing
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from scripts.support.crds import MERGE, build_crd
from scripts.support.server_process import ServerProcess, server_process
from tests.support import LONG_SOAK
from tests.support.connection import Connection, connected
from tests.support.crds import create_crd

pytestmark = pytest.mark.slow

WATCHERS, WRITES = (200, 20_000) if LONG_SOAK else (20, 1_000)
WRITERS = 4
NAMES_PER_WRITER = 25
MAX_LAG = 2_000
"""Writers wait for a watcher that lags by more events, so that its resourceVersion does not expire."""
EVENTS_PER_CONNECTION = (WRITES // 40, WRITES // 8)
"""The minimum and maximum number of events that a watcher reads before it reconnects."""
KITES = "/apis/example.com/v1/namespaces/default/kites"
SPEC = {"type": "object", "properties": {"counter": {"type": "integer"}}}


@dataclass
class EventLog:
    """The events that a watcher received or a writer caused, as (type, counter) pairs by object name."""

    count: int = 0
    by_name: dict[str, list[tuple[str, int]]] = field(default_factory=lambda: defaultdict(list))
    revisions: list[int] = field(default_factory=list)

    def record(self, event_type: str, obj: dict[str, Any]) -> None:
        self.by_name[obj["metadata"]["name"]].append((event_type, obj["spec"]["counter"]))
        self.count += 1


class Writer:
    """Creates, patches and deletes its own objects at random."""

    def __init__(self, number: int, rng: random.Random) -> None:
        self.log = EventLog()
        self._names = [f"kite-{number}-{index}" for index in range(NAMES_PER_WRITER)]
        self._existing: dict[str, int] = {}
        self._rng = rng

    async def write(self, connection: Connection) -> None:
        name = self._rng.choice(self._names)
        path, counter = f"{KITES}/{name}", self._existing.get(name, 0) + 1
        obj = {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": name}, "spec": {"counter": counter}}
        if name not in self._existing:
            await connection.request_ok("POST", KITES, obj)
            self.log.record("ADDED", obj)
        elif self._rng.random() < 0.2:
            await connection.request_ok("DELETE", path)
            self.log.record("DELETED", {**obj, "spec": {"counter": self._existing.pop(name)}})
            return
        else:
            await connection.request_ok("PATCH", path, {"spec": {"counter": counter}}, content_type=MERGE)
            self.log.record("MODIFIED", obj)
        self._existing[name] = counter


async def watch(
    server: ServerProcess, since: str, log: EventLog, rng: random.Random, progress: Callable[[], None]
) -> None:
    """Read all events, periodically reconnecting from the last resourceVersion."""
    while log.count < WRITES:
        async with (
            connected(server) as connection,
            aclosing(connection.lines(f"{KITES}?watch=1&resourceVersion={since}")) as lines,
        ):
            remaining = rng.randint(*EVENTS_PER_CONNECTION)
            async for line in lines:
                event = json.loads(line)
                log.record(event["type"], event["object"])
                since = event["object"]["metadata"]["resourceVersion"]
                log.revisions.append(int(since))
                progress()
                remaining -= 1
                if not remaining or log.count >= WRITES:
                    break


@dataclass
class Soak:
    """The shared state of the writers and watchers in one run."""

    server: ServerProcess
    seed: int
    logs: list[EventLog] = field(default_factory=list)
    written: int = 0
    progress: asyncio.Event = field(default_factory=asyncio.Event)

    def lag(self) -> int:
        return self.written - min(log.count for log in self.logs)

    async def write(self, writer: Writer, count: int) -> None:
        async with connected(self.server) as connection:
            for _ in range(count):
                while self.lag() > MAX_LAG:
                    self.progress.clear()
                    await self.progress.wait()
                await writer.write(connection)
                self.written += 1

    async def run(self) -> tuple[list[Writer], list[int]]:
        """Run the workload. Return the writers, and the server's memory in KiB halfway and at the end."""
        async with connected(self.server) as connection:
            await create_crd(connection, build_crd("kite", {"spec": SPEC}))
            since = (await connection.request_ok("GET", KITES))["metadata"]["resourceVersion"]
        self.logs = [EventLog() for _ in range(WATCHERS)]
        writers = [Writer(number, random.Random(self.seed + number)) for number in range(WRITERS)]
        async with asyncio.TaskGroup() as group:
            for number, log in enumerate(self.logs):
                group.create_task(watch(self.server, since, log, random.Random(self.seed - number), self.progress.set))
            memory = []
            for share in (WRITES // 2, WRITES - WRITES // 2):  # the first half fills the history, which is bounded
                await asyncio.gather(*(self.write(writer, share // WRITERS) for writer in writers))
                memory.append(self.server.memory_kib())
        return writers, [memory[0], self.server.memory_kib()]


def expected(writers: list[Writer]) -> dict[str, list[tuple[str, int]]]:
    return {name: events for writer in writers for name, events in writer.log.by_name.items()}


@pytest.mark.timeout(3600 if LONG_SOAK else 600)
async def test_every_watcher_receives_every_event_once_and_in_order(tmp_path: Path) -> None:
    seed = random.randrange(1 << 32)
    print("seed", seed)
    with server_process(tmp_path, "--http") as server:
        soak = Soak(server, seed)
        writers, (halfway, end) = await soak.run()
        print(f"memory {halfway // 1024} MiB, in the end {end // 1024} MiB")
    written = expected(writers)
    for log in soak.logs:
        assert log.by_name == written, "each object's events arrive once and in order"
        assert log.revisions == sorted(set(log.revisions)), "revisions increase"
        assert log.revisions == soak.logs[0].revisions, "all watchers receive the same events"
    assert end < halfway * 1.2, "delivered events are released"
