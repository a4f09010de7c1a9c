"""The order of a summary, what shares a line, and what is only counted."""

from typing import Any

import pytest

from crdkit.testing.traces import summary
from tests.support.testing.sections import SectionBuilder


@pytest.fixture
def trace() -> SectionBuilder:
    return SectionBuilder()


def waited_for(trace: SectionBuilder) -> list[str]:
    return [period.target.name for period in summary.summarize([trace.build()]).waits]


def facts(trace: SectionBuilder, end: float = 0) -> list[str]:
    lines = trace.summary(end)
    return lines[lines.index("Facts:") + 1 :]


def test_three_longest_waits_are_shown_without_the_much_shorter_ones(trace: SectionBuilder) -> None:
    for name, seconds in (("a", 10), ("b", 20), ("c", 2), ("d", 15), ("e", 6)):
        trace.poll(0, seconds, name=name)
    assert waited_for(trace) == ["b", "d", "a"]
    trace.poll(0, 70, name="f")
    assert waited_for(trace) == ["f", "b"]


def test_missing_object_is_preferred_among_those_of_one_assertion(trace: SectionBuilder) -> None:
    for name in "abc":
        trace.poll(0, 10, name=name)
    trace.poll(0, 9.5, code=404, name="d")
    assert waited_for(trace) == ["a", "b", "d"]


def test_timeout_is_preferred_and_an_operator_does_not_wait(trace: SectionBuilder) -> None:
    trace.poll(0, 60, name="operator", user="system:serviceaccount:a:b")
    assert waited_for(trace) == []
    trace.poll(0, 5, name="test")
    assert waited_for(trace) == ["test"]
    trace.add("wait", 6, name="timeout", seconds=0.5, failed=True)
    assert waited_for(trace) == ["timeout"]
    assert "Left out: other waits (1)." in trace.summary()
    trace.poll(7, 11, name="later")
    assert waited_for(trace) == ["later", "timeout"]


def test_last_failed_wait_is_shown_however_short(trace: SectionBuilder) -> None:
    for time, name in enumerate("abc", start=1):
        trace.add("wait", time * 3, name=name, seconds=2, failed=True)
    trace.add("wait", 10, name="last", seconds=0.1, failed=True)
    assert "last" in waited_for(trace)[-1]


def test_long_watch_does_not_displace_a_short_wait(trace: SectionBuilder) -> None:
    trace.add("delivery", 60, name="configuration", ended=True, seconds=60)
    trace.poll(1, 3)
    assert waited_for(trace) == ["configuration", "a"]


def test_requests_with_different_verbs_are_not_counted_under_one(trace: SectionBuilder) -> None:
    for time, verb in enumerate(("create", "patch")):
        trace.request(time, verb, dropped=["spec.colour"], revisions=[1])
    assert [line.split()[0] for line in facts(trace)] == ["patch", "create"]


def test_fields_with_digits_are_no_values(trace: SectionBuilder) -> None:
    for path in ("spec.s3Bucket", "spec.oauth2"):
        trace.request(0, "patch", dropped=[path], revisions=[1])
        trace.request(0, "patch", 422, message=f"{path}: Required value")
    assert len(facts(trace)) == 4


