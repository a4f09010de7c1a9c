"""Periodic eviction of deleted objects from the per-resource caches.

Evicting on deletion is not enough: watches, paginated lists and deletecollection responses encode an object after
it has been deleted, which caches it again.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from typing import Final

from crdkit.meta.time_slice import time_sliced
from crdkit.registry.resource import Resource
from crdkit.storage.cache import Cache

INTERVAL_SECONDS: Final = 5.0


async def sweep(cache: Cache, resources: Sequence[Resource]) -> None:
    """Drop the cached JSON and labels that ``resources`` still hold for deleted objects.

    ``cache`` is the watch cache, which knows which objects exist.
    """
    async for resource in time_sliced(resources):
        async for key in time_sliced(cache.missing(resource.cached_keys())):
            resource.forget(key)


async def sweep_periodically(cache: Cache, resources: Callable[[], Sequence[Resource]]) -> None:
    """Drop the cached JSON and labels of deleted objects every `INTERVAL_SECONDS`, until cancelled.

    ``resources`` returns the resources that are being served, which change as CRDs come and go.
    """
    while True:
        await asyncio.sleep(INTERVAL_SECONDS)
        await sweep(cache, resources())
