"""Validation of NetworkPolicies."""

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from tests.support.apiserver.resources import create_errors, update_errors


def policy(cidr: str, *exceptions: str) -> JsonObject:
    return {"spec": {"egress": [{"to": [{"ipBlock": {"cidr": cidr, "except": list(exceptions)}}]}]}}


@pytest.mark.parametrize("exception", ["10.1.0.0/16", "10.2.0.0/24", "fd00::/64"])
def test_exception_must_be_a_strict_subset(exception: str) -> None:
    [error] = create_errors("NetworkPolicy", policy("10.1.0.0/16", "10.1.1.0/24", exception))
    assert error.endswith(f'except[1]: Invalid value: "{exception}": must be a strict subset of `cidr`')


def test_update_may_keep_an_ambiguous_cidr() -> None:
    assert not update_errors("NetworkPolicy", policy("10.1.2.3/16"), policy("10.1.2.3/16", "10.1.1.0/24"))
    assert update_errors("NetworkPolicy", policy("10.1.2.3/16"), policy("10.1.2.4/16"))
