"""The comparison of the objects of two runs."""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import Any

import pytest

from crdkit.explore.comparison import complaint, differences, differences_after_change, inconsistencies
from crdkit.explore.state import Masks, Snapshot, State, label

UID = "00000000-0000-0000-0000-00000000000{}".format


def kite(name: str = "a", metadata: dict | None = None, **status: Any) -> dict:
    metadata = {"name": name, "namespace": "default", "uid": UID(1), **(metadata or {})}
    return {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": metadata, "status": status}


def state_of(objects: Sequence[dict], masks: Masks, deleted: Sequence[dict] = ()) -> State:
    identifiers = {UID(1): "<UID of a Kite>", UID(2): "<old UID of a Kite>"}
    return State(Snapshot(objects, set(map(label, objects)), deleted, identifiers), masks)


def compare(references: list[list[dict]], actual: list[dict], deleted: Sequence[dict] = (), ignore: str = "") -> list:
    masks = Masks([ignore] if ignore else [])
    masks.learn_names([{obj["metadata"]["name"] for obj in run} for run in references])
    states = [state_of(run, masks) for run in references]
    masks.learn_fields(states)
    return list(map(str, differences(states[0], state_of(actual, masks, deleted))))


def test_reports_each_kind_of_difference() -> None:
    stuck = kite("d", {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["x"]})
    assert compare([[kite(phase="Up"), kite("b")]], [kite(), kite("c"), stuck], [kite()]) == [
        'Kite default/a: status.phase: unset, expected "Up"',
        "Kite default/a: was deleted and created again",
        "Kite default/b: is missing",
        "Kite default/c: should not exist",
        'Kite default/d: is stuck on the finalizers ["x"]',
    ]


def test_disregards_times_versions_and_order() -> None:
    conditions = [{"type": "A", "status": "True"}, {"type": "B", "status": "False"}]
    expected = kite(at="2098-01-01T00:00:00Z", tags=["x", "y"], conditions=conditions)
    actual = kite(
        "a", {"resourceVersion": "9"}, at="2099-02-02T01:01:01Z", tags=["y", "x"], conditions=conditions[::-1]
    )
    assert compare([[expected]], [actual]) == []


def test_a_reference_to_a_deleted_object_differs() -> None:
    assert compare([[kite(child=UID(1))]], [kite(child=UID(2))]) == [
        'Kite default/a: status.child: "<old UID of a Kite>", expected "<UID of a Kite>"'
    ]


def test_a_varying_field_must_still_exist() -> None:
    references = [[kite(password=each, tokens={each: 1})] for each in "xyz"]
    assert compare(references, [kite(password="w", tokens={"w": 1})]) == []
    assert compare(references, [kite()]) == ['Kite default/a: status.password: unset, expected "x"']


def test_a_varying_label_that_is_absent_is_minor() -> None:
    masks = Masks()
    masks.learn_fields(states := [state_of([kite("a", {"labels": {"owner-version": each}})], masks) for each in "12"])
    assert [each.is_minor for each in differences(states[0], state_of([kite()], masks))] == [True]


def test_copies_of_a_random_value_must_agree() -> None:
    def state(first: str, second: str) -> State:
        return state_of([kite("a", key=first * 8) | {"kind": "Secret"}, kite("b", key=second * 8)], masks)

    masks = Masks()
    masks.learn_fields([expected := state("x", "x"), state("y", "y")])
    assert inconsistencies([(expected, state("z", "z"))] * 2) == []
    assert list(map(str, inconsistencies([(expected, state("z", "w"))]))) == [
        "Secret default/a: status.key: differs from Kite default/b: status.key"
    ]
    assert len(inconsistencies([(expected, state("z", "z")), (expected, state("w", "w"))])) == 2


def test_a_random_name_that_is_part_of_a_uid_leaves_the_uid_alone() -> None:
    def child(name: str) -> dict:
        return kite(name, {"uid": UID(3), "ownerReferences": [{"apiVersion": "v1", "name": "a", "uid": UID(1)}]})

    masks = Masks(prefixes={"0-"})
    expected = state_of([child("0-x")], masks)
    actual = state_of([child("0-0")], masks)
    assert actual.get("Kite default/0-*") == expected.get("Kite default/0-*") != {}


def test_random_names_are_counted() -> None:
    references = [[kite(worker=f"a-{each}"), kite(f"a-{each}"), kite("a-db")] for each in ("x1", "y2", "z3")]
    assert compare(references, [kite(worker="a-w4"), kite("a-w4"), kite("a-db")]) == []
    assert compare(references, [kite(worker="a-w4"), kite("a-w4"), kite("a-v5")]) == [
        "Kite default/a-* (2): should not exist",
        "Kite default/a-db: is missing",
    ]


@pytest.mark.parametrize(
    ("pattern", "is_ignored"),
    [
        ("Kite", True),
        ("Kite */a: status", True),
        ("*: status.conditions[A].s*", True),
        ("Kite: spec", False),
        ("Pod", False),
    ],
)
def test_ignore(pattern: str, is_ignored: bool) -> None:
    found = compare([[kite(conditions=[{"type": "A", "s": 1}])]], [kite(conditions=[{"type": "A"}])], ignore=pattern)
    assert len(found) == (not is_ignored)


@pytest.mark.parametrize("scale", [1, 1000, 10**9])
def test_a_unix_time_may_differ_although_the_references_agree(scale: int) -> None:
    now = int(time.time())
    assert compare([[kite(at=now * scale)]] * 3, [kite(at=(now + 5) * scale)]) == []


@pytest.mark.parametrize(
    ("expected", "actual"),
    [
        ({"args": ["-a", "-b"]}, {"args": ["-b", "-a"]}),
        ({"initContainers": [{"name": "a"}, {"name": "b"}]}, {"initContainers": [{"name": "b"}, {"name": "a"}]}),
        ({"ingress": [{}]}, {}),
        ({"podSelector": {}}, {}),
        ({"generation": 2}, {"generation": 1}),
        ({"observedGeneration": 2}, {"observedGeneration": 1}),
        ({"since": "2020-01-01T00:00:00Z"}, {"since": "2021-01-01T00:00:00Z"}),
        ({"bytes": 1073741824}, {"bytes": 2147483648}),
    ],
)
def test_masks_hide_no_meaning(expected: dict, actual: dict) -> None:
    assert compare([[kite("a", {"generation": 2}, **expected)]], [kite("a", {"generation": 2}, **actual)])


@pytest.mark.parametrize(
    ("before", "expected", "actual", "is_minor"),
    [
        (kite(size=1), kite(size=2), kite(size=1), False),
        (kite(reason="Created"), kite(reason="Created"), kite(reason="Updated"), True),
        (kite(), kite(), kite("a", {"annotations": {"restarted": "yes"}}), True),
        (kite("a", {"labels": {"x": "y"}}), kite(), kite("a", {"labels": {"x": "y"}}), False),
        (kite("a", {"labels": {"x": "y"}}), kite("a", {"labels": {"x": "y"}}), kite(), False),
        (kite(), kite() | {"spec": {"size": 2}}, kite() | {"spec": {"size": 3}}, False),
        (kite(child=UID(1)), kite(child=UID(1)), kite(child=UID(2)), False),
        (kite(phase="Running"), kite(phase="Running"), kite(phase="Updating"), False),
        (kite(phase="Deployed"), kite(phase="Deployed"), kite(phase="Failed"), False),
        (kite(ready=True), kite(ready=True), kite(ready=False), False),
        (kite(error="no"), kite(), kite(error="no"), False),
        (kite(lastError="no"), kite(), kite(lastError="no"), True),
        (*[kite(conditions=[{"type": "Ready", "reason": it}]) for it in ("Available", "Available", "Updated")], True),
        (kite(create_fn="1"), kite(create_fn="2"), kite(create_fn="1"), True),
        (kite(conditions=[]), kite(conditions=[{"type": "Created"}]), kite(conditions=[]), True),
        (*[kite() | {"kind": "Job", "spec": {"args": [each]}} for each in "aba"], True),
    ],
)
def test_a_change_may_leave_traces(before: dict, expected: dict, actual: dict, is_minor: bool) -> None:
    (found,) = differences_after_change(*(state_of([each], Masks()) for each in (expected, actual, before, before)))
    assert found.is_minor == is_minor


@pytest.mark.parametrize(("kind", "is_minor"), [("Secret", True), ("ConfigMap", False), ("Service", False)])
def test_a_leftover_with_data_is_minor(kind: str, is_minor: bool) -> None:
    leftover = state_of([kite() | {"kind": kind}], Masks())
    (found,) = differences_after_change(state_of([], Masks()), leftover, leftover, leftover)
    assert (found.rule, found.is_minor) == ("extra", is_minor)


@pytest.mark.parametrize(("kind", "is_minor"), [("PersistentVolumeClaim", False), ("Service", True)])
def test_only_data_must_survive_a_change(kind: str, is_minor: bool) -> None:
    objects, masks = [kite() | {"kind": kind}], Masks()
    before = state_of(objects, masks)
    (found,) = differences_after_change(before, state_of(objects, masks, objects), before, before)
    assert (found.detail, found.is_minor) == ("was deleted and created again", is_minor)


@pytest.mark.parametrize(("key", "is_minor"), [("password", False), ("tls.crt", True)])
def test_a_password_must_survive_a_change(key: str, is_minor: bool) -> None:
    masks = Masks()
    fresh, before, after = (state_of([kite() | {"kind": "Secret", "data": {key: each}}], masks) for each in "xyz")
    masks.learn_fields([fresh, before])
    (found,) = differences_after_change(fresh, after, before, before)
    assert (found.detail, found.is_minor) == ("was generated again", is_minor)


def test_ignore_applies_to_a_copy_of_the_namespace() -> None:
    assert Masks(["Kite default/a"], copies={"edit-1": "default"}).is_ignored("Kite edit-1/a")


@pytest.mark.parametrize(
    ("status", "is_complaint"),
    [
        ({"message": "scaling down is not supported"}, True),
        ({"lastError": "no"}, True),
        ({"conditions": [{"type": "Failed", "status": "True"}]}, True),
        ({"conditions": [{"type": "Failed", "status": "False"}]}, False),
        ({"failoverReplicas": 1, "message": "reconciled without errors"}, False),
        ({"failures": 0, "phase": "Updating"}, False),
    ],
)
def test_complaints_in_a_status(status: dict, is_complaint: bool) -> None:
    fields = state_of([kite(**status)], Masks()).get("Kite default/a")
    assert bool(complaint({}, fields, any_condition=False)) == is_complaint
    assert not complaint(fields, fields, any_condition=True)
