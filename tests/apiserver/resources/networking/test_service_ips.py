"""ServiceCIDRs and IPAddresses."""

import pytest

from tests.support.apiserver.registry import Api
from tests.support.apiserver.resources import create_errors, update_errors


def test_a_service_cidr_can_only_gain_the_other_ip_family() -> None:
    single, dual, twice = ({"spec": {"cidrs": ["10.0.0.0/8", *more]}} for more in ([], ["fd00::/64"], ["11.0.0.0/8"]))
    assert update_errors("ServiceCIDR", single, dual) == []
    assert "one IP for each IP family" in update_errors("ServiceCIDR", single, twice)[0]
    assert "field is immutable" in update_errors("ServiceCIDR", dual, single)[0]
    assert "canonical form" in create_errors("ServiceCIDR", {"spec": {"cidrs": ["FD00::/64"]}})[0]


@pytest.mark.parametrize(("name", "code"), [("fd00::1", 201), ("FD00::1", 422), ("a", 422)])
async def test_an_ip_address_is_named_in_canonical_form(api: Api, name: str, code: int) -> None:
    body = {"metadata": {"name": name}, "spec": {"parentRef": {"resource": "services", "name": "a"}}}
    assert (await api.request("create", body=body, of=("networking.k8s.io", "v1", "ipaddresses"))).code == code
