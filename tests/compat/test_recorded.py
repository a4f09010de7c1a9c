"""Every case matches its kube-apiserver recording, except the known failures."""

import pytest

from scripts.compat import kinds_table, record, recorded, releases, tables
from scripts.compat.areas import AREAS
from scripts.compat.case_files import CASES, load_cases
from scripts.compat.known_failures import KNOWN_FAILURES, KnownFailure
from scripts.compat.recorded import DEFAULT_VERSION, Run
from tests.support.requirements import Requirement

pytestmark = pytest.mark.timeout(900)


def test_a_sample_of_the_default_version() -> None:
    run, cases = Run(DEFAULT_VERSION, "basics"), recorded.sample()
    assert {Run(run.kube, case.area).release for case in cases} == {run.release}
    assert recorded.unexpected(run, recorded.replay_loaded(run, cases)) == []


@pytest.mark.slow
@pytest.mark.parametrize("run", recorded.runs(), ids=str)
def test_cases_without_kubectl(run: Run) -> None:
    cases = recorded.tested_cases(run) - run.kubectl_cases()
    assert recorded.unexpected(run, recorded.replay(run, cases)) == []


@pytest.mark.slow
@pytest.mark.parametrize("run", recorded.runs(), ids=str)
def test_cases_with_kubectl(run: Run) -> None:
    cases = recorded.tested_cases(run) & run.kubectl_cases()
    if cases and not run.kubectl:
        Requirement.KUBECTL.skip()
    assert recorded.unexpected(run, recorded.replay_with_retries(run, cases)) == []


@pytest.mark.slow
def test_the_documented_tables_are_current() -> None:
    for path, text in tables.updated_pages().items():
        assert path.read_text(encoding="utf-8") == text, "run make compat-tables"


def test_the_table_of_kinds_shows_what_is_not_validated() -> None:
    validation = {row[0]: row[kinds_table.HEADER.index("Validation")] for row in kinds_table.rows()}
    assert [validation[kind] for kind in ("Pod", "CustomResourceDefinition", "FlowSchema")] == ["Yes", "Yes", "-"]


def test_the_default_is_the_newest_version_that_was_recorded_in_every_area() -> None:
    assert AREAS.keys() == {path.name for path in CASES.iterdir() if path.is_dir()}
    complete = [kube for kube, parts in releases.read().items() if parts.keys() >= {*AREAS, *record.OTHER_PARTS}]
    assert max(complete) == DEFAULT_VERSION


@pytest.mark.slow
def test_the_default_version_has_a_recording_of_every_case() -> None:
    cases = [case for case in load_cases(CASES) if case.applies_to(DEFAULT_VERSION)]
    assert [case.key for case in cases if DEFAULT_VERSION not in case.recorded] == [], "run make record"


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
    same = {kube: [1] for kube in versions}
    recordings = {
        "a/b/same": same,
        "a/b/changed-in-34": same | {"1.33": [2]},
        "a/b/changed-in-36": {"1.36": [1], "1.35": [2], "1.34": [2], "1.33": [2]},
        "a/b/only-34": {"1.34": [1]},
        "a/b/fails-on-35": same,
    }
    failure = {"a/b/fails-on-35": KnownFailure((), (), "")}
    monkeypatch.setattr(releases, "recorded_from", lambda kube, _: f"{kube}.0")
    monkeypatch.setattr(recorded, "DEFAULT_VERSION", "1.36")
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
