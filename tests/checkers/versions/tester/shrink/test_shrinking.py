"""Examples have the values that a person would write."""

import pytest

from tests.support.checkers.conversions import (
    BROKEN,
    SIZE,
    Case,
    by_spec,
    first,
)
from tests.support.checkers.widgets import array, integer, string, struct, widget

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("old", "new", "value"),
    [
        (integer(), integer(maximum=100), 101),
        (integer(format="int64"), integer(maximum=65535), 65536),
        (integer(), integer(minimum=0), -1),
        (string(), string(maxLength=63), "long" * 16),
    ],
)
def test_a_value_is_just_beyond_the_limit(old, new, value):
    (finding,) = Case((struct({"x": old}), struct({"x": new})), None).check().findings
    assert (finding.rule, finding.example["spec"]) == ("stricter-schema", {"x": value})
    assert finding.message == "v2 rejects some objects that v1 allows"


def test_the_result_is_that_of_the_example():
    assert first(BROKEN["clamps a number"].check(), "value-changed").result == "101 comes back as 100"


def test_a_value_of_the_user_stays():
    report = BROKEN["clamps a number"].check(objects=[widget({"size": 365})])
    assert first(report, "value-changed").result == "365 comes back as 100"


def test_a_failure_has_the_smallest_number():
    finding = first(
        Case((SIZE, SIZE), by_spec(lambda spec: bytes([abs(spec.get("size", 0))]))).check(), "unparsable-value"
    )
    assert finding.example["spec"] == {"size": 256}


def test_an_item_between_two_that_matter_is_removed():
    def merge_replicas(spec):
        if {"db-1", "db-2"} <= set(spec.get("hosts", ())):
            spec["hosts"].remove("db-2")

    schema = struct({"hosts": array(string())})
    report = Case((schema, schema), by_spec(merge_replicas)).check(objects=[widget({"hosts": ["db-1", "web", "db-2"]})])
    assert first(report, "value-changed").example["spec"] == {"hosts": ["db-1", "db-2"]}
