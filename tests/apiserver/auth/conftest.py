"""An in-memory store of roles and bindings."""

from collections.abc import AsyncIterator

import pytest

from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from tests.support.apiserver.rbac import RbacStore


@pytest.fixture
async def rbac() -> AsyncIterator[RbacStore]:
    cache = Cache(MemoryDriver())
    await cache.start()
    yield RbacStore(cache)
    await cache.close()
