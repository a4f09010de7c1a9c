"""Leases that make etcd delete keys when their time to live has passed."""

from __future__ import annotations

import math
import time
from typing import Final

from crdkit.storage.etcd.client import Client
from crdkit.storage.expiry import TimeToLive

NO_LEASE: Final = 0
_MAX_REUSE_SECONDS: Final = 60.0
_REUSE_FRACTION: Final = 0.05
_MAX_KEYS: Final = 1_000


class LeasePool:
    """Shares a lease between writes that are close in time, as kube-apiserver does, since leases are expensive."""

    def __init__(self, client: Client, ttl: TimeToLive | None) -> None:
        self._client, self._ttl = client, ttl
        self._lease = NO_LEASE
        self._reusable_until = 0.0
        self._keys = 0

    async def lease_for(self, key: str) -> int:
        """Return a lease that lasts at least the key's time to live, or `NO_LEASE`. Raises `StorageError`."""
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
        """Stop reusing the current lease, which etcd may have lost."""
        self._reusable_until = 0.0
