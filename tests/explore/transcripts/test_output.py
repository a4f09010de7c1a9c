"""Reading an operator's log."""

import json

import pytest

from crdkit.explore.transcripts.output import logged_errors, panic_origin, root_cause, signature_of, summarize
from crdkit.explore.transcripts.transcript import Line


def test_errors_are_grouped_without_their_numbers_and_conflicts_are_left_out() -> None:
    texts = ["12:00 ERROR no license", "12:01 ERROR no database 1f", "12:02 ERROR no database 2e", "12:03 INFO done"]
    texts.append("12:04 ERROR the object has been modified")
    groups = logged_errors(Line(0, text) for text in texts).values()
    assert [[line.text for line in lines] for lines in groups] == [texts[:1], texts[1:3]]


def test_the_error_at_the_end_of_a_long_json_line_is_kept() -> None:
    line = json.dumps({"level": "error", "msg": "Reconciler error", "context": "x" * 1000, "error": 'no "db"'})
    assert summarize(line) == 'error: Reconciler error: no "db"'


def test_a_line_that_only_looks_like_json_is_shown() -> None:
    assert summarize('{"msg": "\\q"') == '"\\q"'
    assert summarize("{not json") == "{not json"


def test_the_error_at_the_end_of_a_long_console_line_is_part_of_its_signature() -> None:
    lines = [f'12:00\tERROR\tReconciler error\t{{"name": "{"n" * 500}", "error": "{error}"}}' for error in ("x", "y")]
    assert summarize(lines[0]) == "12:00\tERROR\tReconciler error: x"
    assert signature_of(lines[0]) != signature_of(lines[1])


@pytest.mark.parametrize(
    ("end", "cause"), [("timeout", "timeout"), ("", "no login"), ('"(hidden 1f)"', "no login"), ("x" * 500, "x" * 383)]
)
def test_the_root_cause_has_words_that_identify_the_error(end: str, cause: str) -> None:
    assert root_cause(summarize(f"ERROR: no login: {end}")) == cause


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("12:00 ERROR no login: (hidden 1f)", "no login"),
        ("ERROR: (hidden 1f)", ""),
        ("E0105 04:00:00.123456       1 main.go:12] no login", "no login"),
        ("12:00 ERROR the state is ERROR", "the state is ERROR"),
    ],
)
def test_the_root_cause_lacks_the_time_and_the_level(text: str, cause: str) -> None:
    assert root_cause(text) == cause


def test_a_line_has_the_same_signature_in_another_time_zone() -> None:
    assert signature_of("2027-01-15T08:00:00Z panic: nil map") == signature_of(
        "2027-01-15T09:00:00+01:00 panic: nil map"
    )


def test_a_klog_line_has_the_same_signature_on_another_day() -> None:
    today = "E0131 23:59:59.000001       9 panic.go:262] Observed a panic"
    assert signature_of(today) == signature_of("E0201 00:00:01.000002      10 panic.go:262] Observed a panic")


RECOVERED = """\
goroutine 7 [running]:
example.com/util/runtime.logPanic({0x1, 0x2})
\t/src/util/runtime.go:107 +0xbc
panic({0x1?, 0x2?})
\t/go/src/runtime/panic.go:792 +0x132
runtime.mapassign(...)
\t/go/src/runtime/map.go:10
example.com/kites/controller.(*Reconciler).scale(0xc0, {0x0})
\t/src/controller/scale.go:12 +0x1d
example.com/kites/controller.(*Reconciler).Reconcile(0xc0)
\t/src/controller/main.go:40 +0x2a
"""


@pytest.mark.parametrize(
    ("output", "origin"),
    [
        (f"Observed a panic: nil map\n{RECOVERED}", "controller.(*Reconciler).scale"),
        (json.dumps({"msg": "Observed a panic", "stacktrace": RECOVERED}), "controller.(*Reconciler).scale"),
        ("panic: nil map\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:3 +0x1\nexit status 2", "main.main"),
        (f"ERROR panic: one [recovered]\nObserved a panic: two\n{RECOVERED}", ""),
        ("panic: nil map", ""),
    ],
)
def test_the_origin_of_a_panic_is_the_first_function_outside_the_runtime(output: str, origin: str) -> None:
    assert panic_origin(output.splitlines()) == origin
