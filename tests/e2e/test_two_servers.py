"""Two servers on one etcd behave as one, even while a server lags behind or is killed.

``make soak`` kills the server more often.
"""

from __future__ import annotations

import asyncio
import json
import math
import random
from collections import defaultdict
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path
from typing import Any, Final

import pytest

from crdkit.storage.etcd.driver import EtcdDriver
from crdkit.storage.types import Change
from tests.e2e.linearizable import ABSENT, Operation, conflict, create, delete, is_linearizable, read, update
from tests.e2e.server_pair import (
    CONNECTION_ERRORS,
    KITE_CRD,
    REPLICAS,
    ServerPair,
    create_kite_crd,
    etcd_prefix,
    kite,
    kite_crd,
    kites,
    now,
    record_changes,
    watch,
)
from tests.support import LONG_SOAK
from tests.support.connection import Connection, connected
from tests.support.crds import MERGE, create_with_retry
from tests.support.etcd import Etcd, needs_etcd
from tests.support.server_process import server_process
from tests.support.waiting import eventually

KILLS: Final = 30 if LONG_SOAK else 3
CLIENTS: Final = 6
OBJECTS: Final = 3
GATEWAY_TIMEOUT: Final = 504
"""The status of a write with an unknown outcome. On a busy machine even a healthy etcd can time out."""
OPERATIONS_PER_OBJECT: Final = 40
"""Clients then move on to new objects, because checking a history takes quadratic time."""

pytestmark = [needs_etcd, pytest.mark.timeout(1800 if LONG_SOAK else 90)]


class ConnectionPool:
    """One client's connection to each server, reopened after a failure."""

    def __init__(self, servers: ServerPair) -> None:
        self._servers = servers
        self._stacks: dict[str, AsyncExitStack] = {}
        self._open: dict[str, Connection] = {}

    async def get(self, replica: str) -> Connection:
        if replica not in self._open:
            stack = self._stacks[replica] = AsyncExitStack()
            self._open[replica] = await stack.enter_async_context(connected(self._servers.replicas[replica]))
        return self._open[replica]

    async def drop(self, replica: str) -> None:
        self._open.pop(replica, None)
        if (stack := self._stacks.pop(replica, None)) is not None:
            await stack.aclose()


@asynccontextmanager
async def connection_pool(servers: ServerPair) -> AsyncIterator[ConnectionPool]:
    pool = ConnectionPool(servers)
    try:
        yield pool
    finally:
        for replica in REPLICAS:
            await pool.drop(replica)


class History:
    """The operations of all clients by object name, and the revisions they observed."""

    def __init__(self) -> None:
        self.operations: dict[str, list[Operation]] = defaultdict(list)
        self.lists: list[tuple[float, float, int]] = []
        """The start time, end time and revision of each list."""
        self.written: list[tuple[float, int]] = []
        """The end time and revision of each acknowledged write."""
        self.counter = self.count = 0
        self.stop = False

    def name(self, rng: random.Random) -> str:
        return f"{self.count // (OBJECTS * OPERATIONS_PER_OBJECT)}-{rng.randrange(OBJECTS)}"

    def next_counter(self) -> int:
        self.counter += 1
        return self.counter


