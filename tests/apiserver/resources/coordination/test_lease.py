"""Leases."""

from typing import Any

import pytest

from tests.support.apiserver.resources import create_errors


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({"leaseDurationSeconds": 15, "leaseTransitions": 0}, []),
        (
            {"leaseDurationSeconds": 0, "leaseTransitions": -1},
            [
                "spec.leaseDurationSeconds: Invalid value: 0: must be greater than 0",
                "spec.leaseTransitions: Invalid value: -1: must be greater than or equal to 0",
            ],
        ),
    ],
)
def test_lease_validation(spec: dict[str, Any], expected: list[str]) -> None:
    assert create_errors("Lease", {"spec": spec}) == expected
