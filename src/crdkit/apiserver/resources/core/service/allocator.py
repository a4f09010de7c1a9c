"""Ensures that no two Services get the same cluster IP or node port, even if several servers share one etcd.

The stored Services are the only record of what is allocated, so a crash can neither leak an IP or port nor free one
early. Services that are not stored yet are protected in two ways.

Within a server, a request reserves its IPs and ports in memory until its write ends.

Between servers, the IPs and ports are divided into 64 shards, each with a storage key that acts as a lock. A server
takes the lock by writing that key, and its Service writes succeed only while the key is unchanged. Taking a lock
therefore makes the previous holder check its pending writes again. Each server allocates consecutively from a random
position, so servers rarely want the same shard.
"""

import asyncio
import itertools
import secrets
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import partial
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.resource import ResourceChanged
from crdkit.apiserver.resources.builtin.field_types.addresses import parse_ip
from crdkit.apiserver.resources.core.service.spec import allocated_node_ports
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import ABSENT, Conflict, Event, Precondition, Revision

NODE_PORT: Final = "NodePort"
SHARD_PREFIX: Final = "/registry/crdkit/service-shards/"
_SHARD_KEYS: Final = [f"{SHARD_PREFIX}{index}" for index in range(64)]
"""Few enough for one etcd transaction, which may have 128 conditions."""
_SHARD_VALUE: Final = b'{"apiVersion":"crdkit/v1","kind":"ServiceShard","metadata":{"name":"shard"}}'
_BLOCK_SIZE: Final = 32
"""How many consecutive values belong to the same shard."""


class Slot(NamedTuple):
    """A cluster IP or node port, which only one Service may have.

    ``pool`` is ``IPv4``, ``IPv6`` or ``NodePort``. ``number`` is the port, or the address as an integer.
    """

    pool: str
    number: int


def _shard_keys(slots: Iterable[Slot]) -> set[str]:
    return {_SHARD_KEYS[slot.number // _BLOCK_SIZE % len(_SHARD_KEYS)] for slot in slots}


def _slots_of(stored: bytes) -> Iterator[Slot]:
    spec = json.decode(stored).get("spec", {})
    for string in spec.get("clusterIPs") or [spec.get("clusterIP", "")]:
        if (address := parse_ip(string)) is not None:
            yield Slot(f"IPv{address.version}", int(address))
    yield from (Slot(NODE_PORT, number) for number in allocated_node_ports(spec))
    if "healthCheckNodePort" in spec:
        yield Slot(NODE_PORT, spec["healthCheckNodePort"])


class Allocator:
    """Tracks which cluster IPs and node ports are in use, by following the stored Services.

    ``prefix`` is the common prefix of the Services' storage keys.
    """

    def __init__(self, cache: Cache, prefix: str) -> None:
        self._cache, self._prefix = cache, prefix
        self._stored = Counter(slot for entry in cache.list(prefix).entries for slot in _slots_of(entry.value))
        self._reserved: set[Slot] = set()
        self._cursors: dict[str, int] = {}
        self._held_shards = {} if cache.shared else dict.fromkeys(_SHARD_KEYS, ABSENT)
        self._takeover = asyncio.Lock()
        cache.subscribe(prefix, self._on_event)

    def is_free(self, slot: Slot) -> bool:
        """Return whether a cluster IP or node port is neither used by a Service nor reserved by a pending write."""
        return slot not in self._stored and slot not in self._reserved

    def candidates(self, pool: str, numbers: range) -> Iterator[int]:
        """Yield the IPs (as integers) or ports in ``numbers`` in the order in which to try allocating them.

        The scan resumes where the last one for ``pool`` (``IPv4``, ``IPv6`` or ``NodePort``) stopped, or else starts
        at a random position, and wraps around. The caller must check whether each value is free.
        """
        if not numbers:
            return
        start = self._cursors.get(pool, -1)
        if start not in numbers:
            start = numbers.start + secrets.randbelow(numbers.stop - numbers.start)
        for number in itertools.chain(range(start, numbers.stop), range(numbers.start, start)):
            self._cursors[pool] = number + 1
            yield number

    def reserve(self, ctx: WriteContext, slots: set[Slot]) -> None:
        """Reserve the cluster IPs and node ports in ``slots`` until the Service write ``ctx`` succeeds or fails.

        The commit raises `ResourceChanged` if another server that shares the same etcd allocates one of them first.
        """
        self._cache.require_readable(self._prefix)
        self._reserved |= slots
        held: dict[str, Revision] = {}
        ctx.on_finish.append(partial(self._release, ctx, slots, held))
        ctx.guards.append(partial(self._hold_shards, slots, held))

    async def _hold_shards(self, slots: set[Slot], held: dict[str, Revision]) -> list[Precondition]:
        """Take the shards of ``slots``, record their revisions in ``held``, and check that the slots are still free."""
        async with self._takeover:
            for key in _shard_keys(slots):
                held[key] = await self._hold_shard(key)
        if any(slot in self._stored for slot in slots):
            raise ResourceChanged
        return [Precondition(key, revision) for key, revision in held.items()]

    async def _hold_shard(self, key: str) -> Revision:
        while True:
            entry = self._cache.get(key)
            revision = entry.revision if entry else ABSENT
            if self._held_shards.get(key) == revision:
                return revision
            with suppress(Conflict):  # Another server took the shard at the same time.
                self._held_shards[key] = await self._cache.put(key, _SHARD_VALUE, expected=revision)
                return self._held_shards[key]

    async def _release(self, ctx: WriteContext, slots: set[Slot], held: dict[str, Revision]) -> None:
        self._reserved -= slots
        if not ctx.committed:
            self._cursors.clear()
            # A write that timed out may still reach the store. Taking its shards over again rules that out.
            for key, revision in held.items():
                if self._held_shards.get(key) == revision:
                    del self._held_shards[key]

    def _on_event(self, event: Event) -> None:
        if event.value:
            self._stored.update(_slots_of(event.value))
        for slot in _slots_of(event.previous.value) if event.previous else ():
            self._stored[slot] -= 1
            if not self._stored[slot]:
                del self._stored[slot]
