"""Each exemption applies to one transcript, does not apply to a similar one, and can be turned off."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.explore.transcripts.histories import InjectedFault, ReferenceRun, Upgrade
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.requests import Target
from crdkit.explore.transcripts.transcript import Failure, Line, Phase, Transcript
from crdkit.explore.verdicts.evaluator import Evaluator
from crdkit.explore.verdicts.exemptions import NAMES
from scripts import exemptions_page
from tests.support.explore.builders import (
    LIVE_UID,
    OLD_UID,
    claim,
    conditions,
    config,
    edit,
    evaluator,
    evaluator_of,
    fault,
    kite,
    make,
    request,
    secret,
    step,
    timeout_reference,
    transcript,
)

Case = tuple[Evaluator, Transcript]
PANIC = 'admission webhook "a" denied the request: panic: runtime error'


RESTARTED_AT = "kubectl.kubernetes.io/restartedAt"


def annotated(value: str) -> JsonObject:
    return make("ConfigMap", metadata={"annotations": {"id": value}})


def template(**annotations: str) -> JsonObject:
    return make("StatefulSet", spec={"template": {"metadata": {"annotations": annotations}}})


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


def rules(field: str, *keys: str) -> JsonObject:
    return make("Service", spec={field: [{"key": key} for key in keys]})


def panicking(line: Line) -> Case:
    reference = transcript(ReferenceRun(0), step([kite()], output=[Line(1, "12:00 panic: nil map", "main.count")]))
    return evaluator_of([reference]), fault([kite()], output=[line])


def down(*remaining_samples: JsonObject) -> Case:
    """Return a history in which the operator is down while a Kite is deleted, and never creates a Secret for it."""
    last = step([secret(), *remaining_samples], index=2, requests=[])
    first = step([kite(), secret(), *remaining_samples], requests=[request("create", secret(), 201)])
    steps = step([kite()], Phase.DOWN), step(remaining_samples, Phase.FAULT, 2)
    history = InjectedFault("down", 1, Target("create"))
    return evaluator_of([transcript(ReferenceRun(0), first, last)]), transcript(history, *steps, has_fired=True)


def with_default(value: str) -> Case:
    """Return an edit after which the stored Kite lacks a field that has the default ``plain``."""
    source, evaluated = changed(with_spec(), with_spec(mode=value), with_spec())
    schema = {"properties": {"spec": {"properties": {"mode": {"default": "plain"}}}}}
    versions = [{"storage": False}, {"storage": True, "schema": {"openAPIV3Schema": schema}}]
    spec = {"group": "example.com", "names": {"kind": "Kite"}, "versions": versions}
    source.exploration.transcripts[0].crds = [{"spec": spec}]
    return source, evaluated


def made_by(creator: str) -> Case:
    """Return an edit after which a claim is left, which the operator or a StatefulSet has created."""
    source, evaluated = edited([kite(), claim("1Gi")], [kite()], [kite(), claim("1Gi")])
    if creator == "operator":
        evaluated.steps[1].requests = [request("create", claim("1Gi"), 201)]
    return source, evaluated


def upgraded(*requests: Any) -> Case:
    result = evaluator([config("new")])
    result.policy = result.policy._replace(installed=frozenset([key_of(config(""))._replace(namespace="")]))
    steps = step([config("old")], Phase.PREVIOUS_RELEASE), step([config("old")], Phase.UPGRADE, requests=list(requests))
    return result, transcript(Upgrade(1), *steps)


def with_spec(**spec: Any) -> JsonObject:
    return make("Kite", spec=spec)


LOG = ("Starting True", "Error True", "Starting True")
CASES: dict[str, tuple[Callable[[], Case], ...]] = {
    # Each key begins with the name of an exemption. Its first transcript is exempted, and the others differ.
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
        lambda: with_timeout_reference(faulty(config("x"), make("ConfigMap"), config("y")), [config("z")]),
        lambda: faulty(annotated("x"), make("ConfigMap"), annotated("y")),
        lambda: faulty(config("key=x\nsize=1"), config("key=z\nsize=2"), config("key=y\nsize=1")),
        lambda: faulty(config("key=x\n"), config("key=z\nextra=1\n"), config("key=y\n")),
        lambda: faulty(config(f"x {LIVE_UID}"), config(f"z {OLD_UID}"), config(f"y {LIVE_UID}")),
        lambda: (
            evaluator([secret(key="x")], [secret(key="y")]),
            edit([secret(key="y")], [secret(key="edited-value")], [secret(key="y")]),
        ),
    ),
    "random-value: keys": (
        lambda: faulty(kite(pods={"x": 1}), kite(pods={"z": 1}), kite(pods={"y": 1})),
        lambda: faulty(kite(pods={"x": 1}), kite(), kite(pods={"y": 1})),
    ),
    "restart-time": (
        lambda: edited([template()], [template()], [template(**{RESTARTED_AT: "now"})]),
        lambda: edited([template()], [template(**{RESTARTED_AT: "now"})], [template()]),
        lambda: edited([template()], [template()], [template(other="now")]),
        lambda: faulty(template(), template(**{RESTARTED_AT: "now"})),
    ),
    "list-order": (
        lambda: faulty(rules("tolerations", "a", "b"), rules("tolerations", "b", "a")),
        lambda: faulty(rules("tolerations", "a", "b"), rules("tolerations", "b", "b")),
        lambda: faulty(rules("initContainers", "a", "b"), rules("initContainers", "b", "a")),
    ),
    "also-in-reference: a panic": (
        lambda: panicking(Line(2, "13:30 panic: nil map", "main.count")),
        lambda: panicking(Line(2, "13:30 panic: nil map", "main.scale")),
    ),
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
    "rejected-change": (
        lambda: edited([kite()], [kite()], [kite()], failure=Failure('admission webhook "a" denied the request', 500)),
        lambda: edited([kite()], [kite()], [kite()], failure=Failure(PANIC, 500)),
        lambda: edited([kite()], [kite()], [kite()], failure=Failure('failed calling webhook "a": EOF', 500)),
        lambda: (evaluator([kite()]), fault([kite()], failure=Failure("denied", 403))),
    ),
    "condition-log": (
        lambda: faulty(conditions("Starting True"), conditions(*LOG)),
        lambda: faulty(conditions("Ready True Created"), conditions("Ready True Updated")),
        lambda: faulty(conditions("Ready True"), conditions("Degraded True", "Ready True")),
    ),
    "default-value": (
        lambda: changed(with_spec(), with_spec(), with_spec(paused=False)),
        lambda: changed(*(make("Service", spec=spec) for spec in ({}, {}, {"paused": False}))),
    ),
    "revision-history": (
        lambda: changed(*(make("ControllerRevision", name) for name in ("a-1", "b-1", "b-2"))),
        lambda: edited([make("ControllerRevision")], [make("ControllerRevision")], []),
    ),
    "kept-claim": (
        lambda: made_by("StatefulSet"),
        lambda: made_by("operator"),
        lambda: edited([kite(), secret()], [kite()], [kite(), secret()]),
    ),
    "default-value: of the CRD": (lambda: with_default("plain"), lambda: with_default("fancy")),
    "also-in-reference: a timer during an edit": (
        lambda: with_timeout_reference(edited([config("1")], *[[config("3")]] * 3), [config("3")]),
        lambda: with_timeout_reference(edited([config("1")], *[[config("2")]] * 3), [config("3")]),
    ),
    "skipped-work": (down, lambda: down(make("Kite", "b"))),
    "also-in-reference: an object that only some have": (
        lambda: (evaluator([kite(), config("1")], [kite()]), fault([kite()])),
        lambda: (evaluator([kite(), config("1")], [kite(), config("1")]), fault([kite()])),
    ),
    "kept-claim: its size": (
        lambda: edited([claim("1Gi")], [claim("2Gi")], [claim("2Gi")], [claim("2Gi")]),
        lambda: changed(claim("1Gi"), claim("2Gi"), claim("1Gi")),
        lambda: changed(claim("1Gi"), claim("2Gi"), claim("3Gi")),
        lambda: changed(*(make("PersistentVolumeClaim", metadata={"labels": {"storage": name}}) for name in "aba")),
    ),
    "installed-manifest": (upgraded, lambda: upgraded(request("update", config("old")))),
}


def evaluate(case: Case, disabled: str = "") -> tuple[set[str], bool]:
    """Return the exemptions that were used, and whether a difference remains."""
    source, evaluated = case
    source.policy = source.policy._replace(disabled=frozenset([disabled]))
    verdict = source.evaluate(evaluated)
    assert source.internal_errors == []
    return {name for name, _ in verdict.exempted}, bool(verdict.observations)


@pytest.mark.parametrize("case", CASES)
def test_applies(case: str) -> None:
    names, differs = evaluate(CASES[case][0]())
    assert case.partition(":")[0] in names
    assert not differs


@pytest.mark.parametrize("case", CASES)
def test_can_be_turned_off(case: str) -> None:
    name = case.partition(":")[0]
    names, _ = evaluate(CASES[case][0](), disabled=name)
    assert name not in names


@pytest.mark.parametrize(
    ("case", "number"), [(case, number) for case in CASES for number in range(1, len(CASES[case]))]
)
def test_does_not_apply(case: str, number: int) -> None:
    _, differs = evaluate(CASES[case][number]())
    assert differs


def test_each_exemption_has_a_transcript_to_which_it_does_not_apply() -> None:
    assert {case.partition(":")[0] for case, transcripts in CASES.items() if len(transcripts) > 1} == set(NAMES)


def test_an_edit_does_not_pass_if_the_job_that_should_be_running_is_gone() -> None:
    source, evaluated = edited([kite()], [kite()], [kite()])
    evaluated.history = replace(evaluated.history, running_jobs=frozenset([key_of(make("Job"))]))
    assert source.evaluate(evaluated).incomplete == "no Job could be kept running"


def test_the_reference_page_is_current() -> None:
    assert exemptions_page.PATH.read_text() == exemptions_page.render(), "run python -m scripts.exemptions_page"
