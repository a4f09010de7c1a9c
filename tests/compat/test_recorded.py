"""Every case matches its kube-apiserver recording, except the known failures."""

from __future__ import annotations

import pytest

from scripts.compat import recorded, tables
from scripts.compat.case_files import BASE_VERSION
from scripts.compat.known_failures import KNOWN_FAILURES, KnownFailure
from scripts.compat.recorded import Run
from tests.support.requirements import Requirement

pytestmark = pytest.mark.timeout(900)


@pytest.mark.parametrize(
    "run",
    [pytest.param(run, marks=() if run.kube == BASE_VERSION else pytest.mark.slow) for run in recorded.runs()],
    ids=str,
)
def test_cases_without_kubectl(run: Run) -> None:
    results = recorded.replay(run, recorded.tested_cases(run) - run.kubectl_cases())
    assert recorded.unexpected(run, results) == []


@pytest.mark.slow
@pytest.mark.parametrize("run", recorded.runs(), ids=str)
def test_cases_with_kubectl(run: Run) -> None:
    cases = recorded.tested_cases(run) & run.kubectl_cases()
    if cases and not run.kubectl:
        Requirement.KUBECTL.skip()
    assert recorded.unexpected(run, recorded.replay_with_retries(run, cases)) == []


def test_the_documented_tables_are_current() -> None:
    assert tables.AREAS.keys() == {run.area for run in recorded.runs()}
    page = tables.PAGE.read_text(encoding="utf-8")
    assert page == tables.updated(page), "run make compat-tables"


def test_known_failures_name_recorded_cases() -> None:
    listed = [(kube, case) for failure in KNOWN_FAILURES for kube in failure.versions for case in failure.cases]
    assert [(kube, case) for kube, case in listed if case not in Run(kube, case.partition("/")[0]).cases()] == []


@pytest.mark.parametrize(
    ("matches", "problems"),
    [(True, ["a/known passes: remove it from known_failures.py"]), (False, ["a/other differs from its recording"])],
)
def test_a_known_failure_must_fail_unless_it_depends_on_timing(
    matches: bool, problems: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    known = {"a/known": KnownFailure((), (), ""), "a/timing": KnownFailure((), (), "", depends_on_timing=True)}
    monkeypatch.setattr(recorded, "known_failures", lambda _: known)
    assert recorded.unexpected(Run("1.36", "a"), dict.fromkeys([*known, "a/other"], matches)) == problems


def test_other_versions_replay_both_sides_of_each_difference(monkeypatch: pytest.MonkeyPatch) -> None:
    versions = ("1.36", "1.35", "1.34", "1.33")
    recordings = {
        "a/b/same": {"1.36": [1]},
        "a/b/changed-in-34": {"1.36": [1], "1.33": [2]},
        "a/b/changed-in-36": {"1.36": [1], "1.35": [2], "1.34": [2], "1.33": [2]},
        "a/b/only-34": {"1.34": [1]},
        "a/b/fails-on-35": {"1.36": [1]},
    }
    failure = {"a/b/fails-on-35": KnownFailure((), (), "")}
    monkeypatch.setattr(recorded, "KUBE_VERSIONS", versions)
    monkeypatch.setattr(recorded, "known_failures", lambda kube: failure if kube == "1.35" else {})
    monkeypatch.setattr(recorded, "recordings_by_key", lambda *_: recordings)
    assert [recorded.tested_cases(Run(kube, "a")) for kube in versions] == [
        set(recordings) - {"a/b/only-34"},
        {"a/b/changed-in-36", "a/b/fails-on-35"},
        {"a/b/changed-in-34", "a/b/only-34"},
        {"a/b/changed-in-34"},
    ]


def test_only_kubectl_cases_are_retried(monkeypatch: pytest.MonkeyPatch) -> None:
    failures_left = {"a/late": recorded.KUBECTL_RETRIES, "a/broken": recorded.KUBECTL_RETRIES + 1, "a/http": 1}

    def replay(_: Run, cases: set[str]) -> dict[str, bool]:
        failures_left.update({case: failures_left[case] - 1 for case in cases})
        return {case: failures_left[case] < 0 for case in cases}

    monkeypatch.setattr(recorded, "replay", replay)
    monkeypatch.setattr(Run, "kubectl_cases", lambda _: {"a/late", "a/broken"})
    results = recorded.replay_with_retries(Run("1.36", "a"), set(failures_left))
    assert results == {"a/late": True, "a/broken": False, "a/http": False}
