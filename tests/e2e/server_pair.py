"""Two servers that share an etcd, and client helpers for the failover tests."""

from __future__ import annotations

import asyncio
import json
from contextlib import ExitStack, aclosing
from pathlib import Path
from typing import Any, Final, NamedTuple

import pytest

from crdkit.storage.etcd.driver import EtcdDriver
from crdkit.storage.types import Change
from tests.support.connection import Connection, connected
from tests.support.crds import CRDS, build_crd, create_crd
from tests.support.server_process import ServerProcess, server_process

REPLICAS: Final = ("first", "second")
KITE_CRD: Final = f"{CRDS}/kites.example.com"
CONNECTION_ERRORS: Final = (OSError, EOFError, IndexError)
"""Raised when a connection drops, including before or inside the status line."""


def kite_crd(storage: str = "v1") -> dict[str, Any]:
    spec = {"type": "object", "properties": {"counter": {"type": "integer"}}}
    return build_crd("kite", {"spec": spec}, versions=("v1", "v2"), storage=storage)


def kites(version: str = "v1") -> str:
    return f"/apis/example.com/{version}/namespaces/default/kites"


def kite(name: str, counter: int, version: str = "v1", **metadata: str) -> dict[str, Any]:
    return {
        "apiVersion": f"example.com/{version}",
        "kind": "Kite",
        "metadata": {"name": name, **metadata},
        "spec": {"counter": counter},
    }


class ServerPair:
    """Two server processes that can be killed and restarted independently."""

    def __init__(self, endpoints: str, directory: Path, prefix: str, stack: ExitStack) -> None:
        self._options = ("--etcd-endpoints", endpoints, "--etcd-prefix", prefix)
        self._directory, self._stack = directory, stack
        self.replicas = {replica: self._start(replica) for replica in REPLICAS}

    def _start(self, replica: str) -> ServerProcess:
        return self._stack.enter_context(server_process(self._directory / replica, "--http", *self._options))

    def kill(self, replica: str) -> None:
        """Kill a server without letting it shut down."""
        self.replicas[replica].process.kill()

    async def restart(self, replica: str) -> None:
        """Kill a server, and start it again."""
        self.kill(replica)
        self.replicas[replica] = await asyncio.to_thread(self._start, replica)


def etcd_prefix(request: pytest.FixtureRequest) -> str:
    return f"/{request.node.name}"


async def create_kite_crd(connection: Connection) -> None:
    await create_crd(connection, kite_crd())


def now() -> float:
    return asyncio.get_running_loop().time()


class WatchEvent(NamedTuple):
    """A summary of one watch event."""

    type: str
    name: str
    counter: int
    revision: int


async def watch(servers: ServerPair, replica: str, since: str, last: str) -> list[WatchEvent]:
    """Return all events up to the one for the object named ``last``, reconnecting whenever the watch drops."""
    events: list[WatchEvent] = []
    while True:
        try:
            async with (
                connected(servers.replicas[replica]) as connection,
                aclosing(connection.lines(f"{kites()}?watch=1&resourceVersion={since}")) as lines,
            ):
                async for line in lines:
                    event = json.loads(line)
                    assert event["type"] != "ERROR", event
                    metadata = event["object"]["metadata"]
                    since = metadata["resourceVersion"]
                    events.append(
                        WatchEvent(event["type"], metadata["name"], event["object"]["spec"]["counter"], int(since))
                    )
                    if metadata["name"] == last:
                        return events
        except CONNECTION_ERRORS:
            await asyncio.sleep(0.02)


async def record_changes(driver: EtcdDriver, last: str, changes: list[Change]) -> None:
    """Append every change in etcd to ``changes``, up to the one for the object named ``last``."""
    async with aclosing(driver.follow(after=await driver.revision())) as batches:
        async for batch in batches:
            for change in batch.changes:
                changes.append(change)
                if change.key.endswith(f"/{last}"):
                    return
