"""Every case in ``passing.txt`` still matches its kube-apiserver recording."""

from __future__ import annotations

import pytest

from tests.compat import recorded
from tests.compat.case_files import CASES, load_cases
from tests.support.programs import INSTALL_HINT, KUBECTL_VERSIONS


@pytest.mark.timeout(900)
@pytest.mark.parametrize("run", recorded.runs(), ids=str)
def test_cases_that_passed_still_pass(run: recorded.Run) -> None:
    assert recorded.regressions(run) == []
    if run.kubectl_version not in KUBECTL_VERSIONS and any(case.uses_kubectl for case in load_cases(CASES, run.area)):
        pytest.skip(f"some cases need kubectl {run.kubectl_version}: {INSTALL_HINT}")


def test_other_versions_replay_both_sides_of_each_difference(monkeypatch: pytest.MonkeyPatch) -> None:
    versions = ("1.36", "1.35", "1.34", "1.33")
    recordings = {
        "a/same": {"1.36": [1]},
        "a/changed-in-34": {"1.36": [1], "1.33": [2]},
        "a/changed-in-36": {"1.36": [1], "1.35": [2], "1.34": [2], "1.33": [2]},
    }
    required = {f"{kube} {case}" for kube in versions for case in recordings} | {"1.34 a/only-34"}
    monkeypatch.setattr(recorded, "KUBE_VERSIONS", versions)
    monkeypatch.setattr(recorded, "passing", lambda: required)
    monkeypatch.setattr(recorded, "recordings_by_key", lambda *_: recordings)
    assert [recorded.required_cases(recorded.Run(kube, "a")) for kube in versions] == [
        set(recordings),
        {"a/changed-in-36"},
        {"a/changed-in-34", "a/only-34"},
        {"a/changed-in-34"},
    ]


def test_only_kubectl_cases_are_retried(monkeypatch: pytest.MonkeyPatch) -> None:
    cases = {"kubectl/get/table": True, "kubectl/get/wide": False}
    attempts = iter([dict.fromkeys(cases, False), cases, cases])
    monkeypatch.setattr(recorded, "required_cases", lambda _: set(cases))
    monkeypatch.setattr(recorded, "replay", lambda *_: next(attempts))
    assert recorded.regressions(recorded.Run("1.36", "kubectl")) == ["kubectl/get/wide"]

    case = next(case.key for case in load_cases(CASES, "protocol") if not case.uses_kubectl)
    attempts = iter([{case: False}, {case: True}])
    monkeypatch.setattr(recorded, "required_cases", lambda _: {case})
    assert recorded.regressions(recorded.Run("1.36", "protocol")) == [case]
