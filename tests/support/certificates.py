"""Certificates for clients and for etcd."""

import ssl
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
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
        text += key_pem(own)
    path.write_bytes(text)
    return path


def with_serial_number(number: int, key: Any, *, signer: Any = None) -> bytes:
    """Return a PEM certificate for ``kites.default.svc``, which is a CA unless it has a ``signer``.

    The serial number, which the authority key identifier repeats, may be one that `cryptography` does not accept.
    """
    subject = name("kites")
    now = datetime.now(UTC)
    builder = x509.CertificateBuilder(subject, subject, key.public_key(), 1, now - timedelta(1), now + timedelta(1))
    builder = builder.add_extension(x509.BasicConstraints(ca=signer is None, path_length=None), critical=True)
    builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName("kites.default.svc")]), critical=False)
    builder = builder.add_extension(x509.AuthorityKeyIdentifier(None, [x509.DirectoryName(subject)], 1), critical=False)
    signer = signer or key
    is_edwards = isinstance(signer, ed25519.Ed25519PrivateKey)
    template = builder.sign(signer, None if is_edwards else hashes.SHA256())
    serial = number.to_bytes(1, signed=True)
    content = template.tbs_certificate_bytes.replace(b"\x02\x01\x01", b"\x02\x01" + serial, 1)[:-1] + serial
    arguments = [] if is_edwards else [template.signature_algorithm_parameters]
    if isinstance(signer, rsa.RSAPrivateKey):
        arguments.append(hashes.SHA256())
    signature = b""
    while len(signature) != len(template.signature):  # The length of an ECDSA signature varies.
        signature = signer.sign(content, *arguments)
    der = template.public_bytes(serialization.Encoding.DER)
    der = der.replace(template.tbs_certificate_bytes, content).replace(template.signature, signature)
    return ssl.DER_cert_to_PEM_cert(der).encode()


def key_pem(key: Any) -> bytes:
    """Return a private key in PEM."""
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
