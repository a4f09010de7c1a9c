"""Parses the fields of a CertificateSigningRequest that hold base64-encoded PEM."""

import base64

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm

from crdkit.apimachinery.gocompat import fmt, pem
from crdkit.apimachinery.gocompat.certificate import parse_certificate


def request_organizations(encoded: str | None) -> list[str | bytes]:
    """Return the subject's organizations (the requested groups) from a CSR's base64-encoded ``spec.request``.

    Raises `ValueError` unless that is a PEM-encoded PKCS #10 request with a valid signature.
    """
    blocks = _blocks(encoded)
    if not blocks or blocks[0].type != "CERTIFICATE REQUEST":
        raise ValueError("PEM block type must be CERTIFICATE REQUEST")
    try:
        request = x509.load_der_x509_csr(blocks[0].body or b"")
        organizations = request.subject.get_attributes_for_oid(x509.NameOID.ORGANIZATION_NAME)
        is_signed = request.is_signature_valid
    except (ValueError, TypeError, UnsupportedAlgorithm, x509.InvalidVersion) as error:
        raise ValueError("x509: malformed certificate request") from error
    if not is_signed:
        raise ValueError("x509: signature verification failure")
    return [attribute.value for attribute in organizations]


def certificate_error(encoded: str) -> str | None:
    """Return the reason why a certificate chain is invalid, or None."""
    blocks = _blocks(encoded)
    for block in blocks:
        if block.type != "CERTIFICATE":
            return f"only CERTIFICATE PEM blocks are allowed, found {fmt.quote(block.type)}"
        if block.has_headers:
            return "no PEM block headers are permitted"
        try:
            parse_certificate(block.body or b"")
        except ValueError as error:
            return str(error)
    return None if blocks else "must contain at least one CERTIFICATE PEM block"


def _blocks(encoded: str | None) -> list[pem.Block]:
    return [block for block in pem.blocks(base64.b64decode(encoded or "")) if block.body or block.has_headers]
