"""Time of ``crdkit explore`` with its default options, on the kopf example and on 50 edits of a Go operator."""

from __future__ import annotations

import json
import os
import shlex
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from benchmarks.results import Row, Skipped
from benchmarks.server import child_environment

EDITS: Final = 50
_EXAMPLE: Final = Path(__file__).parents[1] / "examples/kopf-operator"
_KOPF: Final = (sys.executable, "-m", "kopf", "run", "--standalone", "--namespace", "default", "website_operator.py")
_SCRIPT: Final = f"""
import time
from crdkit.cli.main import main
from crdkit.explore.explorer import Explorer

plan, confirm = Explorer.plan, Explorer.confirm
Explorer.plan = lambda self: plan(self)[: {EDITS} if self.context.only else None]
Explorer.confirm = lambda self, results: (print(time.time(), flush=True), confirm(self, results))
main(prog_name="crdkit")
"""
"""The command line, which tries at most `EDITS` edits, and prints the time at which the reruns begin."""


def measure(_seconds: float) -> Iterator[Row]:
    """Measure one exploration of each. ``GO_OPERATOR`` has the arguments of ``crdkit explore`` for the second."""
    yield Row("the kopf example", _explore(["scenario.yaml", "--", *_KOPF], _EXAMPLE)[1], "s", goal=180)
    if not (arguments := os.environ.get("GO_OPERATOR")):
        raise Skipped("set GO_OPERATOR to the arguments of crdkit explore for an operator with a large CRD")
    tried, confirmed, count = _explore(["--only=edits", *shlex.split(arguments)], Path())
    if count < EDITS:
        raise Skipped(f"the Go operator has only {count} edits")
    yield Row(f"{EDITS} edits of a Go operator", tried, "s", goal=120)
    yield Row("with the reruns of any findings", confirmed, "s")


def _explore(arguments: Sequence[str], directory: Path) -> tuple[float, float, int]:
    """Return the seconds until every history was tried and until the report, and the number of histories."""
    command, start = [sys.executable, "-c", _SCRIPT, "explore", "--output=json", *arguments], time.time()
    run = subprocess.run(command, cwd=directory, env=child_environment(), capture_output=True, text=True, check=False)  # noqa: S603
    assert run.returncode in (0, 1), run.stderr
    tried, report = run.stdout.splitlines()
    return float(tried) - start, time.time() - start, len(json.loads(report)["histories"])
