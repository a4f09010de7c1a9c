"""The dynamic resource allocation kinds."""

from __future__ import annotations

from tests.support.apiserver.resources import update_errors


def test_resource_claims_are_defaulted_and_immutable() -> None:
    implicit, one, two = (
        {"spec": {"devices": {"requests": [{"name": "a", "exactly": {"deviceClassName": "gpu", "count": count}}]}}}
        for count in (None, 1, 2)
    )
    assert update_errors("ResourceClaim", implicit, one) == []
    [error] = update_errors("ResourceClaim", implicit, two)
    assert error.endswith("field is immutable")
