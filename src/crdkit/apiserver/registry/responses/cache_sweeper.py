"""Periodically frees the JSON, labels and fields that are still cached for deleted objects.

Freeing them at deletion is not enough. A watch, paginated list or deletecollection response may send an object after
it has been deleted, which caches it again.
"""

import asyncio
from collections.abc import Callable, Sequence
from typing import Final

from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.storage.cache import Cache

INTERVAL_SECONDS: Final = 5.0


async def sweep(cache: Cache, resources: Sequence[Resource]) -> None:
    """Make each API resource drop what it has cached for objects that are no longer in the watch ``cache``."""
    async for resource in time_sliced(resources):
        async for key in time_sliced(cache.missing(resource.cached_keys())):
            resource.forget(key)


async def sweep_periodically(cache: Cache, resources: Callable[[], Sequence[Resource]]) -> None:
    """Drop what is cached for deleted objects every `INTERVAL_SECONDS`, until cancelled.

    ``resources`` returns the resources that are being served, which change as CRDs come and go.
    """
    while True:
        await asyncio.sleep(INTERVAL_SECONDS)
        await sweep(cache, resources())
