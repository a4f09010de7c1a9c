"""The rules that hold in the reference too."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.explore.report.report import ExplorationReport
from crdkit.explore.transcripts.histories import InjectedFault, NamespaceDeletion, ReferenceRun, TimeoutReference
from crdkit.explore.transcripts.requests import Target
from crdkit.explore.transcripts.transcript import Phase, StepTranscript
from crdkit.explore.verdicts import invariants
from crdkit.explore.verdicts.evaluator import Evaluator
from tests.support.explore.builders import (
    Objects,
    claim,
    config,
    edit,
    evaluator,
    evaluator_of,
    findings,
    kite,
    make,
    owned,
    remaining,
    request,
    secret,
    step,
    timeout_reference,
    transcript,
)


def deletion(made: Objects, left: Objects, **details: Any) -> list[StepTranscript]:
    """Return the steps in which the operator makes some objects for a Kite, and the Kite is deleted."""
    requests = [request("create", obj, 201) for obj in made]
    return [step([kite(), *made], requests=requests), step(left, index=2, requests=[], **details)]


def explored(made: Objects, left: Objects, in_the_end: Objects | None, *ignore: str) -> Evaluator:
    source = evaluator_of([transcript(ReferenceRun(number), *deletion(made, left)) for number in range(2)], ignore)
    if in_the_end is not None:
        source.add(transcript(TimeoutReference(2), *deletion(made, in_the_end, timed_out=True)))
    return source


@pytest.mark.parametrize(
    ("obj", "severity"),
    [
        (make("ConfigMap", "a-settings"), "error"),
        (make("ConfigMap", "settings", {"labels": {"kite": "a"}}), "error"),
        (make("ConfigMap", "shared", {"uid": "1"}), "warning"),
        (secret(), "error"),
        (claim("1Gi"), "warning"),
    ],
)
def test_a_leftover_is_an_error_if_it_was_clearly_made_for_the_custom_resource(obj: JsonObject, severity: str) -> None:
    subject = f"{obj['kind']} default/{obj['metadata']['name']}"
    assert findings(explored([obj], [obj], [obj])) == [
        f"{severity}: In a fresh install, the deletion of the custom resource leaves {subject}"
    ]


def test_the_name_of_the_application_does_not_show_whom_an_object_was_made_for() -> None:
    shared = make("ConfigMap", "shared", {"uid": "1", "labels": {"managed-by": "kite-operator"}})
    assert invariants.is_named_after(shared, make("Kite", "kite"))
    assert not invariants.is_clearly_for(shared, make("Kite", "kite"))


def test_a_common_word_does_not_show_whom_an_object_was_made_for() -> None:
    assert not invariants.is_clearly_for(make("ConfigMap", "cluster-reader", {"uid": "1"}), make("Kite", "cluster"))


def test_a_shared_leftover_of_the_references_hides_no_other_of_its_kind() -> None:
    shared = make("ConfigMap", "shared", {"uid": "1"})
    steps = deletion([shared, config("1")], [shared, config("1")])
    steps[1].phase = Phase.EXTERNAL_CHANGE
    verdict = explored([shared], [shared], [shared]).evaluate(transcript(NamespaceDeletion(1, "default", []), *steps))
    assert [own.difference.subject for own in verdict.observations if own.difference.error] == ["ConfigMap default/a"]


@pytest.mark.parametrize(("ignore", "expected"), [([], ["leftover"]), (["PersistentVolumeClaim: leftover"], [])])
def test_a_leftover_after_a_fault_is_one_difference(ignore: list[str], expected: list[str]) -> None:
    steps = deletion([claim("1Gi")], [claim("1Gi")])
    steps[1].phase = Phase.FAULT
    history = InjectedFault("error", 2, Target("delete", "", "persistentvolumeclaims", "", "default", "a"))
    references = [transcript(ReferenceRun(number), *deletion([claim("1Gi")], [])) for number in range(2)]
    verdict = evaluator_of(references, ignore).evaluate(transcript(history, *steps, has_fired=True))
    assert [own.difference.rule.value for own in verdict.observations] == expected


def test_data_and_its_password_are_a_warning_and_hide_no_other_leftover() -> None:
    objects = [claim("1Gi"), secret(), config("1")]
    error, warning = ExplorationReport(explored(objects, objects, objects)).findings
    assert error.accepting_entries == ["ConfigMap default/a: leftover"]
    assert warning.accepting_entries == ["Secret default/a: leftover", "PersistentVolumeClaim default/a: leftover"]
    assert findings(explored(objects, objects, objects, *error.accepting_entries, *warning.accepting_entries)) == []


@pytest.mark.parametrize("data", [[], [claim("1Gi"), secret()]])
def test_a_namespace_that_is_left_is_one_finding_with_the_leftovers_in_it(data: list[dict]) -> None:
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "default", "uid": "1"}}
    objects = [namespace, config("1"), *data]
    (finding,) = ExplorationReport(explored(objects, objects, objects)).findings
    assert finding.accepting_entries[0] == "ConfigMap default/a: leftover"
    assert len(finding.accepting_entries) == len(objects)


def test_objects_that_only_a_timeout_reference_has_are_named_as_not_checked() -> None:
    source = evaluator([kite()])
    source.add(timeout_reference([kite(), config("1")], requests=[request("create", config("1"), 201)]))
    assert ExplorationReport(source).omissions == [
        "ConfigMap default/a, which the operator creates only some time after step 1. Add a wait to a scenario"
    ]


def test_a_leftover_must_last() -> None:
    objects = [config("1")]
    assert explored(objects, objects, []).results() == []
    assert [result.status for result in explored(objects, objects, None).results()] == ["not confirmed"]


def test_the_objects_of_a_remaining_custom_resource_are_no_leftovers() -> None:
    other = make("Kite", "a2")
    made = [make("ConfigMap", name, {"uid": name}) for name in ("a-own", "a2-own", "shared")]
    steps = deletion(made, [other, *made], timed_out=True)
    steps[0] = step([kite(), other, *made], requests=steps[0].requests)
    source = evaluator_of([transcript(ReferenceRun(number), *steps) for number in range(2)])
    assert findings(source) == [
        "error: In a fresh install, the deletion of the custom resource leaves ConfigMap default/a-own"
    ]


def running(container: JsonObject, *volumes: JsonObject, uid: str = "old", version: str = "1") -> Objects:
    workload = make("StatefulSet", spec={"template": {"version": version}})
    spec = {"containers": [container], "volumes": list(volumes)}
    return [workload, owned(make("Pod", "a-0", {"uid": uid}, spec=spec, status={"phase": "Running"}), workload)]


def after_edit(before: Objects, after: Objects) -> list[str]:
    """Return the differences after the operator has changed the key ``value`` of a ConfigMap."""
    first = [kite(), config("1"), *before]
    second = [kite(), config("2"), *after]
    return remaining(evaluator(first).evaluate(edit(first, second, second, requests=[request("update", config("2"))])))


WRITE = [request("update", kite())]
VOLUME = {"name": "files", "configMap": {"name": "a"}}
FROM_ALL = {"envFrom": [{"configMapRef": {"name": "a"}}]}


@pytest.mark.parametrize(
    ("container", "volume", "is_stale"),
    [
        (FROM_ALL, VOLUME, True),
        ({"envFrom": [{"secretRef": {"name": "a"}}]}, VOLUME, False),
        ({"env": [{"valueFrom": {"configMapKeyRef": {"name": "a", "key": "value"}}}]}, VOLUME, True),
        ({"env": [{"valueFrom": {"configMapKeyRef": {"name": "a", "key": "other"}}}]}, VOLUME, False),
        ({"volumeMounts": [{"name": "files"}]}, VOLUME, False),
        ({"volumeMounts": [{"name": "files", "subPath": "value"}]}, VOLUME, True),
        ({"volumeMounts": [{"name": "files", "subPath": "other"}]}, VOLUME, False),
        (
            {"volumeMounts": [{"name": "files", "subPath": "etc"}]},
            {
                "name": "files",
                "projected": {"sources": [{"configMap": {"name": "a", "items": [{"key": "value", "path": "etc/x"}]}}]},
            },
            True,
        ),
    ],
)
def test_pods_are_stale_if_they_read_a_changed_value_once(container: dict, volume: dict, is_stale: bool) -> None:
    objects = running(container, volume)
    message = "StatefulSet default/a: its pods read ConfigMap default/a only at their start, and have not been replaced"
    assert after_edit(objects, objects) == ([message] if is_stale else [])


SCRATCH = {"name": "scratch", "emptyDir": {}}


@pytest.mark.parametrize(
    ("reads", "init_mounts", "mounts", "is_stale"),
    [
        (FROM_ALL, ["scratch"], ["scratch"], True),
        (FROM_ALL, [], ["scratch"], False),
        ({}, ["files", "scratch"], ["scratch"], True),
        ({}, ["files", "scratch"], ["files", "scratch"], False),
    ],
)
def test_pods_are_stale_if_an_init_container_passes_a_changed_value_on(
    reads: dict, init_mounts: list[str], mounts: list[str], is_stale: bool
) -> None:
    objects = running({"volumeMounts": [{"name": name} for name in mounts]}, VOLUME, SCRATCH)
    objects[-1]["spec"]["initContainers"] = [reads | {"volumeMounts": [{"name": name} for name in init_mounts]}]
    assert bool(after_edit(objects, objects)) == is_stale


@pytest.mark.parametrize("change", [{"uid": "new"}, {"version": "2"}])
def test_pods_are_not_stale_if_they_are_being_replaced(change: dict) -> None:
    assert after_edit(running(FROM_ALL), running(FROM_ALL, **change)) == []


@pytest.mark.parametrize(
    ("selector", "chosen", "count"),
    [({"app": "kite"}, {}, 1), ({"app": "kite", "kite": "a"}, {}, 0), ({"app": "kite"}, {"app": "kite"}, 0)],
)
def test_a_selector_must_not_match_the_pods_of_another_custom_resource(
    selector: dict, chosen: dict, count: int
) -> None:
    first = make("Kite", spec={"labels": chosen})
    second = make("Kite", "b")
    other_pod = make("Pod", "b-0", {"labels": {"app": "kite", "kite": "b"}})
    objects = [first, second, owned(make("Service", spec={"selector": selector}), first), owned(other_pod, second)]
    source = evaluator_of(
        [transcript(ReferenceRun(number), step(objects, requests=WRITE, timed_out=True)) for number in range(2)]
    )
    assert (
        findings(source)
        == ["error: In a fresh install, the pods of another custom resource are selected by Service default/a"] * count
    )


@pytest.mark.parametrize("other", ["b", "a2"])
def test_without_owners_the_names_show_whose_selector_overlaps(other: str) -> None:
    service = make("Service", "a-web", {"uid": "1"}, spec={"selector": {"app": "kite"}})
    labels = {"app": "kite", "product": other[0]}
    objects = [kite(), make("Kite", other), service, make("Pod", f"{other}-0", {"uid": "2", "labels": labels})]
    source = evaluator_of(
        [transcript(ReferenceRun(number), step(objects, requests=WRITE, timed_out=True)) for number in range(2)]
    )
    assert findings(source) == [
        "error: In a fresh install, the pods of another custom resource are selected by Service default/a-web"
    ]


def test_an_orphaned_pod_is_a_leftover() -> None:
    job = make("Job")
    orphan = make("Pod", "a-1")
    steps = deletion([job], [orphan], timed_out=True)
    steps[0].snapshot.objects.append(owned(orphan, job))
    source = evaluator_of([transcript(ReferenceRun(number), *steps) for number in range(2)])
    assert findings(source) == ["error: In a fresh install, the deletion of the custom resource leaves Pod default/a-1"]
