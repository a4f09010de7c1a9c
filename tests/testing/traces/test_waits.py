"""The periods that count as waits."""

from typing import Any

import pytest

from crdkit.testing.traces import summary, waits
from tests.support.testing.sections import START, SectionBuilder


@pytest.fixture
def trace() -> SectionBuilder:
    return SectionBuilder()


def found(trace: SectionBuilder) -> list[tuple[float, float]]:
    return [(round(period.start - START, 3), round(period.end - START, 3)) for period in waits.find(trace.build())]


@pytest.mark.parametrize("interval", [0.01, 1, 2.01, 10])
def test_regular_reads_are_one_wait(trace: SectionBuilder, interval: float) -> None:
    trace.poll(1, 1 + 100 * interval, interval)
    assert found(trace) == [(1, round(1 + 100 * interval, 3))]


@pytest.mark.parametrize("times", [(0, 1.5), (0, 0.1, 0.2, 0.3), (0, 3, 11, 40)])
def test_few_short_or_scattered_reads_are_no_wait(trace: SectionBuilder, times: tuple[float, ...]) -> None:
    for time in times:
        trace.request(time, "get")
    assert found(trace) == []


def test_pause_ends_a_wait(trace: SectionBuilder) -> None:
    trace.poll(0, 2)
    trace.poll(10, 15)
    assert found(trace) == [(10, 15), (0, 2)]


def test_reads_of_other_clients_and_selectors_are_other_waits(trace: SectionBuilder) -> None:
    trace.poll(0, 3, verb="list", name="", labelSelector="a=b")
    trace.poll(3, 5, verb="list", name="", labelSelector="a=c")
    trace.poll(5, 6, verb="list", name="", labelSelector="a=c", client="other")
    assert found(trace) == [(0, 3), (3, 5), (5, 6)]


@pytest.mark.parametrize(
    ("offset", "fields", "code", "expected"),
    [
        (0.01, {"name": "default"}, 404, [(1, 5)]),
        (-0.01, {"name": "", "verb": "list"}, 200, [(1, 5)]),
        (0.01, {"name": "default"}, 200, [(1, 5), (1.01, 5.01)]),
        (0.01, {"name": "other"}, 404, [(1, 5), (1.01, 5.01)]),
    ],
)
def test_lookup_of_the_namespace_of_an_object_is_no_wait(
    trace: SectionBuilder, offset: float, fields: dict[str, Any], code: int, expected: list[tuple[float, float]]
) -> None:
    trace.poll(1, 5, code=code)
    trace.poll(1 + offset, 5 + offset, group="", resource="namespaces", namespace="", **fields)
    assert sorted(found(trace)) == expected


