"""An error is something that one run shows in its requests, its objects or its exit status."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.paths import parse
from crdkit.explore.transcripts.histories import (
    Deletion,
    History,
    LateDependency,
    ManualChange,
    NamespaceDeletion,
    Neighbor,
    ReferenceRun,
    Upgrade,
)
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.requests import Request
from crdkit.explore.transcripts.transcript import Change, Failure, Line, Phase
from crdkit.explore.verdicts.rules import Error
from scripts.support import ROOT
from tests.support.explore.builders import (
    RETRYING,
    Objects,
    claim,
    config,
    edit_verdict,
    errors,
    evaluator,
    evaluator_of,
    fault,
    kite,
    make,
    remaining,
    request,
    step,
    thrown,
    transcript,
)

OLD = [kite(), config("1")]
NEW = [kite(), config("2")]
DELETED = {"deletionTimestamp": "2027-01-15T08:00:00Z"}
STUCK = make("Kite", metadata=DELETED)


@pytest.mark.parametrize(
    ("after", "details"),
    [
        (OLD, {}),
        ([kite()], {}),
        ([*NEW, make("Service")], {}),
        ([RETRYING, config("1")], {"output": [thrown()]}),
        (NEW, {"output": [Line(1, "Observed a panic: nil map")]}),
        (NEW, {"unmet": ["Ready"]}),
        (OLD, {"requests": [request("update", config("2"), 500)]}),
    ],
)
def test_a_comparison_or_a_log_never_makes_an_error(after: Objects, details: dict) -> None:
    for verdict in (edit_verdict(OLD, NEW, after, **details), evaluator(NEW).evaluate(fault(after, **details))):
        assert (bool(verdict.observations), errors(verdict)) == (True, [])


@pytest.mark.parametrize(
    "failure",
    [
        Failure("the operator exited with status 1", is_crash=True),
        Failure('failed calling webhook "a": EOF', 500),
        Failure('admission webhook "a" denied the request: panic: runtime error', 500),
    ],
)
def test_the_crash_of_the_operator_or_a_webhook_is_an_error(failure: Failure) -> None:
    assert errors(edit_verdict(OLD, NEW, OLD, failure=failure)) == ["crash"]


@pytest.mark.parametrize(("status", "later_steps", "expected"), [(1, 0, []), (2, 0, ["crash"]), (1, 1, ["crash"])])
def test_an_operator_may_exit_in_order_to_retry_after_a_fault(status: int, later_steps: int, expected: list) -> None:
    faulty = fault(OLD)
    faulty.steps += [step(OLD, Phase.FAULT) for _ in range(later_steps)]
    faulty.steps[-1].exits = [status]
    assert errors(evaluator(OLD).evaluate(faulty)) == expected


@pytest.mark.parametrize(
    ("code", "code_in_fresh_create", "expected"),
    [(422, 201, ["rejected-write"]), (403, 403, ["rejected-write"]), (422, 422, [])],
)
def test_a_rejected_write_is_an_error_unless_the_edit_is_invalid(
    code: int, code_in_fresh_create: int, expected: list[str]
) -> None:
    fresh = step(NEW, requests=[request("create", config("2"), code_in_fresh_create)])
    verdict = edit_verdict(OLD, fresh, OLD, requests=[request("update", config("2"), code)])
    assert (": ".join(remaining(verdict)[0].split(": ")[:2]), errors(verdict)) == (
        f'ConfigMap default/a: "update configmaps default/a" gets {code}',
        expected,
    )


@pytest.mark.parametrize("later", [["delete", "create"], ["patch"]])
def test_a_rejected_write_does_not_count_if_another_succeeds(later: list[str]) -> None:
    requests = [request("update", config("2"), 422, second) for second in range(3)]
    requests += [request(verb, config("2"), 201 if verb == "create" else 200, 4) for verb in later]
    assert remaining(edit_verdict(OLD, NEW, NEW, requests=requests)) == []


def test_a_rejected_write_does_not_count_once_its_custom_resource_is_gone() -> None:
    requests = [request("patch", kite(), 422, second) for second in range(3)]
    assert remaining(evaluator([]).evaluate(fault([], requests=requests, deleted=[kite()]))) == []


def test_a_deletion_that_does_not_end_is_an_error() -> None:
    history = NamespaceDeletion(1, "default", [])
    namespace = make("Namespace", "default", DELETED | {"namespace": ""})
    verdict = evaluator([kite()]).evaluate(transcript(history, step([STUCK, namespace], Phase.EXTERNAL_CHANGE)))
    assert remaining(verdict) == ["Kite.example.com default/a: is still terminating (finalizers: none)"]
    assert errors(verdict) == ["stuck-deletion"]
    assert errors(evaluator([kite()]).evaluate(fault([STUCK]))) == []


@pytest.mark.parametrize(
    ("obj", "after", "expected"),
    [
        (claim("1Gi"), [claim("1Gi")], ["deleted-data"]),
        (claim("1Gi"), [], ["deleted-data"]),
        (claim("1Gi"), [make("PersistentVolumeClaim", metadata=DELETED)], ["deleted-data"]),
        (config("1"), [config("1")], []),
        (config("1"), [], []),
    ],
)
def test_the_deletion_of_data_that_is_still_wanted_is_an_error(obj: dict, after: Objects, expected: list) -> None:
    faulty = fault(after, deleted=[] if after and after != [obj] else [obj])
    faulty.steps.insert(1, step([obj]))
    verdict = evaluator([obj]).evaluate(faulty)
    assert (bool(verdict.observations), errors(verdict)) == (True, expected)


def test_an_edit_may_ask_for_the_deletion_of_a_claim() -> None:
    assert remaining(edit_verdict([claim("1Gi")], [], [], deleted=[claim("1Gi")])) == []


def test_objects_that_never_stop_changing_are_an_error_however_slowly() -> None:
    details: dict[str, Any] = {"changes": [(key_of(config("1")), 60)], "is_idle": False, "is_settled": False}
    verdict = edit_verdict(OLD, NEW, NEW, requests=[request("update", config("2"), seconds=19)], **details)
    assert errors(verdict) == ["no-rest"]


def loop(end: float, *, changed: bool) -> list[Request]:
    return [request("update", kite(), seconds=end - tenth / 10)._replace(changed=changed) for tenth in range(10)]


@pytest.mark.parametrize(
    ("phase", "requests", "expected"),
    [
        (Phase.EXTERNAL_CHANGE, loop(20, changed=False), ["no-rest"]),
        (Phase.EXTERNAL_CHANGE, loop(13, changed=True), []),
        (Phase.EXTERNAL_CHANGE, [*loop(20, changed=False), request("create", make("Service"), 422, 20)], []),
        (Phase.EXTERNAL_CHANGE, [*loop(20, changed=True), request("create", make("Service"), 422, 20)], ["no-rest"]),
        (Phase.PREPARATION, loop(20, changed=False), []),
        (Phase.PREPARATION, loop(20, changed=True), ["no-rest"]),
    ],
)
def test_a_loop_counts_if_it_goes_on_and_is_more_than_a_retry(phase: Phase, requests: list, expected: list) -> None:
    late = transcript(LateDependency(1, key_of(config("1")), {}), step(OLD, phase, requests=requests, is_idle=False))
    assert errors(evaluator(OLD).evaluate(late)) == expected


@pytest.mark.parametrize(
    ("history", "code", "expected"),
    [
        (ManualChange(1, key_of(config("1")), parse("data.value"), config("1")), 403, ["rejected-write"]),
        (Neighbor(1, "name", [[make("Kite", "b")]]), 403, ["rejected-write"]),
        (Neighbor(1, "name", [[make("Kite", "b")]]), 422, []),
    ],
)
def test_a_write_that_keeps_being_rejected_is_shown_in_every_check(history: History, code: int, expected: list) -> None:
    requests = [request("update", config("1"), code, second) for second in range(3)]
    verdict = evaluator(OLD).evaluate(transcript(history, step(OLD, Phase.EXTERNAL_CHANGE, requests=requests)))
    assert (f"gets {code}" in remaining(verdict)[0], errors(verdict)) == (True, expected)


def test_a_child_that_is_not_restored_hides_no_deleted_data() -> None:
    objects = [make("Service"), claim("1Gi")]
    deletion = transcript(Deletion(1, key_of(objects[0])), step(objects), step([], Phase.DELETION, deleted=objects))
    assert errors(evaluator(objects).evaluate(deletion)) == ["deleted-data"]


def test_a_child_that_is_not_restored_hides_no_other_deleted_child() -> None:
    objects = [make("Service"), config("1")]
    deletion = transcript(Deletion(1, key_of(objects[0])), step(objects), step([], Phase.DELETION, deleted=objects))
    assert remaining(evaluator(objects).evaluate(deletion)) == [
        "ConfigMap default/a: exists only in a fresh install",
        "Service default/a: is not created again",
    ]


def test_a_change_by_another_client_hides_no_deleted_data() -> None:
    history = ManualChange(1, key_of(config("1")), parse("data.value"), config("1"))
    objects = [config("1"), claim("1Gi")]
    changed = transcript(history, step(objects), step(objects, Phase.EXTERNAL_CHANGE, deleted=[claim("1Gi")]))
    assert errors(evaluator(objects).evaluate(changed)) == ["deleted-data"]


def nameless(verb: str, code: int) -> list[Request]:
    return [request(verb, make("ConfigMap", ""), code, second) for second in range(3)]


def test_a_forbidden_create_has_no_name_and_may_succeed_later() -> None:
    assert errors(edit_verdict(OLD, NEW, NEW, requests=nameless("create", 403))) == ["rejected-write"]
    requests = [*nameless("create", 403), request("create", config("2"), 201, 4)]
    assert remaining(edit_verdict(OLD, NEW, NEW, requests=requests)) == []


@pytest.mark.parametrize(("code", "expected"), [(403, []), (422, ["rejected-write"])])
def test_a_later_step_may_grant_a_permission(code: int, expected: list[str]) -> None:
    rejected = step(OLD, requests=[request("update", config("1"), code)])
    granted = step(NEW, index=2, requests=[request("update", config("2"))])
    source = evaluator_of([transcript(ReferenceRun(0), rejected, granted)])
    assert errors(source.results()[0].verdicts[0]) == expected


def test_a_forbidden_deletecollection_is_an_error() -> None:
    assert errors(edit_verdict(OLD, [kite()], OLD, requests=nameless("deletecollection", 403))) == ["rejected-write"]


@pytest.mark.parametrize(
    ("details", "expected"),
    [
        ({"requests": nameless("create", 403)}, ["rejected-write"]),
        ({"requests": loop(20, changed=False), "is_idle": False}, ["no-rest"]),
    ],
)
def test_the_fresh_create_of_an_edit_can_have_an_error(details: dict, expected: list[str]) -> None:
    assert errors(edit_verdict(OLD, step(NEW, **details), NEW)) == expected


def test_a_field_can_differ_after_an_edit_and_again_after_it_is_undone() -> None:
    wrong = [kite(), config("3")]
    assert [own.step.phase for own in edit_verdict(OLD, NEW, wrong, wrong).observations] == [Phase.EDIT, Phase.UNDO]


def test_a_missing_child_after_an_upgrade_is_a_warning() -> None:
    verdict = evaluator(OLD).evaluate(
        transcript(Upgrade(1), step(OLD, Phase.PREVIOUS_RELEASE), step([kite()], Phase.UPGRADE))
    )
    assert (remaining(verdict), errors(verdict)) == (["ConfigMap default/a: exists only in a fresh install"], [])


def test_the_reference_page_has_a_row_for_each_error() -> None:
    section = (ROOT / "docs/reference/explore.md").read_text().partition("\n## Errors\n")[2].partition("\n## ")[0]
    rows = [line for line in section.splitlines() if line.startswith("| ")]
    assert len(rows) - 1 == len(Error)


def test_an_edited_value_that_admission_forbids_is_no_error() -> None:
    message = 'pods "a" is forbidden: the integer value of priority (2) must not be provided in pod spec'
    forbidden = [request("create", make("Pod"), 403, second)._replace(message=message) for second in range(3)]
    verdict = edit_verdict([kite()], step([kite()], requests=forbidden), [kite()], requests=forbidden)
    assert (errors(verdict), len(verdict.observations)) == ([], 1)


def test_an_edit_after_which_a_crd_is_missing_does_not_pass_as_rejected() -> None:
    verdict = edit_verdict([kite()], step(failure=Failure("no CRD for Note.kro.run", 404)), [kite()])
    assert verdict.incomplete == "creating the edited sample failed: no CRD for Note.kro.run"


@pytest.mark.parametrize(
    ("times", "expected"),
    [
        ([number * 1.1 for number in range(19)], ["no-rest"]),
        ([number * 1.9 for number in range(11)], ["no-rest"]),
        ([number * 5 for number in range(5)], []),
        (list(range(16)), []),
        (list(range(16, 21)), []),
    ],
)
def test_an_object_that_changes_without_a_pause_is_an_error(times: list[float], expected: list[str]) -> None:
    requests = [request("patch", kite(), seconds=time) for time in times]
    changes = [Change(time, key_of(kite())) for time in times]
    assert errors(edit_verdict(OLD, NEW, NEW, requests=requests, latest_changes=changes)) == expected


@pytest.mark.parametrize(("objects", "expected"), [(2, ["no-rest"]), (19, [])])
def test_a_loop_may_take_objects_in_turn_but_must_come_back_to_them(objects: int, expected: list[str]) -> None:
    requests = [request("patch", make("Kite", f"a{turn % objects}"), seconds=turn * 1.1) for turn in range(19)]
    changes = [Change(sent.seconds, sent.key) for sent in requests]
    assert errors(edit_verdict(OLD, NEW, NEW, requests=requests, latest_changes=changes)) == expected


def test_a_loop_after_a_fault_is_an_error() -> None:
    requests = [request("patch", kite(), seconds=second) for second in range(21)]
    changes = [Change(sent.seconds, sent.key) for sent in requests]
    assert errors(evaluator(OLD).evaluate(fault(OLD, "lag", requests=requests, latest_changes=changes))) == ["no-rest"]


def test_timers_that_change_each_object_several_times_in_a_pass_are_no_loop() -> None:
    passes = [(make("Kite", f"a{turn % 5}"), turn * 1.9) for turn in range(11)]
    requests = [request("patch", obj, seconds=start + write / 100) for obj, start in passes for write in range(3)]
    changes = [Change(sent.seconds, sent.key) for sent in requests]
    assert errors(edit_verdict(OLD, NEW, NEW, requests=requests, latest_changes=changes)) == []
