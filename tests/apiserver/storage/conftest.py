"""Fixtures for each local driver, with and without a cache."""

from collections.abc import AsyncIterator, Awaitable, Callable
from functools import partial
from pathlib import Path
from typing import Final

import pytest

from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.sqlite import SqliteDriver
from crdkit.apiserver.storage.types import Driver


async def open_memory(_: Path) -> Driver:
    return MemoryDriver()


DRIVERS: Final[dict[str, Callable[[Path], Awaitable[Driver]]]] = {
    "memory": open_memory,
    "sqlite": SqliteDriver.open,
    "sqlite-no-fsync": partial(SqliteDriver.open, fsync=False),
}


@pytest.fixture(params=DRIVERS)
async def driver(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[Driver]:
    driver = await DRIVERS[request.param](tmp_path / "data")
    yield driver
    await driver.close()


@pytest.fixture
async def cache(driver: Driver) -> AsyncIterator[Cache]:
    cache = Cache(driver)
    await cache.start()
    yield cache
    await cache.close()
