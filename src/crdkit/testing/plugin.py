"""The pytest plugin: `crdkit_server` runs for the whole session, and `crdkit` resets it before each test."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest

from crdkit.meta.version import KubeVersion

if TYPE_CHECKING:
    from crdkit.testing import Server


def pytest_addoption(parser: pytest.Parser) -> None:
    """Register the ini options."""
    parser.addini("crdkit_kube_version", "Kubernetes version that the crdkit fixtures emulate")
    parser.addini(
        "crdkit_crds",
        "files or directories to apply before each test that uses `crdkit`",
        type="paths",
        default=[],
    )


@pytest.hookimpl(trylast=True)
def pytest_configure(config: pytest.Config) -> None:
    """Validate the ini options. Runs last, because other plugins may generate the CRD files."""
    if version := config.getini("crdkit_kube_version"):
        try:
            KubeVersion.parse(version)
        except ValueError as error:
            msg = f"crdkit_kube_version: {error}"
            raise pytest.UsageError(msg) from error
    for path in config.getini("crdkit_crds"):
        if not path.exists():
            msg = f"crdkit_crds: {path} does not exist"
            raise pytest.UsageError(msg)


@pytest.fixture(scope="session")
def crdkit_server(pytestconfig: pytest.Config) -> Iterator[Server]:
    """Provide a server shared by the whole session. Use `crdkit` to isolate tests from each other."""
    from crdkit.testing import Server  # noqa: PLC0415 (keeps pytest's start-up fast)

    version = pytestconfig.getini("crdkit_kube_version")
    with Server(**({"kube_version": version} if version else {})) as server:
        yield server


@pytest.fixture
def crdkit(crdkit_server: Server, pytestconfig: pytest.Config) -> Server:
    """Provide a freshly reset server with the manifests of the ini option `crdkit_crds` applied."""
    crdkit_server.reset()
    crdkit_server.apply(pytestconfig.getini("crdkit_crds"))
    return crdkit_server
