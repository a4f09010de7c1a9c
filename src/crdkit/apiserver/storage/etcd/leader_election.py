"""Elects which of the servers that share an etcd runs the controllers.

The leader is the server that created a well-known key. The key has an etcd lease, so it expires if the leader dies.
"""

import asyncio
import contextlib
import logging
from collections.abc import Awaitable, Callable
from typing import Final

from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.etcd import client as calls
from crdkit.apiserver.storage.etcd import messages
from crdkit.apiserver.storage.etcd.client import Client
from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.types import Conflict, Precondition

logger = logging.getLogger(__name__)

KEY: Final = "/registry/crdkit/controllers"
"""The leader election key, which is outside every resource's prefix. Its value identifies the leader."""

LEASE_SECONDS: Final = 15
"""Lease duration: how long the controllers are down if the leader dies."""

RENEW_INTERVAL: Final = 5.0
RETRY_INTERVAL: Final = 2.0


class LeaderElector:
    """Elects one leader among the servers that share an etcd.

    ``begin`` is called when this server becomes the leader, and ``end`` when it stops leading. ``begin`` receives a
    `Precondition` to attach to writes, which makes them fail once leadership is lost.

    Leadership lasts for ``seconds`` and is renewed every ``renewal`` seconds. The other servers try to take over
    every ``retry`` seconds.
    """

    def __init__(
        self,
        driver: EtcdDriver,
        name: str,
        *,
        begin: Callable[[Precondition], Awaitable[None]],
        end: Callable[[], Awaitable[None]],
        seconds: int = LEASE_SECONDS,
        renewal: float = RENEW_INTERVAL,
        retry: float = RETRY_INTERVAL,
    ) -> None:
        self._driver, self._name = driver, name
        self._begin, self._end = begin, end
        self._seconds, self._renewal, self._retry = seconds, renewal, retry
        self._task: asyncio.Task[None] | None = None

    def start(self) -> None:
        """Start a background task that keeps trying to become the leader."""
        self._task = asyncio.create_task(self._run(), name="leader election")

    async def stop(self) -> None:
        """Leave the election, giving up leadership if this server holds it."""
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)

    async def _run(self) -> None:
        while True:
            try:
                await self._campaign()
            except StorageError as error:
                logger.warning("leader election failed, will retry: %s", error)
            await asyncio.sleep(self._retry)

    async def _campaign(self) -> None:
        """Become the leader if there is none, by creating the leader key in etcd, and lead until the lease is lost."""
        if await self._driver.get(KEY) is not None:
            return
        client = self._driver.client
        lease = await client.grant_lease(self._seconds)
        try:
            revision = await self._driver.claim(KEY, self._name.encode(), lease=lease)
            try:
                await self._begin(Precondition(KEY, revision))
                await self._renew(client, lease)
            finally:
                await self._end()
        except Conflict:
            return  # another server won the election
        finally:
            with contextlib.suppress(StorageError):
                await client.call(calls.LEASE_REVOKE, messages.lease_id(lease), seconds=self._renewal)

    async def _renew(self, client: Client, lease: int) -> None:
        """Keep renewing the leader's etcd lease, and return when this server must stop leading.

        That happens when the lease has expired, or is about to because renewals keep failing.
        """
        loop = asyncio.get_running_loop()
        renewed_at = loop.time()
        # Leave a margin, so that this server stops before etcd lets another lead.
        while loop.time() < renewed_at + self._seconds - self._renewal:
            sent_at = loop.time()
            try:
                response = await client.keep_alive(messages.lease_id(lease), seconds=self._renewal)
            except StorageError as error:
                logger.warning("cannot renew the leader lease: %s", error)
                await asyncio.sleep(self._renewal / 5)
                continue
            if response.seconds <= 0:
                return  # the lease has expired
            renewed_at = sent_at
            await asyncio.sleep(self._renewal)
