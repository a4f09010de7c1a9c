"""The cost of a request does not depend on the number of stored objects."""

from __future__ import annotations

import statistics
import time
from collections.abc import Awaitable, Callable

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.types import ABSENT
from tests.support.apiserver.registry import MERGE, Api, kiln

FEW, MANY = 500, 10_000
AT_ONCE, ROUNDS = 40, 7
MAX_SLOWDOWN = 1.3
"""Allows for noise. A cost that grows with the object count would be about ten times higher."""


async def populated_registry(count: int) -> Api:
    """Start a registry and store copies of one created object."""
    cache = Cache(MemoryDriver())
    await cache.start()
    registry = Registry(cache, V1_36, controllers=False)
    await registry.start(CRDControllers(registry))
    api = Api(registry)
    await api.create_crd()
    await api.request("create", body=kiln("first", spec={"heat": 1}))
    (first,) = cache.list("/registry/example.com/kilns/").entries
    for number in range(count):
        name = f"k{number * 7919 % count:06}"
        await cache.put(first.key.replace("first", name), first.value.replace(b"first", name.encode()), expected=ABSENT)
    return api


async def create(api: Api, round_: int, number: int) -> int:
    return (await api.request("create", body=kiln(f"k{number * 12:06}-{round_}", spec={"heat": 1}))).code


async def get(api: Api, round_: int, number: int) -> int:
    del round_
    return (await api.request("get", f"k{number * 12:06}")).code


async def patch(api: Api, round_: int, number: int) -> int:
    return (await api.request("patch", f"k{number * 12:06}", {"spec": {"heat": round_}}, type=MERGE)).code


async def page(api: Api, round_: int, number: int) -> int:
    del round_, number
    return (await api.request("list", query="limit=100")).code


async def test_request_cost_is_independent_of_object_count() -> None:
    few, many = await populated_registry(FEW), await populated_registry(MANY)
    for ask in (create, get, patch, page):
        ratios = [await seconds(ask, many, round_) / await seconds(ask, few, round_) for round_ in range(ROUNDS)]
        assert statistics.median(ratios) < MAX_SLOWDOWN, ask.__name__
    for api in (few, many):
        await api.registry.stop()
        await api.registry.cache.close()


async def seconds(ask: Callable[[Api, int, int], Awaitable[int]], api: Api, round_: int) -> float:
    """Measure CPU time, which other processes do not affect."""
    began = time.thread_time()
    for number in range(AT_ONCE):
        assert await ask(api, round_, number) in (200, 201)
    return time.thread_time() - began
