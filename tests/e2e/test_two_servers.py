"""Two servers on one etcd behave as one, even while a server lags behind. See `tests.e2e.history` for failures.

``make soak`` changes the CRD more often.
"""

import asyncio
import json
import random
from pathlib import Path

import pytest

from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.types import KeyChange
from scripts.support.crds import MERGE
from scripts.support.etcd import Etcd
from scripts.support.server_process import server_process
from scripts.support.waiting import eventually
from tests.support import LONG_SOAK
from tests.support.connection import Connection, connected
from tests.support.crds import create_with_retry
from tests.support.e2e.server_pair import (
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

pytestmark = [needs_etcd, pytest.mark.timeout(1800 if LONG_SOAK else 600)]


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
                code, body = await connection.request("GET", "/readyz")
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


def check_stored(changes: list[KeyChange]) -> int:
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
    changes: list[KeyChange] = []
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
