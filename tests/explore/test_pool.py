"""The worker processes of an exploration."""

import sys
import time
from pathlib import Path

import pytest

from crdkit.checkers.manifests.options import ReadOptions
from crdkit.explore import pool
from crdkit.explore.runs.setup import Setup
from crdkit.explore.runs.worker import Job
from crdkit.explore.scenario import Release, load
from crdkit.explore.transcripts.histories import ReferenceRun

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans")]


@pytest.mark.parametrize("seconds", [0, 0.2])
def test_a_worker_that_is_starting_ends_by_itself(
    seconds: float, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pool, "_STOP_SECONDS", 100)
    file = tmp_path / "scenario.yaml"
    file.write_text("steps: [apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}]")
    scenario = load([str(file)], ReadOptions())
    workers = pool.Pool(Setup(scenario=scenario, release=Release(scenario.setup, ["sleep", "600"])))
    workers.start(Job([ReferenceRun(0)]))
    (worker,) = workers.busy
    time.sleep(seconds)
    workers.close()
    worker.process.join()
    assert worker.process.exitcode == 0
