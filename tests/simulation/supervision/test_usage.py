"""The measurement of whether programs are working."""

import os
import subprocess
from collections.abc import Iterator
from unittest.mock import Mock

import psutil
import pytest

from crdkit.simulation.supervision import usage
from scripts.support.waiting import wait_until
from tests.support import macos

pytestmark = pytest.mark.slow


@pytest.fixture
def parent() -> Iterator[int]:
    """Provide the ID of a shell whose child waits for input."""
    with subprocess.Popen(["sh", "-c", "cat; true"], stdin=subprocess.PIPE) as shell:
        wait_until(psutil.Process(shell.pid).children)
        yield shell.pid


def test_an_idle_program_is_not_runnable_whatever_psutil_says(parent: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(psutil.Process, "status", lambda _: psutil.STATUS_RUNNING)
    assert wait_until(lambda: not usage.measure([parent]).is_runnable)


@macos.needs_linux
def test_a_program_that_computes_is_runnable() -> None:
    assert usage.measure([os.getppid()]).is_runnable


def test_a_process_that_psutil_cannot_inspect_is_left_out(parent: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(psutil.Process, "cpu_times", Mock(side_effect=RuntimeError("proc_pidinfo syscall failed")))
    assert usage.measure([parent]) == (0, False)
