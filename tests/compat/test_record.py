"""The recorder stores only results that repeat, leaves other versions alone, and continues where it stopped."""

import json
from pathlib import Path

import pytest

from scripts.compat import record, releases
from scripts.compat.case_files import load_cases

TOPIC = """
cases:
- {name: old, steps: [{do: GET /old}]}
- {name: new, since: "1.37", steps: [{do: GET /new}]}
"""


@pytest.fixture
def attempts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[object]:
    """Provide a list of what the next attempts give: a status code, the result of a step, or an exception."""
    for area in ("apply", "rules"):
        (tmp_path / area).mkdir()
        (tmp_path / area / "topic.yaml").write_text(TOPIC)
        (tmp_path / area / "topic.expect.json").write_text('{"old": {"1.35 1.36": [{"status": 200}]}}')
    (tmp_path / "releases.json").write_text('{"1.36": {"apply": "1.36.2", "rules": "1.36.2"}}')
    outcomes = []

    def run(_release, cases, _pace):
        outcome = outcomes.pop(0)
        if isinstance(outcome, BaseException):
            raise outcome
        return {case: [outcome if isinstance(outcome, dict) else {"status": outcome}] for case in cases}

    monkeypatch.setattr(record, "CASES", tmp_path)
    monkeypatch.setattr(record, "_run", run)
    monkeypatch.setattr(releases, "FILE", tmp_path / "releases.json")
    return outcomes


def stored(area: str = "apply") -> dict[str, dict[str, int]]:
    recordings = json.loads((record.CASES / area / "topic.expect.json").read_text())
    return {name: {key: steps[0]["status"] for key, steps in case.items()} for name, case in recordings.items()}


def test_change_is_printed_and_leaves_other_versions_alone(attempts, capsys):
    attempts += [404, 404]
    assert record.main(["1.36.3", "--area=apply"]) == 0
    assert stored() == {"old": {"1.35": 200, "1.36": 404}}
    output = capsys.readouterr().out
    assert '+ "status": 404' in output
    assert "apply: 1 of 1 cases differ from 1.36.2" in output


def test_result_of_a_race_is_not_recorded(attempts):
    attempts += [429, 200]
    assert record.main(["1.36.3", "--area=apply"]) == 0
    assert stored() == {"old": {"1.35 1.36": 200}}


@pytest.mark.parametrize("outcomes", [[401, 402, 403, 404], [{"exception": "TimeoutError"}] * 4])
def test_case_without_a_lasting_result_is_reported_and_tried_again(attempts, capsys, outcomes):
    attempts += [*outcomes, 200]
    assert record.main(["1.36.3", "--area=apply"]) == 1
    assert "a step failed: apply/topic/old" in capsys.readouterr().out
    assert stored() == {"old": {"1.35": 200}}
    assert record.main(["1.36.3", "--area=apply"]) == 0
    assert stored() == {"old": {"1.35 1.36": 200}}


def test_interrupted_recording_continues(attempts):
    attempts += [200, KeyboardInterrupt(), 404, 404]
    with pytest.raises(KeyboardInterrupt):
        record.main(["1.36.3", "--area=apply,rules"])
    assert releases.read() == {"1.36": {"apply": "1.36.3", "rules": "1.36.2"}}
    assert record.main(["1.36.3", "--area=apply,rules"]) == 0
    assert [case.recorded["1.36"][0]["status"] for case in load_cases(record.CASES, only="old")] == [200, 404]


def test_new_version_gets_every_case_that_applies(attempts):
    attempts += [200, 200]
    assert record.main(["1.37.0", "--area=apply"]) == 0
    assert stored() == {"old": {"1.35 1.36 1.37": 200}, "new": {"1.37": 200}}


@pytest.mark.usefixtures("attempts")
def test_an_area_never_mixes_patch_releases():
    with pytest.raises(SystemExit, match=r"apply was not recorded from 1\.36\.3"):
        record.main(["1.36.3", "--only=apply/topic/old"])


def test_failed_attempts_keep_the_recording_of_the_same_release(attempts):
    attempts += [401, 402, 403, 404]
    assert record.main(["1.36.2", "--only=apply/topic/old"]) == 1
    assert stored() == {"old": {"1.35 1.36": 200}}


@pytest.mark.usefixtures("attempts")
def test_selecting_no_case_is_an_error(capsys):
    with pytest.raises(SystemExit):
        record.main(["1.36.2", "--area=rules", "--only=apply/topic/old"])
    assert "no case matches" in capsys.readouterr().err
