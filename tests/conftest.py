"""Shared fixtures and Hypothesis profiles. Property tests are random locally and deterministic in CI."""

import gc
import os
import signal
import sys
from collections.abc import Iterator
from weakref import WeakSet

import pytest
from hypothesis import HealthCheck, settings

from crdkit.apiserver.trace import secrets

pytest.register_assert_rewrite("tests.support", "scripts")

from scripts.support.etcd import PROGRAM, Etcd, running  # noqa: E402 (its assertions must be rewritten too)
from tests.support.decoy import Decoy, running_decoy  # noqa: E402
from tests.support.requirements import Requirement  # noqa: E402

pytest_plugins = [f"tests.support.{name}" for name in ("cpu_times", "longest_first", "selection", "skips")]

# Many container images turn bytecode caching off. Each of the hundreds of subprocesses would then compile crdkit again.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False
# Trade some memory for less garbage collection, in kubectl and Helm and in this process.
os.environ.setdefault("GOGC", "400")
gc.set_threshold(100_000, 20, 100)
# A script's background job ignores SIGINT, and so would every program that a test starts and interrupts.
# Unlike SIG_IGN, a handler is not inherited.
if signal.getsignal(signal.SIGINT) == signal.SIG_IGN:
    signal.signal(signal.SIGINT, lambda *_: None)

collect_ignore = (
    []
    if os.name == "posix"
    else [
        "isolation",
        "testing/envtest",
        "simulation/supervision",
        "cli/commands/test_envtest.py",
        "cli/commands/test_run.py",
    ]
)

settings.register_profile("default", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.register_profile("ci", parent=settings.get_profile("default"), derandomize=True)
settings.load_profile("ci" if os.environ.get("CI") else "default")


def pytest_make_parametrize_id(val: object, argname: str) -> str | None:
    """Keep long values, such as generated keys, out of test IDs, which must be the same in every process."""
    if isinstance(val, str | bytes) and len(val) > 100:
        return argname
    return None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leave the tests of memory use to a run without coverage, whose own allocations they would count."""
    if "SLIPCOVER_ENABLED" in os.environ:
        config.hook.pytest_deselected(items=[item for item in items if hasattr(item.module, "tracemalloc")])
        items[:] = [item for item in items if not hasattr(item.module, "tracemalloc")]


def pytest_collection_finish() -> None:
    """Exempt the modules and the thousands of collected tests from garbage collection."""
    gc.freeze()


@pytest.fixture(scope="session", autouse=True)
def _independent_subprocesses() -> Iterator[None]:
    """Keep a pytest that a test starts from taking our options, or measuring coverage as if it were this worker."""
    with pytest.MonkeyPatch.context() as patch:
        patch.delenv("SLIPCOVER_ENABLED", raising=False)
        patch.delenv("PYTEST_ADDOPTS", raising=False)
        yield


@pytest.fixture
def decoy() -> Iterator[Decoy]:
    """Start a server that stands for the user's own cluster."""
    with running_decoy() as decoy:
        yield decoy


@pytest.fixture(scope="module")
def etcd() -> Iterator[Etcd]:
    """Start one etcd per test module, or skip the test if this machine has none."""
    if not PROGRAM:
        Requirement.ETCD.skip()
    with running() as etcd:
        yield etcd


@pytest.fixture(autouse=True)
def _no_secrets_of_other_tests(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep the servers of earlier tests from hiding words in the output of a command that runs in this process."""
    monkeypatch.setattr(secrets, "_of_servers", WeakSet())
