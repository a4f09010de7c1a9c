"""Leases that make etcd delete keys when their time to live has passed."""

import math
import time
from typing import Final

from crdkit.apiserver.storage.etcd.client import Client
from crdkit.apiserver.storage.expiry import TimeToLive

NO_LEASE: Final = 0
_MAX_REUSE_SECONDS: Final = 60.0
_REUSE_FRACTION: Final = 0.05
_MAX_KEYS: Final = 1_000


class LeasePool:
    """Provides the etcd leases that make keys, such as those of Events, expire.

    Leases are expensive, so writes that are close in time share one, as in kube-apiserver.
    """

    def __init__(self, client: Client, ttl: TimeToLive | None) -> None:
        self._client, self._ttl = client, ttl
        self._lease = NO_LEASE
        self._reusable_until = 0.0
        self._keys = 0

    async def lease_for(self, key: str) -> int:
        """Return the ID of the etcd lease to write ``key`` with, or `NO_LEASE` if the key should never expire.

        The lease lasts at least as long as the key's time to live. Raises `StorageError`.
        """
        if self._ttl is None or not key.startswith(self._ttl.prefix):
            return NO_LEASE
        now = time.monotonic()
        if now >= self._reusable_until or self._keys >= _MAX_KEYS:
            reuse = min(_MAX_REUSE_SECONDS, self._ttl.seconds * _REUSE_FRACTION)
            self._lease = await self._client.grant_lease(math.ceil(self._ttl.seconds + reuse))
            self._reusable_until, self._keys = now + reuse, 0
        self._keys += 1
        return self._lease

    def reset(self) -> None:
        """Make the next write of an expiring key request a new lease.

        Call this if etcd may have lost the current one.
        """
        self._reusable_until = 0.0