class Client:
    """Sends random requests for a few objects, one at a time, to either server."""

    def __init__(self, history: History, pool: ConnectionPool, rng: random.Random) -> None:
        self._history, self._pool, self._rng = history, pool, rng
        self._seen: dict[str, tuple[int, str]] = {}

    async def run(self) -> None:
        while not self._history.stop:
            replica = self._rng.choice(REPLICAS)
            try:
                connection = await self._pool.get(replica)
            except CONNECTION_ERRORS:
                await asyncio.sleep(0.02)
                continue
            action = self._rng.choices(
                (self._get, self._list, self._create, self._update, self._delete), (30, 10, 20, 30, 10)
            )[0]
            self._history.count += 1
            try:
                await action(connection, self._history.name(self._rng))
            except CONNECTION_ERRORS:
                await self._pool.drop(replica)

    def _record(self, name: str, operation: Operation) -> None:
        self._history.operations[name].append(operation)

    async def _get(self, connection: Connection, name: str) -> None:
        invoked = now()
        code, response = await connection.request("GET", f"{kites()}/{name}")
        assert code in (200, 404), response
        self._record(
            name,
            Operation(read(self._observe(name, response) if code == 200 else ABSENT), invoked, now(), f"get: {code}"),
        )

    def _observe(self, name: str, obj: dict[str, Any]) -> int:
        counter: int = obj["spec"]["counter"]
        self._seen[name] = counter, obj["metadata"]["resourceVersion"]
        return counter

    async def _list(self, connection: Connection, name: str) -> None:
        invoked = now()
        response = await connection.request_ok("GET", kites())
        completed = now()
        self._history.lists.append((invoked, completed, int(response["metadata"]["resourceVersion"])))
        values = {item["metadata"]["name"]: self._observe(item["metadata"]["name"], item) for item in response["items"]}
        self._record(name, Operation(read(values.get(name, ABSENT)), invoked, completed, "list"))

    async def _create(self, connection: Connection, name: str) -> None:
        counter = self._history.next_counter()
        await self._write(
            connection, name, ("POST", kites(), kite(name, counter)), {201: create(counter), 409: conflict()}
        )

    async def _update(self, connection: Connection, name: str) -> None:
        if name not in self._seen:
            return await self._get(connection, name)
        expected, revision = self._seen[name]
        counter = self._history.next_counter()
        outcomes = {200: update(expected, counter), 409: conflict(expected=expected), 404: read(ABSENT)}
        return await self._write(
            connection, name, ("PUT", f"{kites()}/{name}", kite(name, counter, resourceVersion=revision)), outcomes
        )

    async def _delete(self, connection: Connection, name: str) -> None:
        await self._write(connection, name, ("DELETE", f"{kites()}/{name}", None), {200: delete(), 404: read(ABSENT)})

    async def _write(
        self, connection: Connection, name: str, request: tuple[str, str, Any], outcomes: dict[int, Any]
    ) -> None:
        """Send a write and record the step for its status code. The first of ``outcomes`` must be the success."""
        invoked = now()
        try:
            code, response = await connection.request(*request)
        except CONNECTION_ERRORS:
            self._record(name, Operation(next(iter(outcomes.values())), invoked, math.inf, f"{request[0]}: lost"))
            raise
        if code == GATEWAY_TIMEOUT:
            self._record(name, Operation(next(iter(outcomes.values())), invoked, math.inf, f"{request[0]}: {code}"))
            return
        assert code in outcomes, (request, code, response)
        self._record(name, Operation(outcomes[code], invoked, now(), f"{request[0]}: {code}"))
        if code in (200, 201) and "spec" in response:
            self._observe(name, response)
            self._history.written.append((now(), int(response["metadata"]["resourceVersion"])))


async def test_history_is_linearizable_while_a_server_is_killed(servers: ServerPair) -> None:
    seed = random.randrange(1 << 32)
    print("seed", seed)
    rng, history = random.Random(seed), History()
    async with connected(servers.replicas["second"]) as connection:
        await create_kite_crd(connection)
        since = (await connection.request_ok("GET", kites()))["metadata"]["resourceVersion"]
    watches = [asyncio.create_task(watch(servers, replica, since, "last")) for replica in REPLICAS]
    async with AsyncExitStack() as stack:
        pools = [await stack.enter_async_context(connection_pool(servers)) for _ in range(CLIENTS)]
        clients = [asyncio.create_task(Client(history, each, random.Random(rng.random())).run()) for each in pools]
        for _ in range(KILLS):
            target = history.count + rng.randint(30, 200)
            await eventually(lambda target=target: history.count >= target)
            await servers.restart("first")
        history.stop = True
        await asyncio.gather(*clients)
    async with connected(servers.replicas["first"]) as first, connected(servers.replicas["second"]) as second:
        final_lists = [await connection.request_ok("GET", kites()) for connection in (first, second)]
        await second.request_ok("POST", kites(), kite("last", 0))
    assert final_lists[0] == final_lists[1]
    streams = [await asyncio.wait_for(task, 20) for task in watches]
    print(f"{history.count} operations, {len(streams[0])} events")
    check_history(history)
    assert streams[0] == streams[1], "both servers send the same events"
    revisions = [event.revision for event in streams[0]]
    assert revisions == sorted(set(revisions)), "once, and in order"
    assert {revision for _, revision in history.written} <= set(revisions), "none missing"


def check_history(history: History) -> None:
    for name, operations in history.operations.items():
        assert is_linearizable(operations), (
            name,
            [(each.description, each.invoked, each.completed) for each in operations],
        )
    known = sorted([(completed, revision) for _, completed, revision in history.lists] + history.written)
    newest, index = 0, 0
    for invoked, _, revision in sorted(history.lists):
        while index < len(known) and known[index][0] < invoked:
            newest = max(newest, known[index][1])
            index += 1
        assert revision >= newest, "a list is at least as new as every earlier response"


