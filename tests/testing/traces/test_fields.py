"""The words for the fields of a write."""

from crdkit.apimachinery.meta.types import ABSENT
from crdkit.testing.traces.fields import Field, describe_fields


def test_fields_that_are_set_changed_and_removed() -> None:
    fields = [Field("spec.a", ABSENT, 1), Field("spec.b", "x", "y"), Field("data.c", True, ABSENT)]
    assert describe_fields(fields, 100) == 'spec.a = 1, .b: "x" -> "y", data.c: true -> (none)'


def test_conditions_come_first_and_times_last() -> None:
    paths = ("status.lastTime", "status.phase", "status.conditions[Ready].reason")
    fields = [Field(path, ABSENT, ABSENT) for path in paths]
    assert describe_fields(fields, 100) == "status.conditions[Ready].reason, status.phase, .lastTime"
    assert describe_fields(fields, 45) == "status.conditions[Ready].reason and 2 more"


def test_long_values_are_shown_where_they_differ() -> None:
    field = Field("data.config", "x" * 500 + "port=80", "x" * 500 + "port=81")
    assert describe_fields([field], 100) == 'data.config: ...xxxxxxport=80" -> ...xxxxxxport=81"'


def test_annotation_does_not_push_out_the_status() -> None:
    fields = [Field("metadata.annotations.state", ABSENT, "x" * 500), Field("status.phase", ABSENT, "Ready")]
    assert describe_fields(fields, 60) == 'status.phase = "Ready" and 1 more'
