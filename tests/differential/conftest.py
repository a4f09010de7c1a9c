"""The fixture for tests that must end in the same way on crdkit and on kube-apiserver."""

from collections.abc import Iterator

import pytest

from crdkit.apimachinery.meta.version import KubeVersion
from scripts.differential.servers import IS_AVAILABLE, RELEASE, Server, crdkit_server, kube_apiserver
from tests.support.requirements import Requirement

_NEEDS_REAL_SERVER = Requirement.CONTROL_PLANE.skip_unless(IS_AVAILABLE)
_KUBE = KubeVersion.parse(RELEASE or "1.34.3", print)
"""The version of the real server, by default that of the one that ``make tools`` installs."""


@pytest.fixture(scope="module", params=["crdkit", pytest.param("kube-apiserver", marks=_NEEDS_REAL_SERVER)])
def server(request: pytest.FixtureRequest, server_flags: list[str]) -> Iterator[Server]:
    """Provide each of the two servers, without controllers. The tests of a module share it, so use distinct names.

    A module can pass more options to crdkit in ``CRDKIT_OPTIONS``, and to both by overriding `server_flags`.
    """
    options = (*server_flags, *getattr(request.module, "CRDKIT_OPTIONS", ()))
    with crdkit_server(_KUBE, *options) if request.param == "crdkit" else kube_apiserver(*server_flags) as running:
        yield running


@pytest.fixture(scope="module")
def server_flags() -> list[str]:
    """Provide the flags that both servers get, beyond the usual ones."""
    return []
