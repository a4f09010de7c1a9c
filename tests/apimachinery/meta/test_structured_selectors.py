"""Validation and matching of LabelSelector objects."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.version import V1_36


@pytest.mark.parametrize(
    ("requirement", "expected"),
    [
        ({"key": "a", "operator": "In", "values": ["x"]}, []),
        (
            {"key": "a", "operator": "Near"},
            ['s.matchExpressions[0].operator: Invalid value: "Near": not a valid selector operator'],
        ),
        (
            {"key": "a", "operator": "In"},
            ["s.matchExpressions[0].values: Required value: must be specified when `operator` is 'In' or 'NotIn'"],
        ),
        (
            {"key": "a", "operator": "Exists", "values": ["x"]},
            [
                "s.matchExpressions[0].values: Forbidden: may not be specified when `operator` is 'Exists' or 'DoesNotExist'"
            ],
        ),
    ],
)
def test_label_selector_validation(requirement: dict[str, Any], expected: list[str]) -> None:
    assert [
        error.text(V1_36)
        for error in structured_selectors.validate({"matchExpressions": [requirement]}, ROOT / "s", V1_36)
    ] == expected


@pytest.mark.parametrize(
    ("selector", "chosen"),
    [
        ({}, True),
        ({"matchLabels": {"a": "1"}}, True),
        ({"matchLabels": {"a": "2"}}, False),
        ({"matchExpressions": [{"key": "a", "operator": "In", "values": ["1", "2"]}]}, True),
        ({"matchExpressions": [{"key": "a", "operator": "NotIn", "values": ["1"]}]}, False),
        ({"matchExpressions": [{"key": "b", "operator": "NotIn", "values": ["1"]}]}, True),
        ({"matchExpressions": [{"key": "b", "operator": "Exists"}]}, False),
        ({"matchExpressions": [{"key": "b", "operator": "DoesNotExist"}]}, True),
    ],
)
def test_label_selector_matching(selector: dict[str, Any], chosen: bool) -> None:
    assert structured_selectors.matches(selector, {"a": "1"}) is chosen
