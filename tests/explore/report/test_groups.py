"""Which observations make one finding, what its title says, and in which order findings come."""

import re
from dataclasses import replace

import pytest

from crdkit.apimachinery.meta.paths import parse
from crdkit.explore.report import text
from crdkit.explore.report.report import ExplorationReport
from crdkit.explore.transcripts.histories import Deletion, ManualChange, Renaming
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.transcript import Failure, Line, Phase, Transcript, WarningEvent
from tests.support.explore.builders import (
    config,
    edit,
    evaluator,
    explored,
    fault,
    findings,
    kite,
    make,
    request,
    step,
    thrown,
    timeout_reference,
    transcript,
)

OLD = [kite(), config("1")]
NEW = [kite(), config("2")]
UPDATED = {"requests": [request("update", config("1"))], "timed_out": True}


def titles(*transcripts: Transcript) -> list[str]:
    """Return the findings if each of some transcripts has been seen twice."""
    return findings(explored(evaluator(OLD), timeout_reference(OLD), *transcripts, *transcripts))


def renamed(description: str, *, is_stuck: bool) -> Transcript:
    history = Renaming(f"names:Kite/a:{description or 'plain'}", 1, key_of(kite()), f"b{description}", description, [])
    left = [make("Kite", description, {"deletionTimestamp": "2027-01-15T08:00:00Z"})] if is_stuck else []
    return transcript(history, step(OLD, Phase.EXTERNAL_CHANGE), step(left, Phase.EXTERNAL_CHANGE, timed_out=True))


@pytest.mark.parametrize(
    ("is_stuck", "title"),
    [
        (True, "error: In a run with the name b for a Kite, the deletion of Kite.example.com default/ does not end"),
        (False, "warning: If the name of a Kite has dots or digits, the deletion of Kite.example.com default/dots"),
    ],
)
def test_a_finding_is_a_warning_about_names_only_if_the_plain_name_lacks_it(is_stuck: bool, title: str) -> None:
    unusual = [renamed(description, is_stuck=True) for description in ("dots", "digits")]
    (finding,) = titles(*unusual, renamed("", is_stuck=is_stuck))
    assert finding.startswith(title)


def test_a_title_does_not_blame_a_name_before_a_plain_one_has_worked() -> None:
    (finding,) = titles(renamed("dots", is_stuck=True))
    assert finding.startswith("warning: In a run with the name bdots for a Kite, ")


def test_a_title_does_not_blame_a_name_if_more_has_changed() -> None:
    unusual = renamed("dots", is_stuck=True)
    unusual.history = replace(unusual.history, changes=['spec.of of Kite c is "b"'])
    (finding,) = titles(unusual, renamed("", is_stuck=False))
    assert finding.startswith("warning: In a run with the name bdots for a Kite and other objects changed to match, ")


def test_guesses_that_fail_in_a_fresh_install_too_make_one_finding_at_the_end() -> None:
    guesses = [
        edit(OLD, step([kite()], requests=[]), OLD, field="spec.secret", timed_out=True),
        edit(OLD, step(NEW, output=[Line(1, "ERROR no such mode")]), OLD, field="spec.mode", timed_out=True),
        edit(OLD, [kite()], OLD, field="spec.existing", timed_out=True),
    ]
    assert titles(*(replace(own, history=replace(own.history, is_guess=True)) for own in guesses)) == [
        "warning: After an edit of spec.existing, ConfigMap default/a exists, unlike in a fresh install",
        "warning: With a guessed value for spec.secret or spec.mode, even a fresh install logs an error or creates nothing",
    ]


def test_edits_that_change_no_object_are_one_warning_that_names_every_field() -> None:
    fresh = [NEW, [kite()], [*OLD, make("Service")]]
    edits = [edit(OLD, fresh[number % 3], OLD, field=f"spec.f{number}", timed_out=True) for number in range(30)]
    report = ExplorationReport(explored(evaluator(OLD), timeout_reference(OLD), *edits, *edits))
    (finding,) = report.findings
    assert finding.title == "After an edit of spec.f0, spec.f1 or 28 more, the operator changes none of its objects"
    listed = text.render(report).partition("Also seen in:")[2].partition("Replay")[0]
    assert set(re.findall(r"spec\.f(\d+)", listed)) == set(map(str, range(1, 30)))


def test_an_operator_that_repairs_no_child_gets_one_warning() -> None:
    key = key_of(config("1"))
    deletion = transcript(Deletion(1, key), step(OLD), step([kite()], Phase.DELETION, timed_out=True))
    history = ManualChange(1, key, parse("data.value"), config("2"))
    change = transcript(history, step(OLD), step(NEW, Phase.EXTERNAL_CHANGE, timed_out=True))
    assert titles(deletion, change) == [
        "warning: After someone deletes or changes a child, the operator does not repair ConfigMap default/a"
    ]


def test_a_difference_behind_the_first_of_another_history_is_shown() -> None:
    first = edit(OLD, OLD, NEW, **UPDATED)
    second = edit(OLD, OLD, [*NEW, make("Service")], field="spec.color", **UPDATED)
    report = ExplorationReport(explored(evaluator(OLD), timeout_reference(OLD), first, first, second, second))
    assert len(report.findings) == 1
    assert "    edits:Kite/a:set:spec.color:\n      Service default/a: exists, but not" in text.render(report)


