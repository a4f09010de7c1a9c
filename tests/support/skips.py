"""A pytest plugin that reports the skipped tests in one line, and lets a later run leave out those that passed."""

from collections import Counter
from pathlib import Path
from typing import Final

import pytest

from tests.support.requirements import INSTALLABLE, Requirement

REQUIRED_IN_CI: Final = INSTALLABLE | {Requirement.USER_NAMESPACES}
_BY_REASON: Final = {f"Skipped: {requirement.reason}": requirement for requirement in Requirement}


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("skipped tests")
    group.addoption("--write-passed", type=Path, metavar="FILE", help="list the tests that pass in this file")
    group.addoption("--deselect-passed", type=Path, metavar="FILE", help="leave out the tests in this file")
    group.addoption(
        "--require-programs",
        action="store_true",
        help="fail if a test is skipped for lack of user namespaces, or of a program that make test-all installs",
    )


def pytest_configure(config: pytest.Config) -> None:
    if not hasattr(config, "workerinput"):  # pytest-xdist sends the workers' results to the main process.
        config.pluginmanager.register(Results(config))


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    path = config.getoption("--deselect-passed")
    if path is None or not path.exists():
        return
    passed = set(path.read_text(encoding="utf-8").split("\n"))
    config.hook.pytest_deselected(items=[item for item in items if item.nodeid in passed])
    items[:] = [item for item in items if item.nodeid not in passed]


class Results:
    """Collects the passed and the skipped tests, and ends the output with one line about those that did not run."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._passed: set[str] = set()
        self._skipped: Counter[Requirement | None] = Counter()
        """The number of tests by what they lack. None stands for other reasons, such as the operating system."""

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.skipped:
            self._count_skip(report)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.failed:
            self._passed.discard(report.nodeid)  # A teardown can fail after the test has passed.
        elif report.skipped and not hasattr(report, "wasxfail"):
            self._count_skip(report)
        elif report.when == "call":
            self._passed.add(report.nodeid)

    def _count_skip(self, report: pytest.CollectReport | pytest.TestReport) -> None:
        _file, _line, reason = report.longrepr
        self._skipped[_BY_REASON.get(reason)] += 1

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if path := self._config.getoption("--write-passed"):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text("\n".join(sorted(self._passed)), encoding="utf-8")
        if self._unmet() and session.exitstatus == pytest.ExitCode.OK:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def _unmet(self) -> list[Requirement]:
        if not self._config.getoption("--require-programs"):
            return []
        return sorted(REQUIRED_IN_CI & self._skipped.keys())

    def pytest_unconfigure(self) -> None:
        if line := summary(self._skipped, has_left_out_slow=self._config.getoption("markexpr").startswith("not slow")):
            print(line)
        if unmet := self._unmet():
            print(f"Failed, because --require-programs is set and this machine lacks {', '.join(unmet)}.")


def summary(skipped: Counter[Requirement | None], *, has_left_out_slow: bool) -> str:
    """Return one line that says which tests did not run and how to run them, or "" if all did."""
    installable = []
    others = []
    for requirement, count in skipped.most_common():
        if requirement in INSTALLABLE:
            installable.append(f"{count} for {requirement}")
        else:
            others.append(f"{count} for {requirement or 'other reasons'}")
    if has_left_out_slow:
        installable.append("the slow tests")
    parts = []
    if installable:
        parts.append(f"{', '.join(installable)} (make test-all installs the programs and runs these)")
    if others:
        parts.append(f"{', '.join(others)} (see CONTRIBUTING.md)")
    return f"Skipped: {'; '.join(parts)}" if parts else ""
