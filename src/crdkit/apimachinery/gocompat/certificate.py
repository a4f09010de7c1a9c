"""Parses X.509 certificates with Go's rules for serial numbers. Every certificate must be loaded through this module.

Go rejects a negative serial number, but accepts zero, which many generated CAs and some public roots have.
``cryptography`` has deprecated both, so it is given a copy of the certificate with another number.
"""

import ssl
from contextlib import suppress
from typing import Final, NamedTuple

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa

from crdkit.apimachinery.gocompat import pem

_MALFORMED: Final = "x509: malformed certificate"
_INTEGER: Final = 0x02
_EXTENSIONS: Final = 0xA3
_AUTHORITY_SERIAL: Final = 0x82
_AUTHORITY_KEY_OID: Final = b"\x55\x1d\x23"
_MAX_ELEMENTS: Final = 256
"""How many elements of a sequence are searched. Real certificates have about ten extensions."""


class Certificate(NamedTuple):
    """A certificate. Take its encoding, serial number and signature from here, and all else from ``fields``."""

    der: bytes
    serial_number: int
    fields: x509.Certificate

    @property
    def pem(self) -> bytes:
        """The certificate as a PEM block."""
        return ssl.DER_cert_to_PEM_cert(self.der).encode()

    def is_issued_by(self, ca: Certificate) -> bool:
        """Return whether the certificate names ``ca`` as its issuer, and has that one's signature."""
        (whole,) = _children(self.der, slice(0, len(self.der)))
        signed_data = self.der[whole.content.start : _children(self.der, whole.content)[0].content.stop]
        try:
            if signed_data == self.fields.tbs_certificate_bytes:
                self.fields.verify_directly_issued_by(ca.fields)
            else:
                _verify(self.fields, signed_data, ca.fields)
        except ValueError, TypeError, InvalidSignature, UnsupportedAlgorithm:
            return False
        return True


def _verify(certificate: x509.Certificate, signed_data: bytes, ca: x509.Certificate) -> None:
    """Raise `InvalidSignature` unless ``ca`` has issued a certificate whose original content is ``signed_data``."""
    if certificate.issuer != ca.subject:
        raise InvalidSignature
    key = ca.public_key()
    parameters = certificate.signature_algorithm_parameters
    digest = certificate.signature_hash_algorithm
    if isinstance(key, rsa.RSAPublicKey) and isinstance(parameters, padding.AsymmetricPadding) and digest:
        key.verify(certificate.signature, signed_data, parameters, digest)
    elif isinstance(key, ec.EllipticCurvePublicKey) and isinstance(parameters, ec.ECDSA):
        key.verify(certificate.signature, signed_data, parameters)
    elif isinstance(key, ed25519.Ed25519PublicKey):
        key.verify(certificate.signature, signed_data)
    else:
        raise InvalidSignature


def parse_certificate(der: bytes) -> Certificate:
    """Parse a certificate in DER. Raises `ValueError` with Go's message."""
    try:
        serial, *authority_serials = _find_serial_numbers(der)
    except (IndexError, ValueError) as error:
        raise ValueError(_MALFORMED) from error
    number = int.from_bytes(der[serial], signed=True)
    if number < 0:
        raise ValueError("x509: negative serial number")
    copy = bytearray(der)
    if der[serial] == b"\0":
        copy[serial.start] = 1
    for position in authority_serials:  # Go does not read these.
        if der[position] and int.from_bytes(der[position], signed=True) <= 0:
            copy[position.start] = 1
    try:
        return Certificate(der, number, x509.load_der_x509_certificate(bytes(copy)))  # noqa: TID251
    except (ValueError, x509.InvalidVersion) as error:
        raise ValueError(_MALFORMED) from error


def parse_bundle(data: bytes) -> list[Certificate]:
    """Return the certificates in PEM data. As in Go's pool of CAs, those that do not parse are skipped."""
    certificates = []
    for block in pem.blocks(data):
        if block.type == "CERTIFICATE" and block.body:
            with suppress(ValueError):
                certificates.append(parse_certificate(block.body))
    return certificates


class _Element(NamedTuple):
    """The tag of a DER element, and the position of its content."""

    tag: int
    content: slice


def _find_serial_numbers(der: bytes) -> list[slice]:
    """Return the position of a certificate's serial number, followed by any in its authority key identifier."""
    (whole,) = _children(der, slice(0, len(der)))
    fields = _children(der, _children(der, whole.content)[0].content)
    serial = fields[0] if fields[0].tag == _INTEGER else fields[1]  # The version before it is optional.
    positions = [serial.content]
    if fields[-1].tag == _EXTENSIONS:
        (extensions,) = _children(der, fields[-1].content)
        for extension in _children(der, extensions.content):
            oid, *_, value = _children(der, extension.content)
            if der[oid.content] == _AUTHORITY_KEY_OID:
                parts = _children(der, _children(der, value.content)[0].content)
                positions += [part.content for part in parts if part.tag == _AUTHORITY_SERIAL]
    return positions


def _children(der: bytes, content: slice) -> list[_Element]:
    """Split a part of DER data into its elements. Raises `ValueError` if one is cut off."""
    elements: list[_Element] = []
    offset = content.start
    while offset < content.stop and len(elements) < _MAX_ELEMENTS:
        tag, length = der[offset : offset + 2]
        start = offset + 2
        if length > 0x80:  # The low bits then count the bytes of the length.
            start += length - 0x80
            length = int.from_bytes(der[offset + 2 : start])
        offset = start + length
        if offset > content.stop:
            raise ValueError("the element is longer than its parent")
        elements.append(_Element(tag, slice(start, offset)))
    return elements
