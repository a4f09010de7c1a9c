"""Killing processes after a grace period."""

import signal
import subprocess
import time
from types import SimpleNamespace

import psutil
import pytest

from crdkit.simulation.supervision import restartable

pytestmark = pytest.mark.slow


def test_ctrl_c_during_the_grace_period_kills_the_processes(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupt(_seconds: float) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(restartable, "time", SimpleNamespace(monotonic=time.monotonic, sleep=interrupt))
    # cat ends when its input is closed, so it does not outlive a failure of this test.
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        with pytest.raises(KeyboardInterrupt):
            restartable.kill_processes([psutil.Process(process.pid)], grace_seconds=600)
        assert process.wait(timeout=30) == -signal.SIGKILL
