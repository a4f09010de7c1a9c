"""Ambiguous CIDRs cause warnings until strict validation rejects them."""

import pytest

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.version import V1_34, V1_36
from crdkit.apiserver.resources.builtin.field_types.cidrs import cidr_warnings, parse_cidr, validate_cidr
from crdkit.apiserver.resources.builtin.rules import Scope


@pytest.mark.parametrize(
    ("cidr", "detail"),
    [
        ("010.1.0.0/16", "must not have leading 0s in IP or prefix length"),
        ("10.1.0.0/016", "must not have leading 0s in IP or prefix length"),
        ("::ffff:10.1.0.0/112", "must not have an IPv4-mapped IPv6 address"),
        ("10.1.2.3/16", "must not have bits set beyond the prefix length"),
    ],
)
def test_ambiguous_cidr(cidr: str, detail: str) -> None:
    assert not list(validate_cidr(cidr, ROOT, Scope(V1_34)))
    assert '"10.1.0.0/16"' in next(cidr_warnings(cidr, ROOT))
    assert [error.detail for error in validate_cidr(cidr, ROOT, Scope(V1_36))] == [detail]


@pytest.mark.parametrize("string", ["", "10.0.0.0", "10.0.0.0/33", "10.0.0.0/255.0.0.0", "fe80::%eth0/64", "::/129"])
def test_malformed_cidr(string: str) -> None:
    assert parse_cidr(string) is None
