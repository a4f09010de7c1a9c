"""A pytest plugin that decides from what a test uses whether it is slow, and whether a run of CI has it."""

import json
import re
from pathlib import Path
from typing import Final

import pytest

from scripts import ci_plan
from tests.support.requirements import INSTALLABLE, Requirement

_SERVER_FIXTURES: Final = frozenset({"apiserver_session", "http_server", "running_server", "ui"})
_PROGRAM_FIXTURES: Final = {"etcd": Requirement.ETCD, "browser": Requirement.CHROMIUM, "kubectl": Requirement.KUBECTL}
_INSTALLABLE_BY_REASON: Final = {requirement.reason: requirement for requirement in INSTALLABLE}
_SLOW_MODULE: Final = re.compile(
    r"(?m)^pytestmark = (\[[^]]*)?(pytest\.mark\.slow|needs_(etcd|flux|helm|kubectl|kustomize))\b"
)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--ci-plan", type=Path, metavar="FILE", help="leave out the groups that scripts.ci_plan has listed"
    )


def installed_needs(item: pytest.Item) -> set[Requirement]:
    """Return the programs and data that a test needs, and that ``make test`` does not install."""
    reasons = (mark.kwargs.get("reason") for mark in item.iter_markers("skipif"))
    needed = {_INSTALLABLE_BY_REASON[reason] for reason in reasons if reason in _INSTALLABLE_BY_REASON}
    return needed | {_PROGRAM_FIXTURES[name] for name in _PROGRAM_FIXTURES.keys() & item.fixturenames}


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Do not import a module whose tests are all left out as slow. Some import large clients."""
    if _is_quick_run(config) and collection_path.name.startswith("test_") and collection_path.suffix == ".py":
        source = collection_path.read_text(encoding="utf-8")
        if _SLOW_MODULE.search(source) and "mark.safety" not in source:
            return True
    return None


def pytest_itemcollected(item: pytest.Item) -> None:
    if not _SERVER_FIXTURES.isdisjoint(item.fixturenames) or installed_needs(item):
        item.add_marker(pytest.mark.slow)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if not (path := config.getoption("--ci-plan")):
        return
    plan = json.loads(path.read_bytes())
    kept, left_out = [], []
    for item in items:
        group = ci_plan.group_of(item.nodeid, [requirement.name for requirement in installed_needs(item)])
        is_left_out = group in plan["left_out"] and not any(path in item.nodeid for path in plan["changed"])
        (left_out if is_left_out else kept).append(item)
    config.hook.pytest_deselected(items=left_out)
    items[:] = kept


def _is_quick_run(config: pytest.Config) -> bool:
    return config.getoption("markexpr").startswith("not slow")
