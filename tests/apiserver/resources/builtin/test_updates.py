"""Immutable fields are compared according to their Go types."""

import pytest

from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.resources.builtin.updates import immutable_fields


@pytest.mark.parametrize(
    ("field", "old", "new", "changed"),
    [
        ("priority", None, 0, True),
        ("hostname", None, "", False),
        ("overhead", {"cpu": "1"}, {"cpu": "1000m"}, False),
        ("overhead", {"cpu": "1"}, {"cpu": "2"}, True),
    ],
)
def test_immutable_fields(field, old, new, changed):
    errors = immutable_fields("core.v1.Pod", {"spec": {field: new}}, {"spec": {field: old}}, V1_36, f"spec.{field}")
    assert [error.path for error in errors] == ([SPEC / field] if changed else [])
