"""The comparison of the objects of two runs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pytest

from crdkit.explore.state import Masks, Snapshot, State

UID = "00000000-0000-0000-0000-00000000000{}".format


def kite(name: str = "a", metadata: dict | None = None, **status: Any) -> dict:
    metadata = {"name": name, "namespace": "default", "uid": UID(1), **(metadata or {})}
    return {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": metadata, "status": status}


def compare(references: list[list[dict]], actual: list[dict], deleted: Sequence[str] = (), ignore: str = "") -> list:
    masks = Masks([ignore] if ignore else [])
    masks.learn_names([{obj["metadata"]["name"] for obj in run} for run in references])
    states = [masks.state(Snapshot(run, {}, ())) for run in references]
    masks.learn_fields(states)
    return list(map(str, masks.differences(states[0], masks.state(Snapshot(actual, {}, deleted)))))


def test_reports_each_kind_of_difference() -> None:
    stuck = kite("d", {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["x"]})
    assert compare([[kite(phase="Up"), kite("b")]], [kite(), kite("c"), stuck], ["Kite default/a"]) == [
        'Kite default/a: status.phase: unset, expected "Up"',
        "Kite default/a: was deleted and created again",
        "Kite default/b: is missing",
        "Kite default/c: should not exist",
        'Kite default/d: is stuck on the finalizers ["x"]',
    ]


def test_disregards_times_versions_and_order() -> None:
    conditions = [{"type": "A", "status": "True"}, {"type": "B", "status": "False"}]
    expected = kite(at="2026-01-01T00:00:00Z", tags=["x", "y"], conditions=conditions)
    actual = kite(
        "a", {"resourceVersion": "9"}, at="2027-02-02T01:01:01Z", tags=["y", "x"], conditions=conditions[::-1]
    )
    assert compare([[expected]], [actual]) == []


def test_a_reference_to_a_deleted_object_differs() -> None:
    assert compare([[kite(child=UID(1))]], [kite(child=UID(2))]) == [
        'Kite default/a: status.child: "<unknown uid>", expected "<uid>"'
    ]


def test_a_varying_field_must_still_exist() -> None:
    references = [[kite(password=each, tokens={each: 1})] for each in "xyz"]
    assert compare(references, [kite(password="w", tokens={"w": 1})]) == []
    assert compare(references, [kite()]) == ['Kite default/a: status.password: unset, expected "x"']


def test_copies_of_a_random_value_must_agree() -> None:
    def state(first: str, second: str) -> State:
        return masks.state(Snapshot([kite("a", key=first * 8) | {"kind": "Secret"}, kite("b", key=second * 8)], {}, ()))

    masks = Masks()
    masks.learn_fields([expected := state("x", "x"), state("y", "y")])
    assert masks.inconsistencies([(expected, state("z", "z"))] * 2) == []
    assert list(map(str, masks.inconsistencies([(expected, state("z", "w"))]))) == [
        "Secret default/a: status.key: differs from Kite default/b: status.key"
    ]
    assert len(masks.inconsistencies([(expected, state("z", "z")), (expected, state("w", "w"))])) == 2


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
