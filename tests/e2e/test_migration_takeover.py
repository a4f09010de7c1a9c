"""When the server running a storage migration is killed, another server finishes the migration.

By default the test deletes the leader's lease. ``make soak`` uses more objects and waits for the lease to expire.
"""

import asyncio
import json
import random
from collections import Counter
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from typing import Any, Final

import pytest

from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.etcd.leader_election import KEY
from crdkit.apiserver.storage.types import KeyChange
from scripts.support.crds import MERGE
from scripts.support.etcd import Etcd
from scripts.support.server_process import ServerProcess
from scripts.support.waiting import eventually
from tests.support import LONG_SOAK
from tests.support.connection import Connection, connected
from tests.support.crds import create_with_retry
from tests.support.e2e.server_pair import (
    CONNECTION_ERRORS,
    KITE_CRD,
    REPLICAS,
    ServerPair,
    create_kite_crd,
    etcd_prefix,
    kite,
    kite_crd,
    kites,
    record_changes,
)
from tests.support.programs import needs_etcd

OBJECTS: Final = 3_000 if LONG_SOAK else 150
"""The number of objects that only the migration writes."""
OBJECTS_PER_WRITER: Final = 5
MIGRATIONS: Final = "/apis/storagemigration.k8s.io/v1/storageversionmigrations"
KEY_PREFIX: Final = "/registry/example.com/kites/default/"

pytestmark = [needs_etcd, pytest.mark.timeout(600)]


def migration() -> dict[str, Any]:
    return {
        "apiVersion": "storagemigration.k8s.io/v1",
        "kind": "StorageVersionMigration",
        "metadata": {"name": "m"},
        "spec": {"resource": {"group": "example.com", "resource": "kites"}},
    }


@dataclass
class Writer:
    """Creates, patches and deletes its own objects in both versions until it is stopped or its server dies."""

    replica: str
    server: ServerProcess
    possible: dict[str, set[int | None]] = field(default_factory=dict)
    """The counters each object may have, where None means absent. An unacknowledged write leaves two candidates."""
    writes: int = 0

    async def run(self, stop: asyncio.Event, rng: random.Random) -> None:
        async with connected(self.server) as connection:
            while not stop.is_set():
                try:
                    await self._write(
                        connection,
                        f"busy-{self.replica}-{rng.randrange(OBJECTS_PER_WRITER)}",
                        rng.choice(("v1", "v2")),
                        rng.random(),
                    )
                except CONNECTION_ERRORS:
                    return

    async def _write(self, connection: Connection, name: str, version: str, roll: float) -> None:
        (before,) = self.possible.get(name, {None})
        self.writes += 1
        path, after = f"{kites(version)}/{name}", None if before is not None and roll < 0.2 else self.writes
        self.possible[name] = {before, after}
        if before is None:
            await connection.request_ok("POST", kites(version), kite(name, self.writes, version))
        elif after is None:
            await connection.request_ok("DELETE", path)
        else:
            await connection.request_ok("PATCH", path, {"spec": {"counter": after}}, content_type=MERGE)
        self.possible[name] = {after}


async def create_idle_objects(servers: ServerPair) -> None:
    async def create(server: ServerProcess, numbers: range) -> None:
        async with connected(server) as connection:
            for number in numbers:
                await connection.request_ok("POST", kites(), kite(f"idle-{number}", number))

    await asyncio.gather(
        *(create(servers.replicas[replica], range(number, OBJECTS, 4)) for number, replica in enumerate(REPLICAS * 2))
    )


def migration_writes(changes: list[KeyChange]) -> list[KeyChange]:
    return [change for change in changes if change.key.startswith(f"{KEY_PREFIX}idle-")]


async def migration_succeeded(connection: Connection) -> bool:
    status = (await connection.request_ok("GET", f"{MIGRATIONS}/m")).get("status") or {}
    conditions = {item["type"]: item["status"] for item in status.get("conditions") or ()}
    assert conditions.get("Failed") != "True", status
    return conditions.get("Succeeded") == "True"


