"""The conditions, log lines and Events that a finding quotes."""

from typing import Any

from crdkit.explore.report.report import ExplorationReport
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.transcript import Failure, Line, WarningEvent
from tests.support.explore.builders import (
    Objects,
    config,
    edit,
    evaluator,
    explored,
    fault,
    kite,
    make,
    request,
    step,
    timeout_reference,
)

OTHER = make("Kite", "other", status={"conditions": [{"type": "Ready", "status": "True"}]})


def statements(expected: Objects, actual: Objects, **details: Any) -> list[str]:
    faulty = fault(actual, timed_out=True, **details)
    (finding,) = ExplorationReport(explored(evaluator(expected), timeout_reference(expected), faulty, faulty)).findings
    return finding.statements


def test_only_what_a_fresh_install_lacks_is_quoted() -> None:
    details = {
        "output": [Line(1, "INFO looking"), Line(2, "ERROR no string")],
        "events": [WarningEvent(1, key_of(kite()), "no wind")],
    }
    assert statements([kite(), OTHER], [kite(message="out of string"), OTHER], **details) == [
        "Kite.example.com default/a: status.message: out of string",
        "ERROR no string",
        "An Event about Kite.example.com default/a: no wind",
    ]


def test_a_condition_has_its_reason_and_its_message() -> None:
    calm = kite(conditions=[{"type": "Ready", "status": "False", "reason": "Calm", "message": "no wind"}])
    assert statements([kite()], [calm]) == ["Kite.example.com default/a: Ready=False: Calm: no wind"]


def test_a_crash_has_the_last_lines_of_any_level() -> None:
    crash = Failure("the operator exited with status 2", is_crash=True)
    output = [Line(number, f"INFO {word}") for number, word in enumerate(["one", "two", "three"])]
    assert statements([kite()], [kite()], failure=crash, output=output) == ["INFO two", "INFO three"]


def test_an_error_in_the_create_of_an_edited_sample_quotes_that_run() -> None:
    forbidden = [request("create", config("1"), 403, second) for second in range(3)]
    fresh = step([kite()], requests=forbidden, output=[Line(1, "ERROR forbidden")])
    edited = edit([kite()], fresh, [kite()], timed_out=True)
    (finding,) = ExplorationReport(explored(evaluator([kite()]), edited, edited)).findings
    assert finding.title.startswith("If the sample is created with a change to spec.size, ")
    assert finding.statements == ["ERROR forbidden"]
