"""Time to live in the local drivers."""

import asyncio
import time

import pytest

from crdkit.apiserver.storage import expiry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.expiry import TimeToLive
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.sqlite import SqliteDriver
from crdkit.apiserver.storage.types import ABSENT

TTL = TimeToLive("/events/", 3600)


@pytest.mark.parametrize("store", ["memory", "sqlite", "sqlite restarted"])
async def test_keys_expire_after_their_last_write(store, tmp_path, monkeypatch):
    async def open_cache():
        cache = Cache(MemoryDriver(ttl=TTL) if store == "memory" else await SqliteDriver.open(tmp_path, ttl=TTL))
        await cache.start()
        return cache

    async def keys_at(revision):
        await asyncio.wait_for(cache.wait_for_revision(revision), 10)
        return [entry.key for entry in cache.list("").entries]

    now = time.time()
    monkeypatch.setattr(time, "time", lambda: now)
    monkeypatch.setattr(expiry, "_MAX_SLEEP", 0.001)
    cache = await open_cache()
    first = await cache.put("/events/updated", b"1", expected=ABSENT)
    await cache.put("/events/old", b"1", expected=ABSENT)
    await cache.put("/other", b"1", expected=ABSENT)
    now += 3000
    last = await cache.put("/events/updated", b"2", expected=first)
    if store == "sqlite restarted":
        await cache.close()
        cache = await open_cache()
    now += 601
    assert await keys_at(last + 1) == ["/events/updated", "/other"]
    now += 3000
    assert await keys_at(last + 2) == ["/other"]
    await cache.close()
