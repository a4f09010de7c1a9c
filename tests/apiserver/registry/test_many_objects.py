"""The cost of a request does not depend on the number of stored objects."""

import sys
import tracemalloc
from collections.abc import Awaitable, Callable
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.types import ABSENT
from tests.support.apiserver.registry import MERGE, Api, kiln

pytestmark = pytest.mark.slow

FEW, MANY = 500, 10_000
REQUESTS = 10
MAX_EXTRA = MANY - FEW
"""A request that visits or copies all objects needs at least one more line or byte for each."""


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


async def create(api: Api, number: int) -> int:
    return (await api.request("create", body=kiln(f"k{number * 12:06}-new", spec={"heat": 1}))).code


async def get(api: Api, number: int) -> int:
    return (await api.request("get", f"k{number * 12:06}")).code


async def patch(api: Api, number: int) -> int:
    return (await api.request("patch", f"k{number * 12:06}", {"spec": {"heat": 2}}, type=MERGE)).code


async def page(api: Api, number: int) -> int:
    del number
    return (await api.request("list", query="limit=5")).code


async def test_request_cost_is_independent_of_object_count() -> None:
    few, many = await populated_registry(FEW), await populated_registry(MANY)
    for ask in (create, get, patch, page):
        few_lines, few_bytes = await lowest_cost(ask, few)
        many_lines, many_bytes = await lowest_cost(ask, many)
        assert 0 < many_lines < few_lines + MAX_EXTRA, ask.__name__
        assert 0 < many_bytes < few_bytes + MAX_EXTRA, ask.__name__
    for api in (few, many):
        await api.registry.stop()
        await api.registry.cache.close()


async def lowest_cost(ask: Callable[[Api, int], Awaitable[int]], api: Api) -> tuple[int, int]:
    """Return the fewest lines that a request runs, and its lowest peak of memory in bytes.

    Unlike CPU time, these are the same on a busy machine. The memory shows a copy that a built-in function makes.
    """
    lines = []
    peaks = []

    def count_line(*_: object) -> Any:
        lines[-1] += 1
        return count_line

    previous_tracer = sys.gettrace()
    for number in range(REQUESTS):
        lines.append(0)
        tracemalloc.start()
        sys.settrace(count_line)
        try:
            assert await ask(api, number) in (200, 201)
            peaks.append(tracemalloc.get_traced_memory()[1])
        finally:
            sys.settrace(previous_tracer)
            tracemalloc.stop()
    return min(lines), min(peaks)