def test_whatever_is_missing_after_faults_is_one_finding() -> None:
    expected = [*OLD, make("Service")]
    faults = [fault([kite()], "kill", timed_out=True), fault([kite(), make("Service")], "error", timed_out=True)]
    faults.append(fault(OLD, "lost", timed_out=True))
    assert len(findings(explored(evaluator(expected), timeout_reference(expected), *faults, *faults))) == 1


def test_extra_objects_of_one_kind_are_one_finding() -> None:
    extras = [fault([*OLD, make("Secret", name)], name, timed_out=True) for name in ("kill", "lost")]
    assert len(titles(*extras)) == 1


def test_differences_are_grouped_by_object_and_field_and_the_likeliest_come_first() -> None:
    other = [kite(), make("ConfigMap", data={"value": "1", "other": "2"})]
    assert titles(
        edit(OLD, OLD, [kite(note="edited"), config("1")], field="spec.note", **UPDATED),
        edit(OLD, NEW, OLD, **UPDATED),
        edit(OLD, other, OLD, field="spec.other", **UPDATED),
        edit(OLD, OLD, NEW, field="spec.sidecar", **UPDATED),
        fault([kite()], timed_out=True),
        edit(OLD, OLD, OLD, field="spec.mode", output=[Line(1, "Observed a panic: nil map")]),
        edit(OLD, NEW, OLD, field="spec.color", requests=[request("update", config("2"), 422)], timed_out=True),
    ) == [
        "error: After an edit of spec.color, the server rejects a write to ConfigMap default/a",
        "warning: After an edit of spec.sidecar, ConfigMap default/a differs from a fresh install in data.value",
        "warning: After an edit of spec.mode, the operator logs a panic",
        (
            "warning: After an edit of spec.size or spec.other, ConfigMap default/a differs from a fresh install in "
            "data.value and data.other"
        ),
        "warning: After a restart of the operator, ConfigMap default/a does not exist, unlike in a fresh install",
        "warning: After an edit of spec.note, Kite.example.com default/a differs from a fresh install in status.note",
    ]


@pytest.mark.parametrize(("field", "count"), [("spec.selector", 1), ("spec.strategy", 2)])
def test_writes_that_are_rejected_for_different_fields_are_different_errors(field: str, count: int) -> None:
    def rejected(edited: str, invalid: str) -> Transcript:
        failed = request("update", config("2"), 422)._replace(message=f'"a" is invalid: {invalid}: bad {edited}')
        return edit(OLD, NEW, OLD, field=edited, requests=[failed], timed_out=True)

    assert len(titles(rejected("spec.a", "spec.selector"), rejected("spec.b", field))) == count


@pytest.mark.parametrize(("exception", "count"), [("KeyError: 'b'", 1), ("TypeError", 2)])
def test_crashes_with_one_exception_in_one_function_are_one_error(exception: str, count: int) -> None:
    def crashed(field: str, exception: str) -> Transcript:
        crash = Failure("the operator exited with status 1", is_crash=True)
        return edit(OLD, NEW, OLD, field=field, failure=crash, output=[thrown(exception)])

    assert len(titles(crashed("spec.a", "KeyError: 'a'"), crashed("spec.b", exception))) == count


def test_a_difference_says_what_was_done_how_long_crdkit_waited_and_what_the_operator_said() -> None:
    details = {
        "output": [Line(1, "INFO looking"), Line(2, "ERROR the Book is not found")],
        "events": [WarningEvent(2, key_of(kite()), "no such Book")],
        "requests": [],
    }
    edited = edit(OLD, NEW, OLD, timed_out=True, began=10, ended=85, **details)
    report = ExplorationReport(explored(evaluator(OLD), timeout_reference(OLD), edited, edited))
    description = text.render(report)
    assert description.splitlines()[1:7] == [
        "  An edit of Kite a: set spec.size.",
        "  75 s after edit, seen in 2 runs:",
        '    ConfigMap default/a: data.value: "1", but "2" in a fresh install',
        "  The operator says:",
        "    ERROR the Book is not found",
        "    An Event about Kite.example.com default/a: no such Book",
    ]
    assert not re.search("wrong|should|expected|ignore[sd]|fail|bug|harm", description)


def test_a_difference_that_was_seen_once_is_shown() -> None:
    report = ExplorationReport(explored(evaluator(OLD), timeout_reference(OLD), edit(OLD, NEW, OLD, timed_out=True)))
    assert text.render(report).splitlines() == [
        "Not confirmed:",
        "  edits:Kite/a:set:spec.size, after edit: seen only once",
        '    ConfigMap default/a: data.value: "1", but "2" in a fresh install',
    ]
    assert text.summary(report).endswith("could be checked. The differences of 1 history were not confirmed")


def test_an_error_shows_the_other_differences_of_its_step() -> None:
    rejected = edit(OLD, NEW, OLD, requests=[request("update", config("2"), 422)], timed_out=True)
    report = ExplorationReport(explored(evaluator(OLD), timeout_reference(OLD), rejected, rejected))
    assert [difference.rule.value for difference in report.findings[0].occurrences[0].differences] == [
        "rejected",
        "different",
    ]
    assert "ot confirmed" not in text.render(report) + text.summary(report)