def test_object_of_the_wait_comes_first_and_then_its_time(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.request(1, "patch", 422, message="own")
    trace.request(12, "patch", 422, name="b", message="meanwhile", client="operator")
    trace.request(30, "patch", 422, name="c", message="later")
    trace.poll(10, 15)
    assert [line.rpartition(" ")[2] for line in facts(trace)] == ["own", "meanwhile", "later"]


def test_later_success_lowers_a_rejection_and_is_mentioned(trace: SectionBuilder) -> None:
    trace.request(0, "patch", 422, name="b", message="first")
    trace.request(1, "patch", 422, message="second")
    trace.request(2, "patch")
    assert facts(trace) == [
        "422 patch kites.example.com default/b by suite: first",
        "422 patch kites.example.com default/a by suite (a later patch succeeded): second",
    ]


def test_lost_update_comes_before_the_conflicts_that_were_retried(trace: SectionBuilder) -> None:
    def conflict(time: float, path: str, **fields: Any) -> None:
        attempted = [{"path": path, "new": 1}]
        trace.request(time, "update", 409, lostAgainst=trace.revision, attempted=attempted, **fields)
        trace.request(time + 0.02, "update", **fields)

    trace.write(0, {})
    trace.write(0.1, {"spec": {"color": "red"}}, "suite")
    conflict(0.2, "spec.lines")
    trace.write(0.21, {"spec": {"color": "blue"}}, "suite")
    conflict(5, "status.seen", subresource="status")
    trace.write(5.01, {"spec": {"color": "blue"}, "status": {"seen": 1}}, "suite", subresource="status")
    first, second = facts(trace)
    assert first == (
        "409 update Kite default/a by suite (a later update succeeded): lost against update by suite at T (spec.color)"
    )
    assert second.startswith("409 update /status ")


def test_rejections_that_differ_in_a_name_a_time_or_a_value_are_one_line(trace: SectionBuilder) -> None:
    for number in range(20):
        message = f'Kite "k{number}" is invalid: labels: Invalid value: "10:{number}" since 12:00:{number}Z {"x" * 800}'
        trace.request(number, "update", 422, name=f"k{number}", message=message)
    (line,) = facts(trace)
    assert line.startswith("422 update kites.example.com default/k19 and 19 more by suite, 20 times: labels: Invalid")
    assert len(line) < summary.MAX_LINE_LENGTH


def test_provoked_rejections_leave_room_for_that_of_another_client(trace: SectionBuilder) -> None:
    trace.request(0, "create", 422, "operator", message="the cause")
    for number in range(1, 40):
        trace.request(number, "create", 422, message="x" * number)
    lines = facts(trace)
    assert lines[1].endswith("by operator: the cause")
    assert lines[-1] == "Left out: other facts, which the trace has (28)."


def test_routine_is_counted_beside_a_wait_and_shown_without_one(trace: SectionBuilder) -> None:
    trace.request(0, "get", 404, "operator", name="b")
    trace.write(0.1, {}, name="b")
    assert facts(trace) == ["404 get Kite default/b by operator: operator created it later, at T"]
    trace.poll(1, 5)
    assert trace.summary()[-1] == "Left out: other facts, which the trace has (1)."


def test_updates_that_have_ended_are_given_with_their_times(trace: SectionBuilder) -> None:
    for number in range(13):
        trace.write(number / 40, {"status": {"step": number}})
    assert facts(trace, 4.3) == [
        "Kite default/a: 12 changes in 0.3s, the last 4.0s before the end, by operator; repeatedly status.step"
    ]


def test_object_with_ordinary_updates_is_not_counted_with_one_in_a_loop(trace: SectionBuilder) -> None:
    for number in range(4):
        trace.write(number / 40, {"status": dict.fromkeys("xyz"[:number], 1) | {"w": 1}}, name="b")
    for number in range(13):
        trace.write(1 + number / 40, {"status": {"step": number}})
    assert facts(trace, 4.3) == [
        "Kite default/a: 12 changes in 0.3s, the last 3.0s before the end, by operator; repeatedly status.step"
    ]


def test_updates_of_many_objects_in_turn_are_counted_together(trace: SectionBuilder) -> None:
    for number in range(200):
        trace.write(number / 10, {"status": {"time": number}}, name=f"k{number % 50}")
    (line,) = facts(trace, 20)
    assert " and 49 more: 150 changes in 14.9s, the last 0.1s before the end, by operator; " in line


def test_different_edits_and_reused_names_are_no_repetition(trace: SectionBuilder) -> None:
    for number in range(15):
        trace.write(number, {"status": {f"step{step}": "done" for step in range(number)}})
        for content in ({}, {"status": {"phase": "Up"}}, None):
            trace.write(number, content, name="b")
    assert "Facts:" not in trace.summary()


def test_name_that_is_created_again_and_again(trace: SectionBuilder) -> None:
    for number in range(25):
        trace.write(number, {})
        trace.write(number + 0.5, None)
    assert facts(trace, 25) == ["Kite default/a: 25 creations in 24.0s, the last 1.0s before the end, by operator"]


def test_what_is_not_simulated_is_one_line_unless_it_concerns_the_wait(trace: SectionBuilder) -> None:
    for name, message in (("a", "own"), ("b", "first"), ("c", "second")):
        trace.add("note", 0, category="limitation", kind="Kite", name=name, message=message)
    trace.write(0, {})
    trace.poll(1, 5)
    assert facts(trace) == ["Kite default/a: own", "Not simulated: Kite default/b: first. Also: second"]


def test_each_sort_of_gap_is_named_without_its_consequence(trace: SectionBuilder) -> None:
    features = [f"The {'very ' * number}odd feature" for number in range(16)]
    for feature in features:
        trace.add("note", 0, category="limitation", kind="Kite", name="b", message=f"{feature} is not simulated: so")
    _, *lines = trace.summary()
    assert [feature for feature in features if f"{feature} is not simulated" not in " ".join(lines)] == []
    assert (len(lines), " ".join(lines).count(": so")) == (3, 1)


@pytest.mark.parametrize(
    ("code", "message"),
    [
        (
            422,
            """metadata.labels: Invalid value: "red!": a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')""",
        ),
        (
            500,
            'Internal error occurred: failed calling webhook "vkite-v1.kb.io": failed to call webhook: Post "https://kite-webhook-service.kite-system.svc:443/validate-example-com-v1-kite?timeout=10s": dial tcp 127.0.0.1:9443: connect: connection refused (no webhook server is running on port 9443: start your manager with TMPDIR=/tmp/crdkit-xki7oek7/webhooks)',
        ),
    ],
)
def test_ordinary_message_of_a_rejection_is_shown_whole(trace: SectionBuilder, code: int, message: str) -> None:
    trace.request(0, "create", code, name="a", message=message)
    (line,) = facts(trace)
    assert line.endswith(message)


def test_longest_summary_fits(trace: SectionBuilder) -> None:
    for name in "abc":
        for number in range(8):
            trace.write(number / 10, {"spec": {f"field{number}": "x" * 300}}, name=name)
        trace.poll(1, 5, name=name)
    for number in range(1, 40):
        trace.request(2, "create", 422, name="a", message="x" * 10 * number)
    trace.add("note", 2, category="crash", message="crashed", details=["y" * 900] * 20)
    trace.add("note", 2, category="assumption", message="assumed")
    lines = summary.render(summary.summarize([trace.build()]), ["Log: a", "Trace: b"])
    assert len(lines) < summary.MAX_LINES
    assert max(map(len, lines)) <= summary.MAX_LINE_LENGTH


def test_forbidden_request_is_not_said_to_stay_so_if_its_success_may_be_missing() -> None:
    lines = []
    for omitted in (0, 1):
        trace = SectionBuilder(omitted=omitted)
        trace.request(0, "get", 403, user="system:serviceaccount:a:b", deniedVerb="get")
        lines += summary.render_caveats(summary.caveats([trace.build()]))
    assert ["stayed forbidden" in line for line in lines] == [True, False]
