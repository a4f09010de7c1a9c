"""Navigating schemas and values, and the hints that a schema gives for examples."""

import pytest

from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.paths import ANY_ITEM
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.samples.hints import Hints
from crdkit.checkers.samples.nodes import Node
from tests.support.checkers.widgets import PRESERVE, SET, array, integer, mapping, string, struct

A = {"a": integer()}


def node(schema):
    return Node(build(schema), DEFAULT)


@pytest.mark.parametrize(
    ("schema", "path", "is_kept"),
    [
        (struct(A), ("b", "c"), False),
        (struct(A, **PRESERVE), ("b", "c"), True),
        (mapping(True), ("b",), True),
        (mapping(True), ("b", "c"), False),
        (mapping(False, **PRESERVE), ("b",), False),
        (string(**PRESERVE), ("b",), False),
        (array(struct(A)), (ANY_ITEM, "b"), False),
        (array(struct(A), **PRESERVE), (ANY_ITEM, "b"), True),
        (struct(A, **{"x-kubernetes-embedded-resource": True}), ("metadata", "labels"), True),
    ],
)
def test_only_fields_that_are_not_pruned_have_a_schema(schema, path, is_kept):
    assert (node(schema).find(path) is not None) is is_kept


@pytest.mark.parametrize(
    ("schema", "value", "count"),
    [
        (integer("self > 5", minimum=2), 1, 2),
        (integer("self > 5"), "a", 1),
        (array(integer(), **SET), [1, 1], 1),
        (struct(A), {"a": None}, 0),
        (struct({"a": integer(default=1)}, required=["a"]), {}, 0),
    ],
)
def test_errors_are_counted_after_defaulting(schema, value, count):
    assert node(schema).count_errors(value) == count


@pytest.mark.parametrize(
    ("schema", "expected"),
    [
        (struct(A), Hints()),
        (struct(A, minProperties=1), Hints({"a"}, [1])),
        (struct(A, maxProperties=0), Hints({"a"}, [0])),
        (struct(A, "self.a__dash__b > 1.5 || true"), Hints({"a-b"}, [1.5])),
        (struct(A, "self.?a.hasValue()"), Hints({"a"}, ["a"])),
        (string("self.matches('b')", pattern="a", enum=["c"]), Hints(set(), ["c", "b"], ["a", "b"])),
        (
            struct(A, **{"not": {"properties": {"a": {"items": {"required": ["b"], "minimum": 1}}}}}),
            Hints({"a", "b"}, [1]),
        ),
    ],
)
def test_hints(schema, expected):
    assert node(schema).hints == expected


def test_sizes_surround_each_number():
    assert Hints(constants=[0, 5, "9", True]).sizes(5) == [0, 1, 4, 5]
