"""PriorityClasses."""

import pytest

from tests.support.apiserver.resources import create_errors, update_errors


@pytest.mark.parametrize(
    ("name", "value", "message"),
    [
        ("a", 1_000_000_001, "maximum allowed value of a user defined priority is 1000000000"),
        ("system-a", 1, "system-a is not a known system priority class"),
        ("system-node-critical", 1, "PriorityClass must be 2000001000"),
    ],
)
def test_system_names_and_values_are_reserved(name, value, message):
    [error] = create_errors("PriorityClass", {"metadata": {"name": name}, "value": value})
    assert error.endswith(message)


def test_value_and_policy_are_immutable():
    assert update_errors("PriorityClass", {"value": 1}, {"value": 2, "preemptionPolicy": "Never"}) == [
        "value: Forbidden: may not be changed in an update.",
        'preemptionPolicy: Invalid value: "Never": field is immutable',
    ]


async def test_a_system_class_cannot_be_deleted(objects):
    assert (await objects.request("delete", "PriorityClass", "system-node-critical")).code == 403
