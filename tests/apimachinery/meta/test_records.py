"""Equality, hashing and representation of records."""

import re
from dataclasses import FrozenInstanceError, field, replace
from pathlib import Path

import pytest

import crdkit
from crdkit.apimachinery.meta.records import record


@record
class Point:
    x: int
    y: int = 0
    note: str = field(default="", compare=False, repr=False)


@record
class Nothing:
    pass


@record(frozen=False, kw_only=True)
class Counter:
    at: int


@record(frozen=False, eq=False)
class Node:
    name: str

    def __repr__(self) -> str:
        return f"<{self.name}>"


def test_equality_compares_fields() -> None:
    assert Point(1, 2, "a") == Point(1, 2, "b")
    assert Point(1, 2) != Point(2, 1)
    assert Nothing() == Nothing()


@pytest.mark.parametrize("other", [(1, 0), Nothing(), 1])
def test_other_types_are_not_equal(other: object) -> None:
    assert Point(1) != other


def test_frozen_record_is_hashable() -> None:
    assert {Point(1, 2, "a"): "found"}[Point(1, 2, "b")] == "found"
    assert {Nothing(), Nothing()} == {Nothing()}


def test_frozen_record_rejects_an_assignment() -> None:
    with pytest.raises(FrozenInstanceError):
        Point(1).x = 2  # type: ignore[misc]


def test_record_without_equality_is_equal_only_to_itself() -> None:
    node = Node("a")
    assert len({node, node, Node("a")}) == 2


def test_own_repr_is_kept() -> None:
    assert repr(Node("a")) == "<a>"


def test_mutable_record_is_not_hashable() -> None:
    counter = Counter(at=1)
    counter.at += 1
    assert counter == Counter(at=2)
    with pytest.raises(TypeError, match="unhashable type: 'Counter'"):
        hash(counter)


def test_repr_lists_fields() -> None:
    assert repr(Point(1, note="a")) == "Point(x=1, y=0)"
    assert repr(Nothing()) == "Nothing()"


def test_record_has_slots() -> None:
    with pytest.raises(AttributeError):
        Counter(at=1).other = 2  # type: ignore[attr-defined]


def test_dataclasses_replace_works() -> None:
    assert replace(Point(1, 2), x=3) == Point(3, 2)


def test_only_the_layer_below_records_uses_dataclass() -> None:
    root = Path(crdkit.__file__).parent
    users = [file for file in root.rglob("*.py") if re.search(r"@dataclass\b", file.read_text(encoding="utf-8"))]
    assert {file.parent.name for file in users} == {"gocompat"}
