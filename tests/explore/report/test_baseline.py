"""With a baseline and ``--fail-on warning``, only a new difference fails an exploration."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import pytest
from click.testing import Result

from crdkit.explore.transcripts.histories import ReferenceRun
from crdkit.explore.transcripts.transcript import Failure, Line, Transcript
from tests.support.explore.builders import (
    config,
    edit,
    evaluator_of,
    explored,
    fault,
    kite,
    make,
    step,
    timeout_reference,
    transcript,
)
from tests.support.explore.recordings import report_on

OLD = [kite(), config("1")]
NEW = [kite(), config("2")]
IGNORED = edit(OLD, NEW, OLD, timed_out=True)
APPLIED = edit(OLD, NEW, NEW)
OTHER_IGNORED = edit(OLD, NEW, OLD, field="spec.other", timed_out=True)
OTHER_APPLIED = edit(OLD, NEW, NEW, field="spec.other")


@pytest.fixture(autouse=True)
def directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def explore(
    option: str,
    transcripts: Sequence[Transcript],
    untried: Sequence[Transcript] = (),
    only: Sequence[str] = (),
    log: str = "",
) -> Result:
    source = evaluator_of([transcript(ReferenceRun(0), step(OLD, output=[Line(1, log)]))])
    source.exploration.plan = [own.history for own in untried]
    source.exploration.only = list(only)
    exploration = explored(source, timeout_reference(OLD), *transcripts).exploration
    return report_on(exploration, "--fail-on=warning", f"{option}=known.json")


def test_an_accepted_difference_does_not_accept_the_same_after_another_edit() -> None:
    assert explore("--write-baseline", [IGNORED, IGNORED, OTHER_APPLIED]).exit_code == 0
    same = explore("--baseline", [IGNORED, IGNORED, OTHER_APPLIED])
    assert (same.exit_code, same.stdout) == (0, "")
    assert same.stderr.splitlines() == [
        "baseline: 1 difference accepted, 0 no longer found",
        "edits: 1 passed, 1 accepted",
        "drift: none, since the operator creates no object",
        "0 errors, 0 warnings",
    ]
    changed = explore("--baseline", [IGNORED, OTHER_IGNORED] * 2)
    assert (changed.exit_code, "Warning 1: After an edit of spec.other, ConfigMap" in changed.stdout) == (1, True)


def test_only_the_new_difference_of_an_accepted_history_is_shown() -> None:
    explore("--write-baseline", [IGNORED, IGNORED])
    result = explore("--baseline", [edit(OLD, NEW, [*OLD, make("Service")], timed_out=True)] * 2)
    assert (result.exit_code, "Service default/a" in result.stdout, "data.value" in result.stdout) == (1, True, False)


def test_the_value_of_a_field_and_the_fault_that_shows_it_may_vary() -> None:
    explore("--write-baseline", [fault(NEW, "kill", timed_out=True)] * 2)
    assert explore("--baseline", [fault([kite(), config("3")], "error", timed_out=True)] * 2).exit_code == 0


def test_a_difference_that_was_seen_once_is_accepted_too() -> None:
    explore("--write-baseline", [IGNORED, APPLIED])
    assert explore("--baseline", [IGNORED, IGNORED]).exit_code == 0


def test_a_history_that_the_baseline_has_not_tried_gets_a_note() -> None:
    explore("--write-baseline", [APPLIED], untried=[OTHER_IGNORED])
    result = explore("--baseline", [APPLIED, OTHER_IGNORED, OTHER_IGNORED])
    assert (result.exit_code, result.stdout.splitlines()[1][:7]) == (0, "Note 1:")
    assert result.stderr.endswith("0 errors, 0 warnings, 1 note\n")
    assert explore("--baseline", [IGNORED, OTHER_IGNORED] * 2).exit_code == 1


def test_an_accepted_difference_is_gone_only_if_its_history_was_tried() -> None:
    explore("--write-baseline", [IGNORED, IGNORED])
    fixed = explore("--baseline", [APPLIED])
    assert (fixed.exit_code, fixed.stdout.strip().splitlines()) == (
        0,
        [
            "Accepted in the baseline, but no longer found:",
            "  ConfigMap default/a: data.value (edits:Kite/a:set:spec.size, after edit)",
        ],
    )
    assert explore("--baseline", [OTHER_APPLIED], untried=[IGNORED]).stdout == ""
    assert explore("--baseline", [OTHER_APPLIED], only=[OTHER_APPLIED.history.id]).stdout == ""


@pytest.mark.parametrize("fewer", [{"only": [OTHER_APPLIED.history.id]}, {"untried": [IGNORED]}], ids=["only", "time"])
def test_a_new_baseline_keeps_the_entries_of_histories_that_were_not_tried(fewer: dict) -> None:
    explore("--write-baseline", [IGNORED, OTHER_IGNORED] * 2)
    explore("--write-baseline", [OTHER_APPLIED], **fewer)
    same = explore("--baseline", [IGNORED, IGNORED, OTHER_APPLIED])
    assert (same.exit_code, same.stdout) == (0, "")
    assert explore("--baseline", [IGNORED, OTHER_IGNORED] * 2).exit_code == 1


def test_an_unfinished_history_stays_in_the_baseline_until_it_is_tried() -> None:
    explore("--write-baseline", [APPLIED], untried=[OTHER_IGNORED])
    content = Path("known.json").read_text()
    explore("--write-baseline", [APPLIED], only=[APPLIED.history.id])
    assert Path("known.json").read_text() == content
    explore("--write-baseline", [APPLIED, OTHER_APPLIED])
    assert OTHER_APPLIED.history.id not in Path("known.json").read_text()


def test_a_baseline_whose_entries_cannot_be_read_is_not_replaced() -> None:
    explore("--write-baseline", [IGNORED, IGNORED])
    content = Path("known.json").read_text()[:-5]
    Path("known.json").write_text(content)
    result = explore("--write-baseline", [OTHER_APPLIED], only=[OTHER_APPLIED.history.id])
    assert (result.exit_code, Path("known.json").read_text()) == (2, content)


def test_an_accepted_panic_hides_no_other() -> None:
    explore("--write-baseline", [APPLIED], log="12:00:01 Observed a panic: nil map")
    assert explore("--baseline", [APPLIED], log="13:30:02 Observed a panic: nil map").exit_code == 0
    assert explore("--baseline", [APPLIED], log="13:30:02 Observed a panic: index out of range").exit_code == 1


def test_a_finding_of_the_references_stays_accepted_if_they_miss_it_and_a_history_has_it() -> None:
    explore("--write-baseline", [APPLIED], log="Observed a panic: nil map")
    panicking = fault(OLD, output=[Line(1, "Observed a panic: nil map")])
    assert explore("--baseline", [panicking, panicking]).exit_code == 0


def test_a_run_that_was_slow_before_its_edit_accepts_nothing_after_another() -> None:
    explore("--write-baseline", [edit([kite()], NEW, NEW, field="spec.other"), OTHER_IGNORED])
    assert explore("--baseline", [edit(OLD, NEW, [kite()], timed_out=True)] * 2).exit_code == 1


def test_the_crash_of_a_shared_run_is_accepted_only_for_the_edit_that_has_it_alone() -> None:
    guilty = edit(OLD, NEW, OLD, failure=Failure("the operator exited with status 1", is_crash=True))
    innocent = replace(guilty, history=OTHER_APPLIED.history, is_copy=True)
    assert explore("--write-baseline", [guilty, guilty, innocent]).exit_code == 2
    assert explore("--baseline", [guilty, *[replace(innocent, is_copy=False)] * 2]).exit_code == 1


def test_a_baseline_without_a_version_is_read_and_replaced() -> None:
    Path("known.json").write_bytes((Path(__file__).parents[2] / "stability/baselines/explore-0.1.json").read_bytes())
    assert explore("--baseline", [IGNORED, OTHER_IGNORED] * 2).exit_code == 0
    assert explore("--write-baseline", [APPLIED]).exit_code == 0
    assert explore("--baseline", [IGNORED, IGNORED]).exit_code == 1
