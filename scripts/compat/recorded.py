"""Replay the kube-apiserver recordings against crdkit and compare the results with the known failures."""

from __future__ import annotations

import atexit
import json
import tempfile
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from scripts.compat.case_files import BASE_VERSION, CASES, Recordings, kubectl_keys, load_cases, recordings_by_key
from scripts.compat.known_failures import known_failures
from scripts.compat.runner import Target, run_cases
from tests.support import ROOT
from tests.support.programs import KUBECTL_VERSIONS
from tests.support.server_process import server_process

TOKENS: Final = ROOT / "tests/compat/tokens.csv"


class RecordedServer(NamedTuple):
    """The kube-apiserver that a minor release was recorded from."""

    release: str
    """The patch release, as which crdkit is started for the replay."""
    kubectl: str | None
    """The version of kubectl that was used, or None if the cases with kubectl were left out."""
    left_out: tuple[str, ...] = ()
    """The areas, topics and cases that were not recorded. Any other case without responses has the base version's."""


SERVERS: Final = {
    # The pre-release of 22 July 2026, as a server for CRDs alone.
    "1.37": RecordedServer(
        "1.37.0",
        None,
        (
            *("admission", "basics", "controllers", "gates", "kinds", "kubectl", "plugins", "protocol"),
            "definitions/conversion/ca-bundle-invalid-not-served",
        ),
    ),
    "1.36": RecordedServer("1.36.2", "1.32", ("gates", "plugins")),
    # The exact patch release was not noted. The responses are those of 1.35.4 or a later one.
    "1.35": RecordedServer("1.35.4", "1.32", ("controllers", "gates", "plugins")),
    "1.34": RecordedServer("1.34.3", "1.32", ("controllers/migration",)),
    "1.33": RecordedServer("1.33.13", "1.33", ("controllers", "plugins")),
}
"""The recorded versions, newest first."""
_OTHER_RELEASES: Final = {("1.33", "gates"): "1.33.4", ("1.33", "kinds"): "1.33.4"}
"""The areas that were recorded from another patch release, by version and area."""
KUBE_VERSIONS: Final = tuple(SERVERS)
KUBECTL_RETRIES: Final = 2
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


@dataclass(frozen=True)
class Run:
    """One area, replayed for one Kubernetes version."""

    kube: str
    area: str

    @property
    def release(self) -> str:
        """The patch release that the area was recorded from."""
        return _OTHER_RELEASES.get((self.kube, self.area), SERVERS[self.kube].release)

    @property
    def is_recorded(self) -> bool:
        """Whether the area was recorded for this version."""
        return self.area not in SERVERS[self.kube].left_out

    @property
    def kubectl_version(self) -> str | None:
        """The version of kubectl that made the recordings. Other versions word their output differently."""
        return SERVERS[self.kube].kubectl

    @property
    def kubectl(self) -> Path | None:
        """That version of kubectl, if it is installed."""
        return KUBECTL_VERSIONS.get(self.kubectl_version or "")

    def cases(self) -> Recordings:
        """Return the recordings of the cases that apply to this version, by keys such as ``values/numbers/float``."""
        left_out = [*SERVERS[self.kube].left_out]
        if self.kubectl_version is None:
            left_out += kubectl_keys(self.area)
        prefixes = tuple(f"{name}/" for name in left_out)
        return {
            key: by_version
            for key, by_version in recordings_by_key(CASES, self.area).items()
            if (self.kube in by_version or BASE_VERSION in by_version) and not f"{key}/".startswith(prefixes)
        }

    def kubectl_cases(self) -> set[str]:
        """Return the keys of the cases that use kubectl."""
        return self.cases().keys() & kubectl_keys(self.area)

    def __str__(self) -> str:
        return f"{self.kube}-{self.area}"


def runs() -> list[Run]:
    """Return a run for each recorded version and area."""
    areas = sorted(path.name for path in CASES.iterdir() if path.is_dir())
    return [Run(kube, area) for kube in KUBE_VERSIONS for area in areas if Run(kube, area).is_recorded]


def tested_cases(run: Run) -> set[str]:
    """Return the keys of the cases that the test suite replays.

    For the base version, these are all. Another version adds those that the base version does not pass, its own known
    failures, and those whose responses differ from the next older or newer version's. That tests both sides of each
    difference.
    """
    cases = run.cases()
    if run.kube == BASE_VERSION:
        return set(cases)
    versions = [kube for kube in KUBE_VERSIONS if Run(kube, run.area).is_recorded]
    index = versions.index(run.kube)
    neighbours = versions[max(index - 1, 0) : index + 2]
    shared = cases.keys() & Run(BASE_VERSION, run.area).cases().keys()
    repeated = {
        key
        for key in shared.difference(known_failures(BASE_VERSION), known_failures(run.kube))
        if len({json.dumps(cases[key].get(kube, cases[key][BASE_VERSION])) for kube in neighbours}) == 1
    }
    return cases.keys() - repeated


def replay(run: Run, cases: Collection[str]) -> dict[str, bool]:
    """Replay cases on a new server, and return whether each matches its recording, by its key."""
    if not cases:
        return {}
    options = ["--memory", "--kube-version", run.release, "--token-file", str(TOKENS)]
    # The recorded kube-controller-manager ran without its root CA publisher.
    options.append("--no-publish-root-ca" if run.area in WITH_CONTROLLERS else "--no-controllers")
    options += SERVER_FLAGS.get((run.kube, run.area), ())
    with server_process(Path(_data_directory().name), *options) as server:
        # The sleeps in that area wait for kube-apiserver to publish a CRD in discovery and OpenAPI. crdkit needs none.
        sleeps = run.area != "kubectl"
        target = Target(server.url, "admintoken", server.kubeconfig, kubectl=str(run.kubectl or ""), sleeps=sleeps)
        results = run_cases(target, list(load_cases(CASES, run.area, keys=cases)))
    matches = {case.key: not case.mismatch(run.kube, actual) for case, actual in results.items()}
    return {case: matches.get(case, False) for case in cases}


@cache
def _data_directory() -> tempfile.TemporaryDirectory[str]:
    """Return the directory in which this process's servers find their certificates, so that only one generates them."""
    directory = tempfile.TemporaryDirectory()
    atexit.register(directory.cleanup)
    return directory


def replay_with_retries(run: Run, cases: Collection[str]) -> dict[str, bool]:
    """Replay cases, and retry those that use kubectl and fail, since kubectl has timeouts of its own.

    Retrying any other case could hide a race.
    """
    results = replay(run, cases)
    retried = run.kubectl_cases() - known_failures(run.kube).keys()
    for _ in range(KUBECTL_RETRIES):
        results |= replay(run, {case for case in retried if results.get(case) is False})
    return results


def unexpected(run: Run, results: Mapping[str, bool]) -> list[str]:
    """Describe each case that fails but is not a known failure, and each known failure that passes."""
    known, problems = known_failures(run.kube), []
    for case, matches in sorted(results.items()):
        if not matches and case not in known:
            problems.append(f"{case} differs from its recording")
        elif matches and case in known and not known[case].depends_on_timing:
            problems.append(f"{case} passes: remove it from known_failures.py")
    return problems
