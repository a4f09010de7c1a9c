"""A pytest plugin that records the CPU time of each test file, with that of the programs which its tests wait for."""

import os
from collections import Counter
from collections.abc import Generator
from pathlib import Path

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--cpu-times", type=Path, metavar="FILE", help="write the CPU seconds of each test file")


def pytest_configure(config: pytest.Config) -> None:
    if path := config.getoption("--cpu-times"):
        config.pluginmanager.register(Times(None if hasattr(config, "workerinput") else path))


class Times:
    """Measures in the process that runs the tests, and adds up in the one that has a ``path`` to write."""

    def __init__(self, path: Path | None) -> None:
        self._path = path
        self._seconds: Counter[str] = Counter()
        self._start = 0.0

    def pytest_runtest_logstart(self) -> None:
        self._start = sum(os.times()[:4])

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        if report.when == "teardown":
            report.cpu_seconds = sum(os.times()[:4]) - self._start
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._seconds[report.nodeid.partition("::")[0]] += getattr(report, "cpu_seconds", 0)

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        if self._path:
            lines = [f"{seconds:8.2f} {file}\n" for file, seconds in self._seconds.most_common()]
            self._path.parent.mkdir(parents=True, exist_ok=True)
            self._path.write_text("".join(lines), encoding="utf-8")
            terminalreporter.write_line(f"The tests took {self._seconds.total():.0f} s of CPU time: see {self._path}")
