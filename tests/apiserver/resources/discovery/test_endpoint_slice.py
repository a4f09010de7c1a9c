"""Validation of EndpointSlices."""

import pytest

from tests.support.apiserver.objects import Objects
from tests.support.apiserver.resources import create_errors


@pytest.mark.parametrize(
    ("address_type", "address", "detail"),
    [
        ("IPv4", "fd00::1", "must be an IPv4 address"),
        ("IPv4", "127.0.0.1", "may not be in the loopback range (127.0.0.0/8, ::1/128)"),
        ("IPv6", "FD00::1", 'must be in canonical form ("fd00::1")'),
        ("FQDN", "host.", "should be a domain with at least two segments separated by dots"),
    ],
)
def test_invalid_address(address_type: str, address: str, detail: str) -> None:
    [error] = create_errors("EndpointSlice", {"addressType": address_type, "endpoints": [{"addresses": [address]}]})
    assert error.endswith(detail)


async def test_dropped_topology_increments_the_generation(objects: Objects) -> None:
    endpoint = {"addresses": ["10.1.0.1"]}
    created = await objects.create("EndpointSlice", addressType="IPv4", endpoints=[endpoint])
    patched = (await objects.patch("EndpointSlice", endpoints=[endpoint | {"deprecatedTopology": {"a": "b"}}])).body
    assert (patched["endpoints"], patched["metadata"]["generation"]) == (created["endpoints"], 2)
