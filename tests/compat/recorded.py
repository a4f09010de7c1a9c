"""Replay the kube-apiserver recordings against crdkit and compare the results with ``passing.txt``."""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from tests.compat.case_files import CASES
from tests.support.programs import KUBECTL_VERSIONS
from tests.support.server_process import server_process

HERE: Final = Path(__file__).parent
PASSING: Final = HERE / "passing.txt"
KUBE_VERSIONS: Final = ("1.36", "1.33", "1.34")
RETRIES: Final = 3
MAX_RETRIED_CASES: Final = 2
WITH_CONTROLLERS: Final = "controllers"
"""The only area recorded with kube-controller-manager running. It was not recorded for 1.33."""


@dataclass(frozen=True)
class Run:
    """One area, replayed for one Kubernetes version."""

    kube: str
    area: str

    @property
    def repeats_base(self) -> bool:
        """Whether the run of the first version already covers the cases that are the same in all versions."""
        return self.kube != KUBE_VERSIONS[0]

    @property
    def kubectl_version(self) -> str:
        """The version of kubectl that made the recordings. Other versions word their output differently."""
        return "1.33" if self.kube == "1.33" else "1.32"

    def __str__(self) -> str:
        return f"{self.kube}-{self.area}"


def runs() -> list[Run]:
    """Return a run for each recorded version and area."""
    areas = sorted(path.name for path in CASES.iterdir() if path.is_dir())
    return [Run(kube, area) for kube in KUBE_VERSIONS for area in areas if (area, kube) != (WITH_CONTROLLERS, "1.33")]


def passing() -> frozenset[str]:
    """Return the cases that must pass, in the form ``1.36 values/numbers/float``."""
    return frozenset(PASSING.read_text().splitlines())


def replay(run: Run, *, only: str = "", differing: bool = False) -> dict[str, bool | None]:
    """Replay an area on a new server, and return whether each case matches, keyed as in `passing`.

    ``differing`` skips the cases whose responses are the same in all versions. Cases that use kubectl are skipped
    if the recorded version of it is not installed. The result of a skipped case is None.
    """
    options = ["--memory", "--kube-version", run.kube, "--token-file", str(HERE / "tokens.csv")]
    # The recorded kube-controller-manager ran without its root CA publisher.
    options.append("--no-publish-root-ca" if run.area == WITH_CONTROLLERS else "--no-controllers")
    if run.area == "protocol":  # This area was recorded from servers with another audience.
        options.append("--api-audiences=https://localhost")
    with tempfile.TemporaryDirectory() as directory, server_process(Path(directory), *options) as server:
        command = [sys.executable, "-m", "tests.compat.replay_area", server.url, server.kubeconfig, run.kube, run.area]
        command += ["--kubectl", str(KUBECTL_VERSIONS.get(run.kubectl_version, ""))]
        result = subprocess.run(
            [*command, "--only", only, *(["--differing"] if differing else [])],
            cwd=HERE.parents[1],
            capture_output=True,
            text=True,
            timeout=900,
            check=False,
        )
    assert result.returncode == 0, result.stderr[-4000:]
    return {f"{run.kube} {case}": matched for case, matched in json.loads(result.stdout).items()}


def regressions(run: Run) -> list[str]:
    """Return the cases of an area that are listed in ``passing.txt`` but fail.

    Some kubectl output depends on the wall clock, so isolated failures are retried individually.
    """
    expected = {case for case in passing() if case.startswith(f"{run.kube} {run.area}/")}
    results = replay(run, differing=run.repeats_base)
    failed = sorted(case for case in expected if results.get(case, False) is False)
    for _ in range(RETRIES if len(failed) <= MAX_RETRIED_CASES else 0):
        failed = [case for case in failed if not replay(run, only=case.partition(" ")[2]).get(case)]
    return failed
