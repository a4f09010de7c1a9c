"""When a controller need not write an object."""

from __future__ import annotations

from typing import Any

import pytest

from crdkit.simulation.reconciler import is_equivalent


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ({"a": 0, "b": {"c": None, "d": []}}, {}, True),
        ({"a": [{"b": "", "c": 1}]}, {"a": [{"c": 1}]}, True),
        ({"a": [{}]}, {}, False),
        ({"a": [1, 2]}, {"a": [1]}, False),
        ({"a": {"b": 1}}, {"a": {"b": 2}}, False),
        ({"a": {"b": 1}}, {}, False),
    ],
)
def test_only_omitted_fields_may_differ(first: Any, second: Any, expected: bool) -> None:
    assert (is_equivalent(first, second), is_equivalent(second, first)) == (expected, expected)
