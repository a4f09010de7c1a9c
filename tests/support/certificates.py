"""Certificates for clients and for etcd."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

REVIEWS = "/apis/authentication.k8s.io/v1/selfsubjectreviews"


def name(common: str, *organizations: str) -> x509.Name:
    groups = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group) for group in organizations]
    return x509.Name([*groups, x509.NameAttribute(NameOID.COMMON_NAME, common)])


def issue(
    directory: Path, issuer: x509.Name, key: ec.EllipticCurvePrivateKey, subject: x509.Name, *, ca: bool = False
) -> Path:
    """Write a CA certificate, or a client certificate with its key."""
    own = key if ca else ec.generate_private_key(ec.SECP256R1())
    now = datetime.now(UTC)
    certificate = (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(issuer)
        .public_key(own.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - timedelta(hours=1))
        .not_valid_after(now + timedelta(hours=1))
        .add_extension(x509.BasicConstraints(ca=ca, path_length=None), critical=True)
        .sign(key, hashes.SHA256())
    )
    path = directory / ("ca.crt" if ca else "client.pem")
    text = certificate.public_bytes(serialization.Encoding.PEM)
    if not ca:
        form = serialization.PrivateFormat.PKCS8
        text += own.private_bytes(serialization.Encoding.PEM, form, serialization.NoEncryption())
    path.write_bytes(text)
    return path
