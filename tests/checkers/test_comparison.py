"""Which differences between an object and its round trip count."""

import pytest

from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.types import ABSENT
from crdkit.checkers.comparison import compare, compare_resources, only_adds, removed_fields
from crdkit.checkers.samples.sampler import Sampler
from tests.support.checkers.conversions import QUANTITY
from tests.support.checkers.crds import load_crd
from tests.support.checkers.widgets import (
    INT_OR_STRING,
    PRESERVE,
    SET,
    array,
    boolean,
    integer,
    keyed,
    manifest,
    mapping,
    number,
    string,
    struct,
    version,
    widget,
)

ITEM = struct({"name": string(), "port": integer()}, required=["name"])


def differences(schema, before, after):
    root = Sampler(load_crd(manifest(version(struct({"x": schema})))), "v1").root
    objects = [widget({} if value is ABSENT else {"x": value}) for value in (before, after)]
    return [(found.outcome.name, format_path(found.field)) for found in compare_resources(*objects, root.schema)]


@pytest.mark.parametrize(
    ("schema", "before", "after", "outcome"),
    [
        (string(), "60s", "1m0s", "EQUIVALENT"),
        (string(), "61s", "1m0s", "CHANGED"),
        (string(), "1024Mi", "1Gi", "EQUIVALENT"),
        (string(), "1.10", "1.1", "AMBIGUOUS"),
        (string(), "m", "k", "CHANGED"),
        (string(), "2025-01-01T01:00:00+01:00", "2025-01-01T00:00:00.000Z", "EQUIVALENT"),
        (string(), "2025-01-01T00:00:00.5Z", "2025-01-01T00:00:00Z", "CHANGED"),
        (string(), "", ABSENT, "EQUIVALENT"),
        (string(), "a", "", "LOST"),
        (string(), "", "a", "ADDED"),
        (string(), ABSENT, "0s", "AMBIGUOUS"),
        (string(default="a"), "", ABSENT, "LOST"),
        (string(default="a"), "b", "a", "LOST"),
        (string(default="a"), "a", ABSENT, "EQUIVALENT"),
        (string(default="a"), "a", None, "EQUIVALENT"),
        (string(default="a"), "b", None, "LOST"),
        (string(default="a", nullable=True), "a", None, "LOST"),
        (QUANTITY, 1, "1", "EQUIVALENT"),
        (QUANTITY, "1000m", "1", "EQUIVALENT"),
        (QUANTITY, "1Gi", "1G", "CHANGED"),
        (INT_OR_STRING, 80, "80", "AMBIGUOUS"),
        (number(), 1, 1.0, "EQUIVALENT"),
        (integer(), 0, ABSENT, "AMBIGUOUS"),
        (integer(), 1, 0, "CHANGED"),
        (boolean(), ABSENT, False, "AMBIGUOUS"),
        (boolean(default=True), False, ABSENT, "LOST"),
        (boolean(default=False), False, ABSENT, "EQUIVALENT"),
        (PRESERVE, True, 1, "CHANGED"),
        (array(string()), [], ABSENT, "EQUIVALENT"),
        (array(string()), [""], [], "LOST"),
        (array(string()), ["a", "b"], ["a"], "CHANGED"),
        (array(string()), ["a", "b"], ["b", "a"], "CHANGED"),
        (array(string(), **SET), ["a", "b"], ["b", "a"], "EQUIVALENT"),
        (mapping(string()), {"a": ""}, {}, "LOST"),
        (mapping(string()), {"a": "x"}, {"a": "x", "b": "y"}, "ADDED"),
        ({"type": "object"}, {}, ABSENT, "AMBIGUOUS"),
        (ITEM, ABSENT, {}, "EQUIVALENT"),
        (ITEM, {}, ABSENT, "AMBIGUOUS"),
        (mapping(string()), {}, ABSENT, "EQUIVALENT"),
    ],
)
def test_outcome(schema, before, after, outcome):
    assert differences(schema, before, after) == [(outcome, "spec.x")]


def test_the_items_of_a_map_list_are_matched_by_key():
    before = [{"name": "a", "port": 1}, {"name": "b", "port": 2}]
    after = [{"name": "b"}, {"name": "a", "port": 1}]
    assert differences(array(ITEM, **keyed("name")), before, after) == [
        ("AMBIGUOUS", "spec.x"),
        ("LOST", "spec.x[*].port"),
    ]


def test_an_added_item_does_not_hide_a_loss_in_another():
    after = [{"name": "new"}, {"name": "a"}]
    assert differences(array(ITEM, **keyed("name")), [{"name": "a", "port": 1}], after) == [
        ("CHANGED", "spec.x"),
        ("LOST", "spec.x[*].port"),
    ]


def test_a_lost_section_is_reported_by_its_fields():
    assert differences(ITEM, {"name": "a", "port": 0}, ABSENT) == [
        ("LOST", "spec.x.name"),
        ("AMBIGUOUS", "spec.x.port"),
    ]


def test_unknown_fields_belong_to_the_field_that_holds_them():
    assert differences(PRESERVE, {"a": {"b": [1, 2]}}, {"a": {"b": [1, 3]}}) == [("CHANGED", "spec.x")]


def test_without_a_schema_the_outermost_missing_fields_are_reported():
    before = {"a": {"b": 1}, "c": None, "d": [{"e": 1}], "f": 1}
    after = {"d": [{}, {"appended": 1}], "f": 2, "g": 3}
    assert list(map(format_path, removed_fields(before, after))) == ["a", "c", "d[0].e"]


def test_difference_has_the_path_and_both_values():
    (difference,) = compare({"a": {"b.c": [1, 2]}}, {"a": {"b.c": [1, 3]}})
    assert (format_path(difference.path), str(difference)) == ("a[b.c][1]", "2 comes back as 3")


def test_reordered_items_are_recognized_although_they_have_changed():
    before = [{"name": "b", "port": 2}, {"name": "a"}]
    after = [{"name": "a"}, {"name": "b"}]
    assert [format_path(difference.path) for difference in compare(before, after)] == [".", "[0].port"]


def test_a_value_that_two_items_have_swapped_is_no_reordering():
    before = [{"name": "a", "port": 1}, {"name": "b", "port": 2}]
    after = [{"name": "a", "port": 2}, {"name": "b", "port": 1}]
    assert [format_path(difference.path) for difference in compare(before, after)] == ["[0].port", "[1].port"]


def test_the_order_of_inner_sets_does_not_pair_the_items():
    schema = array(struct({"name": string(), "verbs": array(string(), **SET)}))
    forward = ["get", "list"]
    backward = ["list", "get"]
    before = [{"name": "pods", "verbs": forward}, {"name": "jobs", "verbs": backward}]
    after = [{"name": "pods", "verbs": backward}, {"name": "jobs", "verbs": forward}]
    assert differences(schema, before, after) == [("EQUIVALENT", "spec.x[*].verbs")] * 2


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        ({"a": [{"b": 1}]}, {"a": [{"b": 1, "c": 2}, {"d": 3}], "e": 4}, True),
        ({"a": {}, "b": 0, "c": None, "d": 1}, {"d": 1}, True),
        ({"a": [{"b": 1, "c": 2}]}, {"a": [{"b": 1}]}, False),
        ({"a": [1, 2]}, {"a": [1]}, False),
        ({"a": [1, 2]}, {"a": [2, 1]}, False),
        ({"a": {"b": False}}, {}, False),
        ({"a": "1000m"}, {"a": "1"}, False),
    ],
)
def test_only_adds(before, after, expected: bool) -> None:
    assert only_adds(before, after) is expected
