"""Each exemption applies to one trace, does not apply to a similar one, and can be turned off."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.explore.traces.histories import Deletion, InjectedFault, ReferenceRun, Upgrade
from crdkit.explore.traces.keys import JOB_NAME_LABEL, key_of
from crdkit.explore.traces.requests import Target
from crdkit.explore.traces.trace import Failure, Line, Phase, Trace
from crdkit.explore.verdicts.evaluator import Evaluator
from crdkit.explore.verdicts.exemptions.table import NAMES, STEP_EXEMPTIONS
from scripts import exemptions_page
from tests.support.explore.builders import (
    LIVE_UID,
    OLD_UID,
    Objects,
    claim,
    conditions,
    config,
    edit,
    evaluator,
    evaluator_of,
    fault,
    kite,
    make,
    repeated,
    request,
    secret,
    step,
    timeout_reference,
    trace,
)

Case = tuple[Evaluator, Trace]
CERTIFICATE = "-----BEGIN CERTIFICATE-----"
PANIC = 'admission webhook "a" denied the request: panic: runtime error'


def faulty(expected: JsonObject, actual: JsonObject, *others: JsonObject, **options: Any) -> Case:
    """Return a fault that ends with ``actual``. ``others`` are what further references have."""
    return evaluator(*([obj] for obj in (expected, *others)), **options), fault([actual])


def edited(before: Sequence[JsonObject], *arguments: Any, **details: Any) -> Case:
    return evaluator(before), edit(before, *arguments, **details)


def changed(before: JsonObject, fresh: JsonObject, after: JsonObject) -> Case:
    return edited([before], [fresh], [after])


def with_timeout_reference(case: Case, objects: Sequence[JsonObject], **details: Any) -> Case:
    case[0].add(timeout_reference(objects, **details))
    return case


def service(port: int) -> JsonObject:
    return make("Service", spec={"ports": [{"name": "web", "nodePort": port}]})


def job(image: str, *, is_complete: bool) -> JsonObject:
    return make("Job", spec={"image": image}, status={"conditions": [{"type": "Complete", "status": str(is_complete)}]})


def database(size: str) -> JsonObject:
    return make("StatefulSet", spec={"volumeClaimTemplates": [{"spec": claim(size)["spec"]}]})


def annotated(**annotations: str) -> JsonObject:
    return make("ConfigMap", metadata={"annotations": annotations})


def replaced(obj: JsonObject) -> Case:
    return edited([obj], [obj], [obj], deleted=[obj])


def rotated(last: str) -> Case:
    """Return an edit that changes a random value. ``last`` is "b" if undoing it brings the value back."""
    first, second, fresh, after, undone = ([secret(key=letter * 8)] for letter in f"abcd{last}")
    return evaluator(first, second), edit(second, fresh, after, undone)


def rules(field: str, *keys: str) -> JsonObject:
    return make("Service", spec={field: [{"key": key} for key in keys]})


def exited(later_steps: int) -> Case:
    result = fault([kite()])
    result.steps += [step([kite()], Phase.FAULT) for _ in range(later_steps)]
    result.steps[-1].exits = [1]
    return evaluator([kite()]), result


def panicking(line: Line) -> Case:
    reference = trace(ReferenceRun(0), step([kite()], output=[Line(1, "12:00 panic: nil map", "main.count")]))
    return evaluator_of([reference]), fault([kite()], output=[line])


def regenerated(prefix: str, **others: str) -> Case:
    first, second, fresh, after = ([secret(key=prefix + letter * 8, **others)] for letter in "abcd")
    return evaluator(first, second), edit(second, fresh, after, after)


def deleted(target: JsonObject, *, keeps_other: bool) -> Case:
    first, second, after = (
        [secret(key=letter * 8), secret("copy", url=f"db:{letter * 8}"), secret("other", key=letter.upper() * 8)]
        for letter in "abc"
    )
    if keeps_other:
        after[2] = second[2]
    steps = step(second), step(after, Phase.DELETION, deleted=[target])
    return evaluator(first, second), trace(Deletion(1, key_of(target)), *steps)


def down(metadata: JsonObject, *others: JsonObject) -> Case:
    """Return a history in which the operator is down while a Kite is deleted, and never creates a Secret for it."""
    leftover = make("Secret", metadata=metadata)
    reference = trace(ReferenceRun(0), step([kite(), leftover, *others]), step([leftover, *others], index=2))
    steps = step([kite()], Phase.DOWN), step(others, Phase.FAULT, 2)
    return evaluator_of([reference]), trace(InjectedFault("down", 1, Target("create")), *steps, has_fired=True)


def upgraded(*requests: Any) -> Case:
    result = evaluator([config("new")])
    result.policy = result.policy._replace(installed=frozenset([key_of(config(""))._replace(namespace="")]))
    steps = step([config("old")], Phase.PREVIOUS_RELEASE), step([config("old")], Phase.UPGRADE, requests=list(requests))
    return result, trace(Upgrade(1), *steps)


def ignored_edit(status: JsonObject, undone: JsonObject, fresh: JsonObject, **details: Any) -> Case:
    before = [kite(), config("1")]
    return edited(before, [fresh, config("2")], [status, config("1")], [undone, config("1")], **details)


def unreachable(in_reference: str) -> Case:
    case = ignored_edit(kite(), kite(), kite(), output=repeated("dial tcp 10.0.0.1:5432"))
    return with_timeout_reference(case, [kite(), config("1")], output=repeated(in_reference))


def while_running(before: Objects, fresh: Objects, after: Objects, **details: Any) -> Case:
    """Return an edit that is tried while the Job ``a`` is kept running. The reference has only a Kite."""
    result = edit([kite(), *before], [kite(), *fresh], [kite(), *after], **details)
    result.history = replace(result.history, running_jobs=frozenset([key_of(JOB)]))
    return evaluator([kite()]), result


def retrying(retries: int, delayed: str | None, *objects: JsonObject) -> Case:
    """Return a fault after which a kopf handler has not succeeded. The step ends at 08:00:20."""
    record = {"delayed": delayed, "retries": retries, "success": False, "failure": False}
    annotations = {"kopf/create": json.dumps(record, separators=(",", ":"))}
    unfinished = make("Kite", metadata={"annotations": annotations})
    return evaluator([kite(), secret()]), fault([unfinished, *objects], timed_out=True)


def with_spec(**spec: Any) -> JsonObject:
    return make("Kite", spec=spec)


JOB = job("1", is_complete=False)
LOG = ("Starting True", "Error True", "Starting True")
CASES: dict[str, tuple[Callable[[], Case], ...]] = {
    # Each key begins with the name of an exemption. Its first trace is exempted, and the others fail.
    "ignored": (
        lambda: faulty(config("1"), config("2"), ignore=["ConfigMap: data"]),
        lambda: faulty(config("1"), config("2"), ignore=["ConfigMap: metadata"]),
    ),
    "random-value: a time": (
        lambda: faulty(config("at 2027-01-15T08:00:00Z"), config("at 2027-01-15T08:00:09Z")),
        lambda: faulty(config("2020-01-15T08:00:00Z"), config("2021-01-15T08:00:00Z")),
        lambda: faulty(
            config("2030-01-01T00:00:00Z"), config("2031-01-01T00:00:00Z"), given=['"2030-01-01T00:00:00Z"']
        ),
        lambda: faulty(config("1073741824"), config("2147483648")),
    ),
    "random-value": (
        lambda: faulty(config("x"), config("z"), config("y")),
        lambda: faulty(config("x"), make("ConfigMap"), config("y")),
        lambda: faulty(config("key=x\nsize=1"), config("key=z\nsize=2"), config("key=y\nsize=1")),
        lambda: faulty(config("key=x\n"), config("key=z\nextra=1\n"), config("key=y\n")),
        lambda: faulty(config(f"x {LIVE_UID}"), config(f"z {OLD_UID}"), config(f"y {LIVE_UID}")),
        lambda: (
            evaluator([secret(key="x")], [secret(key="y")]),
            edit([secret(key="y")], [secret(key="edited-value")], [secret(key="y")]),
        ),
    ),
    "replaceable-secret: derived": (lambda: rotated("b"), lambda: rotated("e")),
    "list-order": (
        lambda: faulty(rules("tolerations", "a", "b"), rules("tolerations", "b", "a")),
        lambda: faulty(rules("tolerations", "a", "b"), rules("tolerations", "b", "b")),
        lambda: faulty(rules("initContainers", "a", "b"), rules("initContainers", "b", "a")),
    ),
    "finding-of-reference": (
        lambda: panicking(Line(2, "13:30 panic: nil map", "main.count")),
        lambda: panicking(Line(2, "13:30 panic: nil map", "main.scale")),
        lambda: panicking(Line(2, "13:30 panic: index out of range", "main.count")),
    ),
    "exit-to-retry": (lambda: exited(0), lambda: exited(1)),
    "random-value: a port": (
        lambda: faulty(service(30001), service(30002)),
        lambda: faulty(service(30001), service(30002), given=["30001"]),
        lambda: faulty(kite(nodePort=30001), kite(nodePort=30002)),
    ),
    "also-in-reference": (
        lambda: with_timeout_reference(faulty(config("1"), config("2")), [config("3")]),
        lambda: with_timeout_reference(faulty(config("1"), config("2")), [config("1")]),
        lambda: with_timeout_reference(changed(config("1"), config("2"), config("1")), [config("3")]),
        lambda: with_timeout_reference(edited([kite()], [kite()], [kite(), config("1")]), [kite(), config("1")]),
    ),
    "declined": (
        lambda: edited([kite()], [kite()], [kite()], failure=Failure('admission webhook "a" denied the request', 500)),
        lambda: edited([kite()], [kite()], [kite()], failure=Failure(PANIC, 500)),
        lambda: edited([kite()], [kite()], [kite()], failure=Failure('failed calling webhook "a": EOF', 500)),
        lambda: (evaluator([kite()]), fault([kite()], failure=Failure("denied", 403))),
    ),
    "same-condition: a log": (
        lambda: faulty(conditions("Starting True"), conditions(*LOG)),
        lambda: faulty(conditions("Starting True"), conditions(*LOG, "Error True")),
        lambda: faulty(conditions("Ready True"), conditions("Degraded True", "Ready True")),
    ),
    "same-condition: a detail": (
        lambda: faulty(conditions("Ready True Created"), conditions("Ready True Updated")),
        lambda: faulty(conditions("Ready True Created"), conditions("Ready False Created")),
        lambda: faulty(
            *(kite(conditions=[{"type": "Ready", "status": "True", "observedGeneration": number}]) for number in (2, 1))
        ),
    ),
    "same-condition: absent": (
        lambda: faulty(conditions("Ready True"), conditions("Ready True", "Updating False")),
        lambda: faulty(conditions("Ready True"), conditions("Ready True", "Updating True")),
        lambda: faulty(conditions("Ready True"), kite()),
    ),
    "record-of-change: a count": (
        lambda: changed(kite(revision=1), kite(revision=1), kite(revision=2)),
        lambda: changed(kite(replicas=2), kite(replicas=1), kite(replicas=2)),
        lambda: changed(kite(failures=0), kite(failures=0), kite(failures=1)),
        lambda: faulty(kite(orders=1), kite(orders=2)),
    ),
    "record-of-change: a status": (
        lambda: changed(kite(), kite(), kite(lastScaled="yes")),
        lambda: changed(kite(url="a"), kite(), kite(url="a")),
        lambda: faulty(kite(), kite(error="injected fault")),
    ),
    "record-of-change: an annotation": (
        lambda: changed(annotated(), annotated(), annotated(restarted="yes")),
        lambda: changed(annotated(team="a"), annotated(), annotated(team="a")),
        lambda: changed(annotated(), annotated(team="edited-value"), annotated(team="wrong")),
        lambda: faulty(annotated(), annotated(restarted="yes")),
    ),
    "zero-value": (
        lambda: changed(with_spec(), with_spec(), with_spec(paused=False)),
        lambda: changed(*(make("Service", spec=spec) for spec in ({}, {}, {"paused": False}))),
    ),
    "record-of-work: revisions": (
        lambda: changed(*(make("ControllerRevision", name) for name in ("a-1", "b-1", "b-2"))),
        lambda: edited([make("ControllerRevision")], [make("ControllerRevision")], []),
    ),
    "kept-data": (
        lambda: edited([kite(), claim("1Gi")], [kite()], [kite(), claim("1Gi")]),
        lambda: edited([kite(), config("1")], [kite()], [kite(), config("1")]),
        lambda: (evaluator([kite()]), fault([kite(), secret()])),
    ),
    "record-of-work: a Job": (
        lambda: changed(*(job(image, is_complete=True) for image in "121")),
        lambda: changed(*(job(image, is_complete=False) for image in "121")),
    ),
    "running-job": (
        lambda: while_running([JOB, config("1")], [config("2")], [JOB, config("1")]),
        lambda: while_running([JOB], [job("2", is_complete=False)], [JOB]),
        lambda: while_running([JOB], [JOB], []),
        lambda: while_running([JOB], [JOB], [JOB], output=[Line(1, "panic: nil map")]),
        lambda: while_running([JOB], [JOB, secret()], [JOB], requests=[request("create", secret(), 422)]),
        lambda: while_running(*[[JOB, claim("1Gi")]] * 3, deleted=[claim("1Gi")]),
        lambda: while_running([JOB], [JOB], [JOB, make("Pod", metadata={"labels": {JOB_NAME_LABEL: "a"}})]),
        lambda: while_running([JOB, claim("1Gi")], [JOB, claim("1Gi")], [JOB]),
        lambda: while_running(
            [JOB, config("1")],
            [JOB, config("2")],
            [JOB, config("1")],
            deleted=[config("1")],
            requests=[request("patch", config("2"), 422)],
        ),
        lambda: edited([JOB, config("1")], [JOB, config("2")], [JOB, config("1")]),
    ),
    "replaced-object": (
        lambda: replaced(service(1)),
        lambda: replaced(claim("1Gi")),
        lambda: (evaluator([service(1)]), fault([service(1)], deleted=[service(1)])),
    ),
    "replaceable-secret: a certificate": (
        lambda: regenerated(CERTIFICATE),
        lambda: regenerated(""),
        lambda: regenerated("", ca=CERTIFICATE),
    ),
    "claim-size: a template": (
        lambda: edited(
            [database("1Gi"), claim("1Gi")], [database("2Gi"), claim("2Gi")], [database("1Gi"), claim("2Gi")]
        ),
        lambda: edited(
            [database("1Gi"), claim("1Gi")], [database("2Gi"), claim("2Gi")], [database("1Gi"), claim("1Gi")]
        ),
        lambda: changed(database("1Gi"), database("2Gi"), database("1Gi")),
    ),
    "claim-size: a claim": (
        lambda: edited([claim("1Gi")], [claim("2Gi")], [claim("2Gi")], [claim("2Gi")]),
        lambda: changed(claim("1Gi"), claim("2Gi"), claim("1Gi")),
        lambda: changed(claim("1Gi"), claim("2Gi"), claim("3Gi")),
        lambda: changed(*(make("PersistentVolumeClaim", metadata={"labels": {"storage": name}}) for name in "aba")),
    ),
    "replaceable-secret: deleted": (
        lambda: deleted(secret(), keeps_other=True),
        lambda: deleted(secret(), keeps_other=False),
    ),
    "skipped-work": (lambda: down({}), lambda: down({"ownerReferences": [{"name": "other"}]})),
    "skipped-work: a dependent": (
        lambda: down({"ownerReferences": [{"uid": "ConfigMap-a"}]}, config("1")),
        lambda: down({"ownerReferences": [{"uid": "Kite-b"}]}, make("Kite", "b")),
    ),
    "installed-manifest": (upgraded, lambda: upgraded(request("update", config("old")))),
    "needs-application": (lambda: unreachable("usual"), lambda: unreachable("dial tcp 10.0.0.2:5432")),
    "pending-retry": (
        lambda: retrying(1, "2027-01-15T08:01:00+00:00"),
        lambda: retrying(2, "2027-01-15T08:01:00+00:00"),
        lambda: retrying(1, "2027-01-15T08:00:10"),
        lambda: retrying(1, None),
        lambda: retrying(1, "2027-01-15T08:01:00+00:00", secret(), secret()),
    ),
    "rewritten-spec": (
        lambda: changed(with_spec(size=1), with_spec(size=2, limit=4), with_spec(size=2, limit=2)),
        lambda: changed(*(make("Kite", "child", spec={"size": size}) for size in (1, 2, 1))),
    ),
}


def evaluate(case: Case, disabled: str = "") -> tuple[set[str], bool]:
    """Return the exemptions that were used, and whether the history has failed."""
    source, evaluated = case
    source.policy = source.policy._replace(disabled=frozenset([disabled]))
    source.learn_from(evaluated)
    verdict = source.evaluate(evaluated)
    names = {name for own in verdict.steps for name, _ in own.exempted} | {
        own.inconclusive.partition(":")[0] for own in verdict.steps
    }
    assert bool(verdict.inconclusive_step) == any(exemption.name in names for exemption in STEP_EXEMPTIONS)
    return names, verdict.failure is not None


@pytest.mark.parametrize("case", CASES)
def test_applies(case: str) -> None:
    names, has_failed = evaluate(CASES[case][0]())
    assert case.partition(":")[0] in names
    assert not has_failed


@pytest.mark.parametrize("case", CASES)
def test_can_be_turned_off(case: str) -> None:
    name = case.partition(":")[0]
    names, _ = evaluate(CASES[case][0](), disabled=name)
    assert name not in names


@pytest.mark.parametrize(
    ("case", "number"), [(case, number) for case in CASES for number in range(1, len(CASES[case]))]
)
def test_does_not_apply(case: str, number: int) -> None:
    _, has_failed = evaluate(CASES[case][number]())
    assert has_failed


def test_each_exemption_has_a_trace_to_which_it_does_not_apply() -> None:
    assert {case.partition(":")[0] for case, traces in CASES.items() if len(traces) > 1} == set(NAMES)


@pytest.mark.parametrize("is_retrying", [True, False])
def test_one_failure_to_connect_is_evidence_only_while_a_kopf_handler_is_unfinished(is_retrying: bool) -> None:
    annotations = {"kopf/update": '{"success":false,"failure":false}'} if is_retrying else {}
    after = make("Kite", metadata={"annotations": annotations})
    case = ignored_edit(after, kite(), kite(), output=repeated("Cannot connect to host scheduler", 1))
    names, has_failed = evaluate(with_timeout_reference(case, [kite(), config("1")]))
    assert ("needs-application" in names, has_failed) == (is_retrying, not is_retrying)


@pytest.mark.parametrize(("code", "severity"), [(409, "warning"), (422, "error")])
def test_a_running_job_that_misses_an_edit_is_a_bug_only_if_a_write_is_rejected(code: int, severity: str) -> None:
    requests = [request("update", JOB, code)]
    source, evaluated = while_running([JOB], [job("2", is_complete=False)], [JOB], requests=requests)
    assert source.evaluate(evaluated).failure.severity == severity


def test_a_job_may_be_replaced_after_a_rejected_update() -> None:
    new = job("2", is_complete=False)
    requests = [request("patch", JOB, 422), request("delete", JOB), request("create", JOB, 201)]
    assert evaluate(while_running([JOB], [new], [new], requests=requests, deleted=[JOB])) == (
        {"replaced-object", ""},
        False,
    )


@pytest.mark.parametrize(("image", "has_failed"), [("2", False), ("3", True)])
def test_an_old_job_with_a_random_name_may_run_beside_the_right_one(image: str, has_failed: bool) -> None:
    def generated(suffix: str, image: str) -> JsonObject:
        return make("Job", f"a-{suffix * 5}", {"generateName": "a-"}, spec={"image": image})

    old = generated("b", "1")
    source, evaluated = while_running([old], [generated("c", "2")], [old, generated("d", image)])
    evaluated.history = replace(evaluated.history, running_jobs=frozenset([key_of(make("Job", "a-*"))]))
    assert evaluate((source, evaluated))[1] == has_failed


def test_a_right_job_does_not_cover_a_stale_one_with_the_same_generated_name() -> None:
    def shards(*images: str) -> Objects:
        return [
            make("Job", f"a-bbbb{number}", {"generateName": "a-"}, spec={"image": image})
            for number, image in enumerate(images)
        ]

    source, evaluated = while_running(shards("1", "1"), shards("2", "2"), shards("2", "1"))
    evaluated.history = replace(evaluated.history, running_jobs=frozenset([key_of(make("Job", "a-*"))]))
    assert source.evaluate(evaluated).failure.severity == "warning"


@pytest.mark.parametrize(("owner", "has_failed"), [("deleted-job", False), (JOB["metadata"]["uid"], True)])
def test_a_claim_may_be_replaced_only_with_the_job_that_owns_it(owner: str, has_failed: bool) -> None:
    scratch = make("PersistentVolumeClaim", metadata={"ownerReferences": [{"kind": "Job", "uid": owner}]})
    assert evaluate(while_running(*[[JOB, scratch]] * 3, deleted=[scratch]))[1] == has_failed


def test_a_claim_that_a_running_job_keeps_terminating_is_not_lost_by_the_undo() -> None:
    held = make("PersistentVolumeClaim", metadata={"deletionTimestamp": "2027-01-15T08:00:00Z"})
    case = while_running([JOB, make("PersistentVolumeClaim")], [JOB], [JOB, held], undone=[kite(), JOB, held])
    assert not evaluate(case)[1]


def test_a_further_claim_may_wait_for_a_running_job() -> None:
    first, second = (make("PersistentVolumeClaim", f"a-{letter * 5}", {"generateName": "a-"}) for letter in "bc")
    assert not evaluate(while_running([JOB, first], [JOB, first, second], [JOB, first]))[1]


def test_a_timestamp_in_a_replaced_object_does_not_revive_the_rejected_update() -> None:
    before, fresh, after = ([config(f"2027-01-15T08:00:0{second}Z")] for second in range(3))
    requests = [request("patch", after[0], 422), request("delete", after[0]), request("create", after[0], 201)]
    assert not evaluate(edited(before, fresh, after, requests=requests, deleted=before))[1]


def test_one_more_rejected_update_of_a_correctly_replaced_object_is_no_finding() -> None:
    new = config("2")
    requests = [request("delete", new), request("create", new, 201), request("patch", new, 422)]
    assert not evaluate(edited([config("1")], [new], [new], requests=requests, deleted=[new]))[1]


def test_an_edit_does_not_pass_if_the_job_that_should_be_running_is_gone() -> None:
    source, evaluated = while_running([], [], [])
    assert source.evaluate(evaluated).incomplete == "no Job could be kept running"


def test_the_reference_page_is_current() -> None:
    assert exemptions_page.PATH.read_text() == exemptions_page.render(), "run python -m scripts.exemptions_page"
