"""The model-based test, run against etcd."""

import pytest
from hypothesis import HealthCheck, settings

from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.types import Driver
from scripts.support.etcd import Etcd
from tests.support.programs import needs_etcd
from tests.support.storage.model import StoreMachine

pytestmark = [needs_etcd, pytest.mark.timeout(600)]


class EtcdMachine(StoreMachine):
    restarts = True

    def __init__(self) -> None:
        self.etcd = Etcd()
        self.etcd.start()
        super().__init__()

    async def open(self) -> Driver:
        return await EtcdDriver.open(self.etcd.settings(), key_root="")

    def teardown(self) -> None:
        super().teardown()
        self.etcd.remove()


TestEtcd = EtcdMachine.TestCase
TestEtcd.settings = settings(
    max_examples=5, stateful_step_count=25, deadline=None, suppress_health_check=list(HealthCheck), derandomize=True
)
