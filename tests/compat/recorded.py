"""Replay the kube-apiserver recordings against crdkit and compare the results with ``passing.txt``."""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from tests.compat.case_files import BASE_VERSION, CASES, load_cases, recordings_by_key
from tests.support.programs import KUBECTL_VERSIONS
from tests.support.server_process import server_process

HERE: Final = Path(__file__).parent
PASSING: Final = HERE / "passing.txt"
KUBE_VERSIONS: Final = ("1.36", "1.35", "1.34", "1.33")
"""The recorded versions, newest first."""
KUBECTL_RETRIES: Final = 2
DEPENDS_ON_TIMING: Final = {"controllers/namespaces/kubectl-delete-no-wait"}
"""Cases that are never required. This one must finish within the five seconds before the namespace controller acts."""
WITH_CONTROLLERS: Final = ("controllers", "plugins")
"""The areas recorded with kube-controller-manager running."""
SERVER_FLAGS: Final = {
    **{(kube, "protocol"): ("--api-audiences=https://localhost",) for kube in KUBE_VERSIONS},
    ("1.34", "gates"): (
        "--runtime-config=api/all=true",
        "--feature-gates=MutatingAdmissionPolicy=true,HostnameOverride=true,EnvFiles=true,ContainerRestartRules=true",
        "--feature-gates=ImageVolume=true,HPAConfigurableTolerance=true,RelaxedServiceNameValidation=true",
        "--feature-gates=StrictIPCIDRValidation=true,MaxUnavailableStatefulSet=true,PodLevelResources=false",
        "--feature-gates=DRAExtendedResource=true,DRADeviceTaints=true,DRAConsumableCapacity=true",
        "--feature-gates=DRAPartitionableDevices=true,DRADeviceBindingConditions=true",
    ),
    ("1.34", "plugins"): ("--enable-admission-plugins=OwnerReferencesPermissionEnforcement",),
    ("1.33", "gates"): (
        "--runtime-config=api/all=true",
        "--feature-gates=DynamicResourceAllocation=true,MutatingAdmissionPolicy=true,VolumeAttributesClass=true",
    ),
}
"""The additional kube-apiserver flags with which an area was recorded, by version and area."""
_NOT_RECORDED: Final = {
    *((kube, "controllers") for kube in ("1.33", "1.35")),
    *((kube, area) for kube in KUBE_VERSIONS for area in ("gates", "plugins") if (kube, area) not in SERVER_FLAGS),
}


@dataclass(frozen=True)
class Run:
    """One area, replayed for one Kubernetes version."""

    kube: str
    area: str

    @property
    def kubectl_version(self) -> str:
        """The version of kubectl that made the recordings. Other versions word their output differently."""
        return "1.33" if self.kube == "1.33" else "1.32"

    def __str__(self) -> str:
        return f"{self.kube}-{self.area}"


def runs() -> list[Run]:
    """Return a run for each recorded version and area."""
    areas = sorted(path.name for path in CASES.iterdir() if path.is_dir())
    return [Run(kube, area) for kube in KUBE_VERSIONS for area in areas if (kube, area) not in _NOT_RECORDED]


def passing() -> frozenset[str]:
    """Return the cases that must pass, in the form ``1.36 values/numbers/float``."""
    return frozenset(PASSING.read_text().splitlines())


def required_cases(run: Run) -> set[str]:
    """Return the cases that the test suite replays, in the form ``values/numbers/float``.

    For the base version, these are all that must pass. Another version adds those that must pass only there, and
    those whose responses differ from the next older or newer version's. That tests both sides of each difference.
    """
    versions = [kube for kube in KUBE_VERSIONS if (kube, run.area) not in _NOT_RECORDED]
    required, index = passing(), versions.index(run.kube)
    neighbours = versions[max(index - 1, 0) : index + 2]
    cases = {case.partition(" ")[2] for case in required if case.startswith(f"{run.kube} {run.area}/")}
    if run.kube == BASE_VERSION:
        return cases
    repeated = {
        key
        for key, recorded in recordings_by_key(CASES, run.area).items()
        if f"{BASE_VERSION} {key}" in required
        and len({json.dumps(recorded.get(kube, recorded[BASE_VERSION])) for kube in neighbours}) == 1
    }
    return cases - repeated


def replay(run: Run, cases: Collection[str] = ()) -> dict[str, bool | None]:
    """Replay the given cases, or else the whole area, on a new server. Return whether each matches, by its key.

    Cases that use kubectl are skipped if the recorded version of it is not installed. Their result is None.
    """
    options = ["--memory", "--kube-version", run.kube, "--token-file", str(HERE / "tokens.csv")]
    # The recorded kube-controller-manager ran without its root CA publisher.
    options.append("--no-publish-root-ca" if run.area in WITH_CONTROLLERS else "--no-controllers")
    options += SERVER_FLAGS.get((run.kube, run.area), ())
    with tempfile.TemporaryDirectory() as directory, server_process(Path(directory), *options) as server:
        command = [sys.executable, "-m", "tests.compat.replay_area", server.url, server.kubeconfig, run.kube, run.area]
        command += ["--kubectl", str(KUBECTL_VERSIONS.get(run.kubectl_version, ""))]
        result = subprocess.run(
            command,
            input="\n".join(cases),
            cwd=HERE.parents[1],
            capture_output=True,
            text=True,
            timeout=900,
            check=False,
        )
    assert result.returncode == 0, result.stderr[-4000:]
    return json.loads(result.stdout)


def regressions(run: Run) -> list[str]:
    """Return the required cases of an area that fail.

    kubectl has timeouts of its own, so a case that uses it is retried. Retrying any other case could hide a race.
    """
    failed = _failures(run, required_cases(run))
    retried = {case.key for case in load_cases(CASES, run.area, keys=failed) if case.uses_kubectl}
    failed -= retried
    for _ in range(KUBECTL_RETRIES):
        retried = _failures(run, retried)
    return sorted(failed | retried)


def _failures(run: Run, cases: set[str]) -> set[str]:
    results = replay(run, cases) if cases else {}
    return {case for case in cases if results.get(case, False) is False}
