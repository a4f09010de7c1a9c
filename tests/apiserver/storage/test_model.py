"""Model-based tests: random operations on a driver and its cache, compared with dictionaries."""

import pytest
from hypothesis import HealthCheck, settings

from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.sqlite import SqliteDriver
from crdkit.apiserver.storage.types import (
    Driver,
)
from tests.support.storage.model import StoreMachine

pytestmark = pytest.mark.slow


class MemoryMachine(StoreMachine):
    async def open(self) -> Driver:
        return MemoryDriver()


class SqliteMachine(StoreMachine):
    restarts = True

    async def open(self) -> Driver:
        return await SqliteDriver.open(self.directory)


WALK = settings(max_examples=25, stateful_step_count=25, deadline=None, suppress_health_check=list(HealthCheck))

TestMemory = MemoryMachine.TestCase
TestMemory.settings = WALK
TestSqlite = SqliteMachine.TestCase
TestSqlite.settings = WALK
