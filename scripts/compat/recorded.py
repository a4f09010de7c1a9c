"""Replay the kube-apiserver recordings against crdkit and compare the results with the known failures."""

import atexit
import json
import tempfile
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from itertools import groupby
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.version import DEFAULT, SUPPORTED
from scripts.compat import own_servers, releases
from scripts.compat.areas import AREAS, Area
from scripts.compat.case_files import CASES, Case, Recordings, kubectl_keys, load_cases, recordings_by_key
from scripts.compat.comparison import Result
from scripts.compat.known_failures import known_failures
from scripts.compat.replay import print_mismatch
from scripts.compat.runner import Target, run_cases
from scripts.control_plane.processes import ADMIN_TOKEN, TOKENS
from scripts.support.programs import KUBECTL_VERSIONS
from scripts.support.server_process import server_process

DEFAULT_VERSION: Final = str(DEFAULT)
KUBE_VERSIONS: Final = tuple(map(str, reversed(SUPPORTED)))
"""The supported versions, newest first."""
KUBECTL_RETRIES: Final = 2
SAMPLE_STEP: Final = 8


@dataclass(frozen=True)
class Run:
    """One area, replayed for one Kubernetes version."""

    kube: str
    area: str

    @property
    def release(self) -> str | None:
        """The patch release that the area was recorded from, or None if it was not."""
        return releases.recorded_from(self.kube, self.area)

    @property
    def kubectl_version(self) -> str:
        """The version of kubectl that makes the recordings. Other versions word their output differently."""
        return "1.33" if self.kube == "1.33" else "1.32"

    @property
    def kubectl(self) -> Path | None:
        """That version of kubectl, if it is installed."""
        return KUBECTL_VERSIONS.get(self.kubectl_version)

    def cases(self) -> Recordings:
        """Return the recordings of the cases that apply to this version, by keys such as ``values/numbers/float``."""
        recordings = recordings_by_key(CASES, self.area)
        return {key: by_version for key, by_version in recordings.items() if self.kube in by_version}

    def kubectl_cases(self) -> set[str]:
        """Return the keys of the cases that use kubectl."""
        return self.cases().keys() & kubectl_keys(self.area)

    def __str__(self) -> str:
        return f"{self.kube}-{self.area}"


def runs() -> list[Run]:
    """Return a run for each recorded version and area."""
    return [Run(kube, area) for kube in KUBE_VERSIONS for area in AREAS if Run(kube, area).release]


def tested_cases(run: Run) -> set[str]:
    """Return the keys of the cases that the test suite replays.

    For the default version, these are all. Another version adds those that the default does not pass, its own known
    failures, and those whose responses differ from the next older or newer version's. That tests both sides of each
    difference.
    """
    cases = run.cases()
    if run.kube == DEFAULT_VERSION:
        return set(cases)
    versions = [kube for kube in KUBE_VERSIONS if Run(kube, run.area).release]
    index = versions.index(run.kube)
    neighbours = versions[max(index - 1, 0) : index + 2]
    shared = cases.keys() & Run(DEFAULT_VERSION, run.area).cases().keys()
    repeated = {
        key
        for key in shared.difference(known_failures(DEFAULT_VERSION), known_failures(run.kube))
        if len({json.dumps(cases[key].get(kube, cases[key][DEFAULT_VERSION])) for kube in neighbours}) == 1
    }
    return cases.keys() - repeated


def sample() -> list[Case]:
    """Return some of the default version's cases of each topic. They never wait, and suit the server of ``basics``."""
    areas = [name for name, area in AREAS.items() if area == Area(area.covers) and name != "bootstrap"]
    cases = [
        case
        for case in load_cases(CASES, ",".join(areas))
        if DEFAULT_VERSION in case.recorded
        and not case.spec.get("alone")
        and all("do" in s for s in case.spec["steps"])
    ]
    return [case for _, topic in groupby(cases, lambda case: case.topic) for case in list(topic)[::SAMPLE_STEP]]


def replay(run: Run, keys: Collection[str]) -> dict[str, bool]:
    """Replay cases on a new server, print the unexpected differences, and return whether each matches, by its key."""
    matches = replay_loaded(run, list(load_cases(CASES, run.area, keys=keys))) if keys else {}
    return {key: matches.get(key, False) for key in keys}


def replay_loaded(run: Run, cases: Sequence[Case]) -> dict[str, bool]:
    """Do what `replay` does, with cases of any areas that the server of ``run`` suits."""
    if AREAS[run.area].has_own_servers:
        results = own_servers.run_on_stand_ins(run.release, cases)
    else:
        results = _run_on_one_server(run, cases)
    matches = {}
    for case, actual in results.items():
        mismatch = case.mismatch(run.kube, actual)
        if mismatch and case.key not in known_failures(run.kube):
            print_mismatch(case, mismatch)
        matches[case.key] = not mismatch
    return matches


def _run_on_one_server(run: Run, cases: Sequence[Case]) -> dict[Case, list[Result]]:
    options = ["--memory", "--kube-version", run.release, "--token-file", str(TOKENS)]
    area = AREAS[run.area]
    options.append("--no-publish-root-ca" if area.controllers else "--no-controllers")
    options += area.flags_for(run.kube)
    with server_process(Path(_data_directory().name), *options) as server:
        # The sleeps in that area wait for kube-apiserver to publish a CRD in discovery and OpenAPI. crdkit needs none.
        sleeps = run.area != "kubectl"
        target = Target(server.url, ADMIN_TOKEN, server.kubeconfig, kubectl=str(run.kubectl or ""), sleeps=sleeps)
        return run_cases(target, cases)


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
