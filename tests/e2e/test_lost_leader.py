"""A three-member etcd loses its leader under load: requests succeed or time out, and no acknowledged write is lost.

``make soak`` kills more leaders.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import AsyncExitStack, ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

import pytest

from crdkit.gocompat.protobuf_wire import iter_fields
from crdkit.storage.etcd import client as calls
from crdkit.storage.etcd.client import Client
from tests.e2e.server_pair import REPLICAS, ServerPair, create_kite_crd, kite, kites, now, watch
from tests.support import LONG_SOAK
from tests.support.connection import Connection, connected
from tests.support.etcd import Cluster, Etcd, needs_etcd
from tests.support.server_process import ServerProcess
from tests.support.waiting import eventually

KILLS: Final = 8 if LONG_SOAK else 1
WRITERS: Final = 6
WRITES_PER_PHASE: Final = 10
"""Successful writes per writer before and after each kill."""
MAX_REQUEST_SECONDS: Final = 12.0
"""Slightly more than the server's ten-second etcd timeout."""
GATEWAY_TIMEOUT: Final = 504

pytestmark = [needs_etcd, pytest.mark.timeout(600 if LONG_SOAK else 90)]


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    cluster = Cluster(3)
    cluster.start()
    yield cluster
    cluster.remove()


async def find_leader(cluster: Cluster) -> Etcd | None:
    """Return the current leader, or None during an election."""
    for member in cluster.members:
        client = Client(member.settings())
        try:
            status = (await client.call(calls.STATUS, b"")).body
        finally:
            await client.close()
        if _member_id(status) == _leader_id(status):
            return member
    return None


def _member_id(status: bytes) -> object:
    header = next(content for number, _, content in iter_fields(memoryview(status), "status") if number == 1)
    assert isinstance(header, memoryview)
    return next(content for number, _, content in iter_fields(header, "header") if number == 2)


def _leader_id(status: bytes) -> object:
    return next((content for number, _, content in iter_fields(memoryview(status), "status") if number == 4), None)


@dataclass
class Writer:
    """Updates an object repeatedly with an increasing counter, and moves to a new object every 20 writes."""

    number: int
    server: ServerProcess
    acknowledged: dict[tuple[str, int], int] = field(default_factory=dict)
    """The revision of each acknowledged write, by object name and counter."""
    indeterminate: set[tuple[str, int]] = field(default_factory=set)
    """Writes that timed out and may or may not have been committed."""
    max_latency: float = 0.0

    async def run(self, stop: asyncio.Event) -> None:
        counter = 0
        async with connected(self.server) as connection:
            while not stop.is_set():
                name = f"n{self.number}-{counter // 20}"
                version = await self._version(connection, name)
                counter += 1
                if version:
                    path, body = f"{kites()}/{name}", kite(name, counter, resourceVersion=version)
                    await self._write(connection, "PUT", path, body)
                else:
                    await self._write(connection, "POST", kites(), kite(name, counter))

    async def _write(self, connection: Connection, method: str, path: str, body: dict[str, Any]) -> None:
        code, response = await self._request(connection, method, path, body)
        key = body["metadata"]["name"], body["spec"]["counter"]
        if code == GATEWAY_TIMEOUT:
            self.indeterminate.add(key)
        else:
            assert code in (200, 201), response
            self.acknowledged[key] = int(response["metadata"]["resourceVersion"])

    async def _version(self, connection: Connection, name: str) -> str:
        """Return the object's resourceVersion, or an empty string if it does not exist."""
        while True:
            code, response = await self._request(connection, "GET", f"{kites()}/{name}", None)
            if code == 200:
                return str(response["metadata"]["resourceVersion"])
            if code == 404:
                return ""

    async def _request(
        self, connection: Connection, method: str, path: str, body: dict[str, Any] | None
    ) -> tuple[int, Any]:
        start = now()
        code, response = await connection.request(method, path, body)
        self.max_latency = max(self.max_latency, now() - start)
        if code == GATEWAY_TIMEOUT:
            assert response["reason"] == "Timeout"
            assert "is not responding" in response["message"] or "timed out waiting for revision" in response["message"]
        return code, response


async def wait_for_progress(writers: list[Writer]) -> None:
    """Wait until every writer has completed `WRITES_PER_PHASE` more writes."""
    targets = [(writer, len(writer.acknowledged) + WRITES_PER_PHASE) for writer in writers]
    await eventually(lambda: all(len(writer.acknowledged) >= count for writer, count in targets), seconds=40)


async def test_etcd_leader_failure_loses_no_acknowledged_write(cluster: Cluster, tmp_path: Path) -> None:
    stop = asyncio.Event()
    with ExitStack() as processes:
        servers = ServerPair(",".join(member.endpoint for member in cluster.members), tmp_path, "/registry", processes)
        async with AsyncExitStack() as stack:
            first, second = [
                await stack.enter_async_context(connected(servers.replicas[replica])) for replica in REPLICAS
            ]
            await create_kite_crd(first)
            since = (await second.request_ok("GET", kites()))["metadata"]["resourceVersion"]
            watches = [asyncio.create_task(watch(servers, replica, since, "last")) for replica in REPLICAS]
            writers = [Writer(number, servers.replicas[REPLICAS[number % 2]]) for number in range(WRITERS)]
            writing = [asyncio.create_task(writer.run(stop)) for writer in writers]
            for _ in range(KILLS):
                await wait_for_progress(writers)
                killed = await eventually(lambda: find_leader(cluster))
                killed.kill()
                await wait_for_progress(writers)
                if LONG_SOAK:
                    await asyncio.to_thread(killed.start)
            stop.set()
            await asyncio.gather(*writing)
            final_lists = [await connection.request_ok("GET", kites()) for connection in (first, second)]
            await second.request_ok("POST", kites(), kite("last", 0))
            streams = [await asyncio.wait_for(task, 20) for task in watches]
    max_latency = max(writer.max_latency for writer in writers)
    print(
        f"{len(streams[0])} events, {sum(len(writer.indeterminate) for writer in writers)} of unknown outcome, the longest took {max_latency:.1f} s"
    )
    assert max_latency < MAX_REQUEST_SECONDS
    assert final_lists[0] == final_lists[1]
    assert streams[0] == streams[1], "both servers send the same events"
    events = streams[0][:-1]
    revisions = [event.revision for event in events]
    assert revisions == sorted(set(revisions)), "in order"
    committed = {(event.name, event.counter): event.revision for event in events}
    assert len(committed) == len(events), "no duplicate events"
    acknowledged = {key: revision for writer in writers for key, revision in writer.acknowledged.items()}
    assert acknowledged.items() <= committed.items(), "no acknowledged write is lost"
    assert committed.keys() - acknowledged.keys() <= {key for writer in writers for key in writer.indeterminate}
    last = {event.name: event.counter for event in events}
    assert {item["metadata"]["name"]: item["spec"]["counter"] for item in final_lists[0]["items"]} == last
