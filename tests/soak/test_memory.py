"""Memory stays bounded under sustained writes, many watchers and CRD churn.

``make soak`` runs 100,000 writes with 100 watchers, on SQLite and in memory, and prints memory use over time.
"""

import asyncio
import json
import random
import time
from contextlib import aclosing
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from scripts.support.crds import CRDS, MERGE, build_crd
from scripts.support.server_process import ServerProcess, server_process
from scripts.support.waiting import eventually
from tests.support import LONG_SOAK
from tests.support.connection import Connection, connected
from tests.support.crds import create_crd

pytestmark = pytest.mark.slow

WRITES, WATCHERS, KINDS = (100_000, 100, 20) if LONG_SOAK else (3_000, 20, 5)
STORES = ((), ("--memory",)) if LONG_SOAK else ((),)
WARMUP_SECONDS = 60.0
"""The watch history and the caches should be nearly full after this time."""
MIN_WARMUP_WRITES = 15_000
"""Extends the warm-up on a slow machine."""
MAX_GROWTH_AFTER_WARMUP = 1.25
HALFWAY = WRITES // 2
"""Every bounded cache is full after this many writes, so later growth is a leak."""
MAX_GROWTH_AFTER_HALFWAY = 1.1 if LONG_SOAK else 1.25
WRITERS = 8
NAMES_PER_WRITER = 60
CHURN_INTERVAL = 1.0 if LONG_SOAK else 0.2
"""Seconds between short-lived CRDs."""
COUNTER = {"type": "integer", "minimum": 0, "default": 0}
TEXT = {"type": "string", "maxLength": 1000}
SPEC = {
    "type": "object",
    "properties": {"counter": COUNTER, "text": TEXT},
    "x-kubernetes-validations": [{"rule": "self.counter >= 0"}],
}


def path(kind: str) -> str:
    return f"/apis/example.com/v1/namespaces/default/{kind}s"


def body(kind: str, name: str, counter: int) -> dict[str, Any]:
    spec = {"counter": counter, "text": "some text of a usual length " * 8}
    return {"apiVersion": "example.com/v1", "kind": kind.title(), "metadata": {"name": name}, "spec": spec}