# etcd outages


async def is_ready(connection: Connection) -> bool:
    code, _ = await connection.request("GET", "/readyz")
    return code == 200


async def test_readyz_reports_an_etcd_outage(tmp_path: Path) -> None:
    etcd = Etcd()
    etcd.start()
    try:
        with server_process(tmp_path, "--http", "--etcd-endpoints", etcd.endpoint) as server:
            async with connected(server) as connection:
                assert await connection.request("GET", "/readyz") == (200, "ok")
                etcd.kill()
                start = now()
                code, body = await connection.request("GET", "/readyz")
                assert now() - start < 5
                assert code == 500
                assert "[-]etcd failed: reason withheld\n[-]etcd-readiness failed: reason withheld\n" in body
                etcd.start()
                await eventually(lambda: is_ready(connection))
                await connection.request_ok("GET", "/api/v1/namespaces/default")
    finally:
        etcd.remove()


# CRD changes that race with writes on another server


async def write_randomly(servers: ServerPair, replica: str, number: int, stop: asyncio.Event) -> int:
    """Create, patch and delete objects in both versions until stopped. Return the number of successful writes."""
    rng, successes = random.Random(number), 0
    async with connected(servers.replicas[replica]) as connection:
        while not stop.is_set():
            name, version = f"n{number}-{rng.randrange(5)}", rng.choice(("v1", "v2"))
            requests = (
                ("POST", kites(version), kite(name, successes, version), "application/json"),
                ("PATCH", f"{kites(version)}/{name}", {"spec": {"counter": successes}}, MERGE),
                ("DELETE", f"{kites(version)}/{name}", None, "application/json"),
            )
            verb, path, body, content_type = rng.choices(requests, (4, 4, 1))[0]
            code, response = await connection.request(verb, path, body, content_type=content_type)
            assert code in (200, 201, 403, 404, 409, 429), str(response)
            successes += code in (200, 201)
    return successes


def storage_version(raw: bytes) -> str:
    return next(
        f"example.com/{version['name']}" for version in json.loads(raw)["spec"]["versions"] if version["storage"]
    )


def check_stored(changes: list[Change]) -> int:
    """Check that each object was written in the storage version of its CRD at that time. Return the write count."""
    storage, live_keys, writes = "", set(), 0
    for change in changes:
        if change.key.endswith("/customresourcedefinitions/kites.example.com"):
            storage = "" if change.value is None else storage_version(change.value)
            assert storage or not live_keys, "no object outlives its CRD"
        elif "/example.com/kites/" in change.key:
            if change.value is None:
                live_keys.discard(change.key)
                continue
            assert json.loads(change.value)["apiVersion"] == storage, (
                change,
                "the CRD exists and has this storage version",
            )
            live_keys.add(change.key)
            writes += 1
    return writes


async def test_no_object_is_stored_under_a_stale_crd(
    servers: ServerPair, etcd: Etcd, request: pytest.FixtureRequest
) -> None:
    driver = await EtcdDriver.open(etcd.settings(root=etcd_prefix(request), compacts=False))
    changes: list[Change] = []
    recorder = asyncio.create_task(record_changes(driver, "last", changes))
    stop = asyncio.Event()
    async with connected(servers.replicas["second"]) as connection:
        await create_kite_crd(connection)
        writers = [
            asyncio.create_task(write_randomly(servers, replica, number, stop))
            for number, replica in enumerate(REPLICAS * 2)
        ]
        for counter in range(60 if LONG_SOAK else 12):
            target = len(changes) + 20
            await eventually(lambda target=target: len(changes) >= target)
            if counter % 4 == 3:
                await connection.request_ok("DELETE", KITE_CRD)
                await create_kite_crd(connection)
            else:
                versions = kite_crd("v2" if counter % 2 else "v1")["spec"]["versions"]
                await connection.request_ok("PATCH", KITE_CRD, {"spec": {"versions": versions}}, content_type=MERGE)
        stop.set()
        successes = await asyncio.gather(*writers)
        await create_with_retry(connection, kites(), kite("last", 0))
    await asyncio.wait_for(recorder, 10)
    writes = check_stored(changes)
    await driver.close()
    assert min(successes) > 0
    assert writes > 50
