"""JSON Merge Patch."""

import pytest

from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.patch.merge_patch import apply_patch


@pytest.mark.parametrize(
    ("target", "patch", "expected"),
    [
        ({"a": {"b": 1, "c": 2}}, {"a": {"b": None, "d": 3}}, {"a": {"c": 2, "d": 3}}),
        ({"a": 1}, {"a": {"b": None}}, {"a": {}}),
        ({"a": [1]}, {"a": [None, {"b": None}]}, {"a": [None, {}]}),
        ({"a": {}}, {"a": [{"b": None}]}, {"a": [{"b": None}]}),
    ],
)
def test_patch_is_applied_without_modifying_the_target(target, patch, expected) -> None:
    original = deep_copy(target)
    assert apply_patch(target, patch) == expected
    assert target == original
