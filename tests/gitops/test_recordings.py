"""Compare crdkit with the recorded results of the real tools."""

from functools import cache
from pathlib import Path

import pytest

from scripts.gitops import offline
from scripts.gitops.repositories import Case, load_cases
from scripts.gitops.results import Result, difference, read_recordings
from tests.support.programs import needs_helm, needs_kustomize

pytestmark = pytest.mark.slow

CASES = load_cases()
recordings = cache(read_recordings)


def parameter(case: Case) -> object:
    marks = []
    if case.has_file("Chart.yaml") or case.group == "applicationsets":
        marks.append(needs_helm)
    if case.has_file("kustomization.yaml") or case.tool == "flux":
        marks.append(needs_kustomize)
    return pytest.param(case, id=case.id, marks=marks)


@pytest.fixture(autouse=True)
def shared_cache(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> None:
    """Use one cache directory for all cases, since many have the same charts and kustomizations."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path_factory.getbasetemp() / "gitops-cache"))


@pytest.mark.parametrize("case", [parameter(case) for case in CASES])
def test_crdkit_agrees_with_the_real_tool(case: Case, tmp_path: Path) -> None:
    found = difference(recordings(case.group)[case.name], offline.validate(case, tmp_path / "fleet"))
    assert not found, found


def test_cases_and_recordings_match() -> None:
    groups = {case.group for case in CASES}
    assert {f"{group}/{name}" for group in groups for name in recordings(group)} == {case.id for case in CASES}


def test_objects_are_compared_without_tracking_labels() -> None:
    def result(labels: dict[str, str]) -> Result:
        rendered = Result()
        rendered.add({"kind": "ConfigMap", "metadata": {"name": "settings", "labels": labels}})
        return rendered

    assert not difference(result({}), result({"helm.toolkit.fluxcd.io/name": "web"}))
    assert "tier: web" in difference(result({}), result({"tier": "web"}))