@dataclass
class Workload:
    """One run: write counts by kind, each watcher's revisions, and memory samples as (seconds, writes, KiB)."""

    server: ServerProcess
    written: dict[str, int] = field(default_factory=dict)
    received: list[tuple[str, list[int]]] = field(default_factory=list)
    memory: list[tuple[float, int, int]] = field(default_factory=list)
    churned_crds: int = 0

    @property
    def done(self) -> int:
        return sum(self.written.values())

    async def write(self, number: int, count: int, rng: random.Random) -> None:
        """Create, patch and delete this writer's objects at random."""
        existing: dict[tuple[str, str], int] = {}
        async with connected(self.server) as connection:
            for counter in range(count):
                kind, name = (
                    rng.choice(list(self.written)),
                    f"n{number}-{rng.randrange(NAMES_PER_WRITER * WRITERS // KINDS)}",
                )
                if (kind, name) not in existing:
                    await connection.request_ok("POST", path(kind), body(kind, name, counter))
                    existing[kind, name] = counter
                elif rng.random() < 0.25:
                    await connection.request_ok("DELETE", f"{path(kind)}/{name}")
                    del existing[kind, name]
                else:
                    await connection.request_ok(
                        "PATCH", f"{path(kind)}/{name}", {"spec": {"counter": counter + 1}}, content_type=MERGE
                    )
                self.written[kind] += 1

    async def watch(self, kind: str, since: str) -> None:
        revisions: list[int] = []
        self.received.append((kind, revisions))
        async with (
            connected(self.server) as connection,
            aclosing(connection.lines(f"{path(kind)}?watch=1&resourceVersion={since}")) as lines,
        ):
            async for line in lines:
                metadata = json.loads(line)["object"]["metadata"]
                revisions.append(int(metadata["resourceVersion"]))

    async def churn_crds(self) -> None:
        """Repeatedly create a CRD, use it, read its discovery and OpenAPI documents, and delete it."""
        async with connected(self.server) as connection:
            while True:
                self.churned_crds += 1
                start, kind = time.monotonic(), f"transient{self.churned_crds}"
                await install_kind(connection, kind)
                await connection.request_ok("POST", path(kind), body(kind, "a", 1))
                for url in (
                    path(kind),
                    "/apis/example.com/v1",
                    "/openapi/v3",
                    "/openapi/v3/apis/example.com/v1",
                ):
                    await connection.request_ok("GET", url)
                await connection.request_ok("DELETE", f"{CRDS}/{kind}s.example.com")
                await asyncio.sleep(max(0.0, start + CHURN_INTERVAL - time.monotonic()))

    async def sample_memory(self) -> None:
        start = time.monotonic()
        while True:
            self.memory.append((time.monotonic() - start, self.done, self.server.memory_kib()))
            await asyncio.sleep(0.5 if LONG_SOAK else 0.1)

    async def run(self, rng: random.Random) -> None:
        async with connected(self.server) as connection:
            for number in range(KINDS):
                self.written[f"kind{number}"] = 0
                await install_kind(connection, f"kind{number}")
            since = (await connection.request_ok("GET", path("kind0")))["metadata"]["resourceVersion"]
        kinds = list(self.written)
        background = [asyncio.create_task(self.watch(kinds[number % KINDS], since)) for number in range(WATCHERS)]
        background += [asyncio.create_task(self.churn_crds()), asyncio.create_task(self.sample_memory())]
        writers = (self.write(number, WRITES // WRITERS, random.Random(rng.random())) for number in range(WRITERS))
        try:
            await asyncio.gather(*writers)
            await eventually(lambda: self.watchers_caught_up() or any(task.done() for task in background), seconds=600)
            assert [task for task in background if task.done()] == []
        finally:
            for task in background:
                task.cancel()
            await asyncio.gather(*background, return_exceptions=True)

    def watchers_caught_up(self) -> bool:
        return all(len(revisions) >= self.written[kind] for kind, revisions in self.received)

    def format_memory(self) -> str:
        """Format about twenty memory samples on one line, in seconds and MiB."""
        step = max(1, len(self.memory) // 20)
        return "  ".join(f"{seconds:.0f}s {size // 1024}" for seconds, _, size in self.memory[::step])


async def install_kind(connection: Connection, kind: str) -> None:
    await create_crd(connection, build_crd(kind, {"spec": SPEC}))


@pytest.mark.timeout(3600 if LONG_SOAK else 600)
@pytest.mark.parametrize("options", STORES)
async def test_memory_is_bounded_under_sustained_load(tmp_path: Path, options: tuple[str, ...]) -> None:
    seed = random.randrange(1 << 32)
    with server_process(tmp_path, "--http", *options) as server:
        workload = Workload(server)
        await workload.run(random.Random(seed))
        end = server.memory_kib()
    halfway = max(size for _, done, size in workload.memory if done <= HALFWAY)
    print(
        f"seed {seed}; {workload.done} writes, {workload.churned_crds} short-lived CRDs in {workload.memory[-1][0]:.0f} s"
    )
    after_warmup = max(
        size for seconds, done, size in workload.memory if seconds <= WARMUP_SECONDS or done <= MIN_WARMUP_WRITES
    )
    print(
        f"memory in MiB: {workload.format_memory()}; after a minute {after_warmup // 1024}, half the writes {halfway // 1024}, in the end {end // 1024}"
    )
    for kind, revisions in workload.received:
        assert len(revisions) == workload.written[kind], "no missing or duplicate events"
        assert revisions == sorted(revisions), "in order"
    assert end <= after_warmup * MAX_GROWTH_AFTER_WARMUP
    assert end <= halfway * MAX_GROWTH_AFTER_HALFWAY
