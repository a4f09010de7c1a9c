"""Dividing clusters into batches."""

from collections import Counter
from typing import Any

import pytest

from crdkit.checkers.validate import batches, overlays
from crdkit.checkers.validate.plan import Role, Step
from tests.support.checkers.crontabs import crontab, make_crd, version
from tests.support.checkers.manifests import policy, steps
from tests.support.checkers.repository import config_map, namespace, obj

CRD = make_crd()
SIBLING = make_crd(names={"kind": "Other", "plural": "others"}) | {"metadata": {"name": "others.example.com"}}


def divide(new: dict[str, list[Any]], old: dict[str, list[Any]] | None = None, jobs: int = 1) -> list[list[Step]]:
    return batches.divide(list(overlays.clusters(overlays.assign(steps(new, old)))), jobs)


def others(batch: list[Step]) -> list[str]:
    return [f"{step.role.name} {step.key.name} {step.document.file}" for step in batch if step.role is not Role.CHECKED]


@pytest.mark.slow
@pytest.mark.parametrize(("jobs", "count"), [(1, 1), (2, 4), (50, 4)])
def test_every_object_is_in_one_batch_with_what_it_needs(
    jobs: int, count: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(batches, "_MIN_BATCH", 200)
    ordinary = [make(f"a{number}") for number in range(301) for make in (config_map, crontab)]
    values = [*ordinary, obj("Job", "a", "batch/v1"), namespace("baseline"), CRD, obj("A", "a", "z.example/v1")]
    values += [obj("Secret", f"a{number}") for number in range(100)]
    found = divide({"a.yaml": values}, {"old.yaml": [config_map("a300"), config_map("unused")]}, jobs)
    checked = Counter(step.subject.number for batch in found for step in batch if step.role is Role.CHECKED)
    assert (len(found), checked) == (count, Counter(range(len(values))))
    for batch in found:
        kinds = Counter(step.key.group_kind.kind for step in batch)
        assert (kinds["Namespace"], kinds["CustomResourceDefinition"]) == (1, int("CronTab" in kinds))
        assert [step.stage for step in batch] == sorted(step.stage for step in batch)
        updates = [step.key.name for step in batch if step.previous]
        assert updates == ["a300"] * any(step.document.value == config_map("a300") for step in batch)


@pytest.mark.parametrize(
    ("own", "is_needed"),
    [(config_map("a"), False), (crontab(), True), (SIBLING, True), (policy()[0], True), (policy()[1], False)],
)
def test_existing_crd_is_created_only_if_it_is_needed(own: dict[str, Any], *, is_needed: bool) -> None:
    (batch,) = divide({"a.yaml": [own]}, {"old.yaml": [CRD]})
    assert others(batch) == (["EXISTING crontabs.example.com old.yaml"] if is_needed else [])


def test_own_context_comes_before_borrowed_context() -> None:
    found = divide({"x": [crontab(), CRD], "y": [crontab()], "z": [make_crd(version("v2"))]})
    assert {batch[-1].document.file: others(batch) for batch in found} == {
        "x": [],
        "y": ["CONTEXT crontabs.example.com z"],
        "z": [],
    }


def test_borrowed_context_replaces_the_existing_object() -> None:
    found = divide({"x": [crontab()], "y": [CRD]}, {"old.yaml": [CRD]})
    assert {batch[-1].document.file: others(batch) for batch in found} == {
        "x": ["CONTEXT crontabs.example.com y"],
        "y": ["EXISTING crontabs.example.com old.yaml"],
    }


def test_borrowed_crd_cannot_conflict_with_the_names_of_another() -> None:
    found = divide({"x": [SIBLING, config_map("a")], "y": [CRD, config_map("a")]})
    assert list(map(others, found)) == [[], []]
