from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from crdkit.testing import Server
from scripts.support.etcd import Etcd
from scripts.support.programs import KUBECTL_VERSIONS
from tests.support.e2e.kubectl import Kubectl
from tests.support.e2e.server_pair import ServerPair, etcd_prefix
from tests.support.requirements import Requirement


@pytest.fixture(params=list(KUBECTL_VERSIONS) or [None])
def kubectl(apiserver: Server, tmp_path: Path, request: pytest.FixtureRequest) -> Kubectl:
    """Provide each installed version of kubectl."""
    if request.param is None:
        Requirement.KUBECTL.skip()
    return Kubectl(KUBECTL_VERSIONS[request.param], apiserver.kubeconfig, tmp_path / "cache")


@pytest.fixture
def servers(etcd: Etcd, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[ServerPair]:
    with ExitStack() as stack:
        yield ServerPair(etcd.endpoint, tmp_path, etcd_prefix(request), stack)