async def leader_pid(driver: EtcdDriver) -> str:
    """Wait until a server holds the leader lease, and return its process ID."""
    entry = await eventually(lambda: driver.get(KEY))
    return entry.value.decode().rpartition(":")[2]


async def delete_lease(driver: EtcdDriver) -> None:
    entry = await driver.get(KEY)
    assert entry is not None
    await driver.delete(KEY, expected=entry.revision)


async def test_new_leader_finishes_an_interrupted_migration(
    servers: ServerPair, etcd: Etcd, request: pytest.FixtureRequest
) -> None:
    seed = random.randrange(1 << 32)
    print("seed", seed)
    rng, stop = random.Random(seed), asyncio.Event()
    changes: list[KeyChange] = []
    driver = await EtcdDriver.open(etcd.settings(root=etcd_prefix(request), compacts=False))
    async with AsyncExitStack() as stack:
        stack.push_async_callback(driver.close)
        pid = await leader_pid(driver)
        leader, follower = sorted(REPLICAS, key=lambda replica: str(servers.replicas[replica].pid) != pid)
        connection = await stack.enter_async_context(connected(servers.replicas[follower]))
        await create_kite_crd(connection)
        await create_idle_objects(servers)
        recorder = asyncio.create_task(record_changes(driver, "last", changes))
        await connection.request_ok(
            "PATCH", KITE_CRD, {"spec": {"versions": kite_crd("v2")["spec"]["versions"]}}, content_type=MERGE
        )
        writers = [Writer(replica, servers.replicas[replica]) for replica in REPLICAS]
        writing = [asyncio.create_task(writer.run(stop, random.Random(rng.random()))) for writer in writers]
        await eventually(lambda: all(writer.writes > 10 for writer in writers))
        await connection.request_ok("POST", MIGRATIONS, migration())
        earlier_writes = {writer.replica: writer.writes for writer in writers}
        await eventually(lambda: len(migration_writes(changes)) >= OBJECTS // 4, seconds=120)
        servers.kill(leader)
        await asyncio.sleep(0.3)  # etcd may still commit the dead server's requests, and nothing signals the last one
        kill_revision = await driver.revision()
        if not LONG_SOAK:
            await delete_lease(driver)
        await eventually(lambda: migration_succeeded(connection), seconds=120)
        stop.set()
        await asyncio.gather(*writing)
        assert (await connection.request_ok("GET", KITE_CRD))["status"]["storedVersions"] == ["v2"]
        await create_with_retry(connection, kites(), kite("last", 0))
        await asyncio.wait_for(recorder, 20)
        check_takeover(changes, kill_revision, str(servers.replicas[follower].pid))
        stored = {
            entry.key.removeprefix(KEY_PREFIX): json.loads(entry.value)
            for entry in (await driver.read(KEY_PREFIX)).entries
        }
    assert {obj["apiVersion"] for obj in stored.values()} == {"example.com/v2"}
    assert {name: obj["spec"]["counter"] for name, obj in stored.items() if name.startswith("idle-")} == {
        f"idle-{number}": number for number in range(OBJECTS)
    }
    for writer in writers:
        assert writer.writes > earlier_writes[writer.replica]
        for name, possible in writer.possible.items():
            assert (stored[name]["spec"]["counter"] if name in stored else None) in possible, name


def check_takeover(changes: list[KeyChange], kill_revision: int, follower: str) -> None:
    """Check that the migration paused until the other server became leader, and wrote each object exactly once."""
    migrated = migration_writes(changes)
    claims = [change for change in changes if change.key == KEY and change.value is not None]
    (claim,) = claims
    assert claim.value is not None
    assert claim.value.endswith(f":{follower}".encode())
    parts = Counter("before" if change.revision <= kill_revision else "after" for change in migrated)
    assert parts["before"] < OBJECTS, "the leader was killed before it finished"
    assert [change for change in migrated if kill_revision < change.revision < claim.revision] == []
    assert len(migrated) == len({change.key for change in migrated}) == OBJECTS
