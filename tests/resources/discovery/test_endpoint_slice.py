"""Validation of EndpointSlices."""

from __future__ import annotations

import pytest

from tests.resources.helpers import create_errors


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