def test_wait_ends_before_the_cleanup_that_follows_it(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.poll(0.5, 11)
    trace.write(10.2, None)
    assert found(trace) == [(0.5, 10)]


def test_write_of_another_client_does_not_end_a_wait(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.poll(0.5, 5)
    trace.write(2.8, {"status": {"phase": "Wrong"}})
    assert found(trace) == [(0.5, 5)]


def test_own_edit_begins_another_wait(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.poll(0.5, 15)
    trace.write(4.2, {"spec": {"lines": 1}}, "suite")
    assert found(trace) == [(4.5, 15), (0.5, 4)]


def test_new_object_of_an_operator_does_not_end_the_wait_for_a_list(trace: SectionBuilder) -> None:
    trace.poll(0, 4, verb="list", name="", labelSelector="app=web")
    trace.request(0, "watch", name="", resource="others")
    trace.write(2.2, {}, "suite")
    assert found(trace) == [(0, 4)]


@pytest.mark.parametrize("manager", ["operator", "suite"])
def test_object_that_keeps_changing_has_one_wait(trace: SectionBuilder, manager: str) -> None:
    trace.request(0, "watch", name="", resource="others")  # Under envtest, the operator has the name of the suite.
    for number in range(20):
        trace.write(number * 1.1, {"status": {"time": number}}, manager)
    trace.poll(1, 21)
    assert found(trace) == [(1, 21)]


def test_wait_that_sees_a_change_is_left_out(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.poll(0.5, 2.5)
    trace.write(2.4, None)
    assert found(trace) == []


@pytest.mark.parametrize(("end", "deletion", "count"), [(35.5, 35.2, 0), (30, None, 1)])
def test_wait_for_a_deleted_namespace_counts_only_if_that_stays(
    trace: SectionBuilder, end: float, deletion: float | None, count: int
) -> None:
    namespace: dict[str, Any] = {"group": "", "resource": "namespaces", "namespace": ""}
    trace.write(0, {"metadata": {"deletionTimestamp": "2027-01-01T00:00:00Z"}}, **namespace)
    trace.poll(0.5, end, **namespace)
    if deletion:
        trace.write(deletion, None, origin="server", **namespace)
    assert len(found(trace)) == count


def test_tests_that_reuse_a_name_are_not_one_wait(trace: SectionBuilder) -> None:
    for second in range(20):
        trace.write(second, {})
        trace.poll(second + 0.1, second + 0.4, 0.1)
        trace.write(second + 0.5, None)
    assert found(trace) == []


def test_reads_that_the_trace_has_only_counted_continue_a_wait(trace: SectionBuilder) -> None:
    trace.request(0, "get")
    trace.request(60, "get", repeats=598)
    (period,) = waits.find(trace.build())
    assert (period.seconds, period.reads) == (60, 600)


def test_watch_of_one_object_is_a_wait_but_that_of_an_informer_is_not(trace: SectionBuilder) -> None:
    trace.add("delivery", 5, ended=True, seconds=4)
    trace.add("delivery", 30, ended=True, seconds=30, name="", client="informer")
    assert found(trace) == [(1, 5)]


@pytest.mark.parametrize(("changes", "expected"), [([4.99], []), ([3], [(1, 5)]), ([3, 4.99], [(1, 5)])])
def test_watch_that_ends_with_its_first_change_is_left_out(trace: SectionBuilder, changes, expected) -> None:
    for time in (0, *changes):
        trace.write(time, {"spec": {"lines": time}})
    trace.add("delivery", 5, ended=True, seconds=4)
    assert found(trace) == expected


def test_list_of_one_name_with_a_label_selector_is_no_read_of_that_object(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.request(1, "list", fieldSelector="metadata.name=a", labelSelector="app=other")
    assert trace.summary()[1] == "the list of Kite default/a with app=other: the last read by suite"


def test_leader_election_is_no_wait(trace: SectionBuilder) -> None:
    trace.poll(0, 20, 2, group="coordination.k8s.io", resource="leases")
    assert found(trace) == []


def test_wait_method_counts_however_short_if_it_timed_out(trace: SectionBuilder) -> None:
    trace.add("wait", 1, seconds=0.1)
    trace.add("wait", 2, seconds=0.1, failed=True)
    assert found(trace) == [(1.9, 2)]


@pytest.mark.parametrize("is_controller", [False, True])
@pytest.mark.parametrize("name", ["a", "other"])
@pytest.mark.parametrize("interval", [0.1, 2.5])
def test_read_before_each_own_write_is_no_wait(
    trace: SectionBuilder, is_controller: bool, name: str, interval: float
) -> None:
    if is_controller:
        trace.request(0, "watch", name="", resource="others")
    for number in range(1, 30):
        trace.request(number * interval, "get")
        trace.request(number * interval + 0.01, "patch", name=name)
    assert found(trace) == []


def test_list_with_which_a_watch_begins_is_no_wait(trace: SectionBuilder) -> None:
    for second in range(5):
        trace.request(second, "list", name="")
        trace.request(second + 0.01, "watch", name="")
    assert found(trace) == []
    assert not [line for line in trace.summary() if line.startswith("Read last")]


def test_read_with_which_kubectl_wait_begins_can_be_the_last(trace: SectionBuilder) -> None:
    trace.request(0, "get", name="earlier")
    trace.request(1, "get")
    trace.request(1.01, "watch")
    assert trace.summary()[1].endswith(" default/a: the last read by suite")


def test_wait_of_a_cleanup_does_not_replace_an_earlier_one(trace: SectionBuilder) -> None:
    trace.write(0, {})
    trace.poll(1, 3)
    trace.write(3.1, {"metadata": {"deletionTimestamp": "2027-01-08T09:04:58Z"}}, "suite", verb="delete")
    trace.poll(3.2, 6.2)
    assert sorted(round(wait.seconds) for wait in summary.summarize([trace.build(7)]).waits) == [2, 3]


@pytest.mark.parametrize(("origin", "operators"), [("network", 2), ("test", 3)])
def test_watches_of_several_operators_keep_the_read_of_the_test(trace: SectionBuilder, origin, operators) -> None:
    trace.request(0, "get", name="result", origin=origin)
    for number in range(1, operators + 1):
        for delay, verb in ((0, "get"), (0.01, "watch")):
            trace.request(number + delay, verb, client=f"operator-{number}", name=f"config-{number}")
    assert " default/result: the last read by " in trace.summary()[1]


def test_404s_of_another_client_during_a_wait_are_counted(trace: SectionBuilder) -> None:
    trace.poll(1, 5, code=404)
    for time in (0, 2.2):
        trace.request(time, "get", 404, client="operator", user="system:serviceaccount:a:b")
    facts = summary.summarize([trace.build(5)]).topics[-1].facts
    assert ["by operator, 2 times" in fact.text for fact in facts] == [True]


@pytest.mark.parametrize("verbs", [["get"], ["get", "watch"]])
def test_read_with_which_a_watch_begins_keeps_that_of_another_client(trace: SectionBuilder, verbs: list[str]) -> None:
    for position, verb in enumerate(verbs):
        trace.request(position / 100, verb, name="result")
    trace.request(1, "get", client="operator")
    trace.request(1.01, "watch", client="operator")
    assert any(line.endswith(" default/result: the last read by suite") for line in trace.summary())


def test_retries_with_a_backoff_are_no_wait(trace: SectionBuilder) -> None:
    for attempt in range(10):
        trace.request(0.005 * 2**attempt, "get", 404)
    assert found(trace) == []


def test_poll_that_reads_twice_in_each_round_is_a_wait(trace: SectionBuilder) -> None:
    trace.poll(0, 5, 1)
    trace.poll(0.01, 5.01, 1)
    assert found(trace) == [(0, 5.01)]


def test_test_in_another_namespace_does_not_end_a_wait(trace: SectionBuilder) -> None:
    trace.poll(0, 5)
    trace.request(2.2, "create", namespace="other")
    assert found(trace) == [(0, 5)]


def test_controller_that_watches_its_configuration_does_not_wait(trace: SectionBuilder) -> None:
    trace.request(0, "watch", name="")
    trace.add("delivery", 60, ended=True, seconds=60, user="admin", client="suite")
    assert found(trace) == []


@pytest.mark.parametrize(("has_stopped", "expected"), [(False, [(1, 7)]), (True, [])])
def test_watch_that_a_failed_test_closes_beside_its_operator_is_a_wait(has_stopped: bool, expected: list) -> None:
    trace = SectionBuilder(failed=True)
    trace.request(0, "watch", name="")
    trace.add("delivery", 7, ended=True, seconds=6, user="admin", client="suite")
    trace.add("delivery", 7.1, ended=has_stopped, seconds=7, user="admin", client="suite", name="")
    assert found(trace) == expected


def test_without_a_wait_the_object_that_was_read_last_is_shown(trace: SectionBuilder) -> None:
    trace.write(0, {"spec": {"lines": 1}})
    trace.request(1, "get", name="earlier")
    trace.request(2, "get")
    trace.request(2.1, "get", name="other", user="system:serviceaccount:a:b")
    trace.write(2.2, {"spec": {"lines": 2}})
    assert trace.summary() == [
        "Read last:",
        "Kite default/a: the last read by suite",
        "created with spec.lines = 1 (create by operator)",
        "afterwards: spec.lines: 1 -> 2 (update by operator)",
    ]
