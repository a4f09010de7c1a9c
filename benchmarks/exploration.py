"""Time of ``crdkit explore`` on the kopf example and on a Go operator, and how well two jobs use two CPUs."""

import os
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from benchmarks.results import Row, Skipped
from benchmarks.server import child_environment

_EXAMPLE: Final = Path(__file__).parents[1] / "examples/kopf-operator"
_KOPF: Final = (sys.executable, "-m", "kopf", "run", "--standalone", "website_operator.py")
_BUSY_REPLICAS: Final = 300
_BUSY_SCENARIO: Final = f"""
setup: [{_EXAMPLE / "crd.yaml"}]
steps:
- apply: {{apiVersion: example.com/v1, kind: Website, metadata: {{name: blog}}, spec: {{image: nginx}}}}
- apply:
    apiVersion: apps/v1
    kind: ReplicaSet
    metadata: {{name: load}}
    spec:
      replicas: {_BUSY_REPLICAS}
      selector: {{matchLabels: {{app: load}}}}
      template: {{metadata: {{labels: {{app: load}}}}, spec: {{containers: [{{name: main, image: load}}]}}}}
"""
"""Most of each run goes into the simulation of many pods, which is work for crdkit's own processes."""


class _Times(NamedTuple):
    """The seconds from the start of an exploration until some events."""

    references: float
    first_finding: float | None
    end: float


def measure(_seconds: float) -> Iterator[Row]:
    """Measure one exploration of each. ``GO_OPERATOR`` has the arguments of ``crdkit explore`` for the last."""
    yield Row("the kopf example", _explore(["scenario.yaml", "--", *_KOPF, "--namespace=default"]).end, "s", goal=180)
    with tempfile.TemporaryDirectory() as directory:
        scenario = Path(directory, "scenario.yaml")
        scenario.write_text(_BUSY_SCENARIO, encoding="utf-8")
        durations = []
        for jobs in (1, 2):
            times = _explore(
                [str(scenario), "--only=faults:kill", "--only=faults:error", f"-j{jobs}", "--", *_KOPF, "-A"]
            )
            durations.append(times.end - times.references)
    yield Row("a plan that is limited by CPU, with one job", durations[0], "s")
    yield Row("with two jobs, relative to that", durations[1] / durations[0], "×", goal=1 / 1.6)
    if not (arguments := os.environ.get("GO_OPERATOR")):
        raise Skipped("set GO_OPERATOR to the arguments of crdkit explore for an operator such as LeaderWorkerSet")
    times = _explore(shlex.split(arguments), Path())
    if times.first_finding is not None:
        yield Row("the first finding in a Go operator", times.first_finding, "s", goal=60)
    yield Row("its whole plan, with the reruns", times.end, "s", goal=300)


def _explore(arguments: Sequence[str], directory: Path = _EXAMPLE) -> _Times:
    command = [sys.executable, "-m", "crdkit", "explore", *arguments]
    start = time.monotonic()
    first_times: dict[str, float] = {}
    with subprocess.Popen(  # noqa: S603
        command, cwd=directory, env=child_environment(), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
    ) as process:
        assert process.stderr is not None
        lines = []
        for line in process.stderr:
            first_times.setdefault(line.partition(" ")[0], time.monotonic() - start)
            lines.append(line)
    assert process.returncode in (0, 1), "".join(lines)
    return _Times(first_times["Reference"], first_times.get("Found"), time.monotonic() - start)
