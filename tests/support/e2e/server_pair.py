"""Two servers that share an etcd, and client helpers for the failover tests."""

import asyncio
import re
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, aclosing
from pathlib import Path
from typing import Any, Final

import pytest

from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.types import KeyChange
from scripts.support.crds import CRDS, build_crd
from scripts.support.server_process import ServerProcess, server_process
from tests.support.connection import Connection
from tests.support.crds import create_crd

REPLICAS: Final = ("first", "second")
KITE_CRD: Final = f"{CRDS}/kites.example.com"
CONNECTION_ERRORS: Final = (OSError, EOFError, IndexError)
"""Raised when a connection drops, including before or inside the status line."""


def kite_crd(storage: str = "v1") -> dict[str, Any]:
    spec = {"type": "object", "properties": {"counter": {"type": "integer"}}}
    return build_crd("kite", {"spec": spec}, versions=("v1", "v2"), storage=storage)


def kites(version: str = "v1") -> str:
    return f"/apis/example.com/{version}/namespaces/default/kites"


def kite(name: str, counter: int, version: str = "v1", **metadata: Any) -> dict[str, Any]:
    return {
        "apiVersion": f"example.com/{version}",
        "kind": "Kite",
        "metadata": {"name": name, **metadata},
        "spec": {"counter": counter},
    }


class Servers:
    """Server processes, with the given options for each name, that can be killed and started independently."""

    def __init__(self, options: Mapping[str, Sequence[str]], directory: Path, stack: ExitStack) -> None:
        self._options, self._directory, self._stack = options, directory, stack
        self.replicas: dict[str, ServerProcess] = {}

    def _start(self, replica: str) -> None:
        process = server_process(self._directory / replica, "--http", *self._options[replica])
        self.replicas[replica] = self._stack.enter_context(process)

    async def start(self, replica: str) -> None:
        """Start a server. Try again if it gives up on etcd, which can lose its leader on a busy machine."""
        for attempts_left in reversed(range(5)):
            try:
                return await asyncio.to_thread(self._start, replica)
            except AssertionError as error:
                if not attempts_left or not re.search("is not responding|is unknown|another member", str(error)):
                    raise
        return None

    def kill(self, replica: str) -> None:
        """Kill a server without letting it shut down."""
        self.replicas[replica].process.kill()
        self.replicas[replica].process.wait()


class ServerPair(Servers):
    """Two running servers on one etcd."""

    def __init__(self, endpoints: str, directory: Path, prefix: str, stack: ExitStack) -> None:
        options = ("--etcd-endpoints", endpoints, "--etcd-prefix", prefix)
        super().__init__(dict.fromkeys(REPLICAS, options), directory, stack)
        for replica in REPLICAS:
            self._start(replica)


def etcd_prefix(request: pytest.FixtureRequest) -> str:
    return f"/{request.node.name}"


async def create_kite_crd(connection: Connection) -> None:
    await create_crd(connection, kite_crd())


def now() -> float:
    return asyncio.get_running_loop().time()


async def record_changes(driver: EtcdDriver, last: str, changes: list[KeyChange]) -> None:
    """Append every change in etcd to ``changes``, up to the one for the object named ``last``."""
    async with aclosing(driver.follow(after=await driver.revision())) as batches:
        async for batch in batches:
            for change in batch.changes:
                changes.append(change)
                if change.key.endswith(f"/{last}"):
                    return
