import threading

import pytest

from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme.kinds import NAMESPACE
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.options import WriteOptions
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.resources.builtin.resource import BuiltinResource


@pytest.mark.parametrize("large", [False, True])
async def test_only_a_large_write_stays_in_a_thread_after_a_slow_stage(large: bool) -> None:
    info = BuiltinResource(NAMESPACE, DEFAULT).info
    ctx = WriteContext(info, Request("create", "", "v1", "namespaces"), WriteOptions(), use_thread=large)

    def slow_stage() -> int:
        if not ctx.use_thread:
            raise BudgetExceeded
        return threading.get_ident()

    assert await ctx.run(slow_stage) != threading.get_ident()
    assert (await ctx.run(threading.get_ident) != threading.get_ident()) == large
