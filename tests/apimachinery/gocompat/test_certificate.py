"""Certificates whose serial number is not positive. Warnings are errors in tests, so none may be given."""

import base64
from collections.abc import Callable
from functools import partial
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

from crdkit.apimachinery.gocompat.certificate import parse_bundle, parse_certificate
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.validation.webhook_client import check_ca_bundle
from tests.support.certificates import with_serial_number

KEY = ed25519.Ed25519PrivateKey.generate()


@pytest.mark.parametrize("number", [0, 1])
@pytest.mark.parametrize(
    "new_key",
    [
        partial(ec.generate_private_key, ec.SECP256R1()),
        partial(rsa.generate_private_key, 65537, 2048),
        ed25519.Ed25519PrivateKey.generate,
    ],
)
def test_a_certificate_keeps_its_encoding_and_signature(new_key: Callable[[], Any], number: int) -> None:
    ca_key = new_key()
    pem = with_serial_number(number, KEY, signer=ca_key)
    leaf, ca, other = parse_bundle(pem + with_serial_number(0, ca_key) + with_serial_number(0, new_key()))
    assert (leaf.pem, leaf.serial_number, len(leaf.fields.extensions)) == (pem, number, 3)
    assert leaf.is_issued_by(ca)
    assert not leaf.is_issued_by(other)
    assert not leaf.is_issued_by(leaf)


def test_a_ca_bundle_may_have_zero_but_no_negative_number() -> None:
    zero = with_serial_number(0, KEY)
    negative = with_serial_number(-1, KEY)
    assert list(check_ca_bundle(base64.b64encode(zero).decode(), ROOT)) == []
    (error,) = check_ca_bundle(base64.b64encode(negative).decode(), ROOT)
    assert error.detail.endswith("failed to parse certificate: x509: negative serial number")
    assert [certificate.pem for certificate in parse_bundle(negative + zero)] == [zero]


def test_a_truncated_certificate_is_malformed() -> None:
    (certificate,) = parse_bundle(with_serial_number(0, KEY))
    for length in range(len(certificate.der)):
        with pytest.raises(ValueError, match="x509: malformed certificate"):
            parse_certificate(certificate.der[:length])
