"""Chooses a server's storage driver, and runs the controllers under leader election if the store is shared."""

# ruff: noqa: PLC0415 (only the driver in use is imported)
from __future__ import annotations

import os
import socket
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import replace
from typing import TYPE_CHECKING

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import EVENT
from crdkit.apiserver.controllers.manager import ControllerSet
from crdkit.apiserver.directories import REVISIONS, STORE
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.settings import Settings
from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.etcd.settings import EtcdSettings
from crdkit.apiserver.storage.expiry import TimeToLive
from crdkit.apiserver.storage.fencing import fence
from crdkit.apiserver.storage.types import Driver, LocalDriver, Precondition, SharedDriver
from crdkit.options.values import DEFAULT_OPTIONS

if TYPE_CHECKING:
    from crdkit.apiserver.storage.etcd.driver import EtcdDriver


async def open_store(settings: Settings) -> LocalDriver | SharedDriver:
    """Open the storage driver that the settings select: etcd, memory or SQLite. Raises `StorageError` or `OSError`."""
    options = settings.options
    ttl = TimeToLive(EVENT.prefix, options["event_ttl"]) if options["event_ttl"] else None
    if etcd := EtcdSettings.from_options(options):
        return await _connect(etcd, settings.kube, ttl, writes=True)
    if options["memory"]:
        from crdkit.apiserver.storage.memory import MemoryDriver
        from crdkit.apiserver.storage.reservation import RevisionReservation

        return MemoryDriver(ttl=ttl, reservation=RevisionReservation(settings.directory / REVISIONS))
    from crdkit.apiserver.storage.sqlite import SqliteDriver

    return await SqliteDriver.open(settings.directory / STORE, ttl=ttl, fsync=not options["unsafe_no_fsync"])


@asynccontextmanager
async def open_etcd(etcd: EtcdSettings, kube: KubeVersion, *, writes: bool) -> AsyncIterator[Driver]:
    """Connect to etcd for a backup or restore, without compacting it. Raises `StorageError`."""
    ttl = TimeToLive(EVENT.prefix, DEFAULT_OPTIONS["event_ttl"])
    driver = await _connect(replace(etcd, compacts=False), kube, ttl, writes=writes)
    try:
        yield driver
    finally:
        await driver.close()


async def _connect(etcd: EtcdSettings, kube: KubeVersion, ttl: TimeToLive | None, *, writes: bool) -> SharedDriver:
    from crdkit.apiserver.resources.stored_values import StoredValueDecoder
    from crdkit.apiserver.storage.etcd.driver import EtcdDriver

    driver = await EtcdDriver.open(etcd, decoder=StoredValueDecoder(kube), ttl=ttl)
    if writes and driver.client.write_ban:
        await driver.close()
        raise StorageError(driver.client.write_ban)
    return driver


class ElectedControllers:
    """Runs the built-in controllers only while this server is the elected leader of the servers that share an etcd."""

    def __init__(self, registry: Registry, driver: EtcdDriver, create: Callable[[], ControllerSet]) -> None:
        from crdkit.apiserver.storage.etcd.leader_election import LeaderElector

        self._registry, self._create = registry, create
        self._manager: ControllerSet | None = None
        self._elector = LeaderElector(
            driver, f"{socket.gethostname()}:{os.getpid()}", begin=self._lead, end=self._resign
        )

    async def start(self) -> None:
        """Join the leader election in the background. The controllers start if this server wins."""
        self._elector.start()

    async def stop(self) -> None:
        """Stop the controllers and give up leadership."""
        await self._elector.stop()

    async def _lead(self, leadership: Precondition) -> None:
        await self._registry.cache.catch_up()
        with fence(leadership):
            self._manager = self._create()
            await self._manager.start()

    async def _resign(self) -> None:
        if self._manager is not None:
            await self._manager.stop()
            self._manager = None
