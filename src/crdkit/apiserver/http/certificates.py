"""Generates the serving certificate and the front proxy's client certificate, each with a CA of its own.

This also runs as a module, with the arguments ``DIRECTORY HOST...``.
"""

from __future__ import annotations

import datetime as dt
import ipaddress
import json
import shutil
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from crdkit.apiserver.directories import (
    CA_FILE,
    CERTIFICATE_FILE,
    FRONT_PROXY_CA_FILE,
    FRONT_PROXY_CERTIFICATE_FILE,
    FRONT_PROXY_NAME,
    HOSTS_FILE,
    write_private,
)

CA_NAME: Final = "crdkit"
VALIDITY: Final = dt.timedelta(days=10 * 365)
CLOCK_SKEW: Final = dt.timedelta(days=1)
_SERVICE_NAMES: Final = ("kubernetes", *(f"kubernetes.default{end}" for end in ("", ".svc", ".svc.cluster.local")))


def generate(directory: Path, hosts: Sequence[str]) -> None:
    """Replace ``directory`` with new certificates for the given names and addresses. Raises `OSError`."""
    directory.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
    staging = Path(tempfile.mkdtemp(prefix=f".{directory.name}-", dir=directory.parent))
    try:
        _issue(staging, hosts)
        _keep_front_proxy(directory, staging)
        shutil.rmtree(directory, ignore_errors=True)
        try:
            staging.rename(directory)
        except OSError:
            if not directory.exists():  # otherwise another server created it first
                raise
    finally:
        shutil.rmtree(staging, ignore_errors=True)


def _issue(directory: Path, hosts: Sequence[str]) -> None:
    """Write a new serving certificate for ``hosts`` and a new certificate for the front proxy to ``directory``."""
    names = x509.SubjectAlternativeName(list(map(_general_name, [*hosts, *_SERVICE_NAMES])))
    server_usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])
    _issue_with_ca(directory / CA_FILE, CA_NAME, directory / CERTIFICATE_FILE, "crdkit server", [names, server_usage])
    _issue_with_ca(
        directory / FRONT_PROXY_CA_FILE,
        "front-proxy-ca",
        directory / FRONT_PROXY_CERTIFICATE_FILE,
        FRONT_PROXY_NAME,
        [x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH])],
    )
    write_private(directory / HOSTS_FILE, json.dumps(hosts).encode())


def _keep_front_proxy(directory: Path, staging: Path) -> None:
    """Copy a valid certificate of the front proxy to ``staging``, since a running server may have published its CA."""
    try:
        ca = x509.load_pem_x509_certificate((directory / FRONT_PROXY_CA_FILE).read_bytes())
        certificate = x509.load_pem_x509_certificate((directory / FRONT_PROXY_CERTIFICATE_FILE).read_bytes())
        certificate.verify_directly_issued_by(ca)
    except (OSError, ValueError, TypeError, InvalidSignature):
        return
    if certificate.not_valid_before_utc < dt.datetime.now(dt.UTC) < certificate.not_valid_after_utc:
        for name in (FRONT_PROXY_CA_FILE, FRONT_PROXY_CERTIFICATE_FILE):
            shutil.copy(directory / name, staging / name)


def _issue_with_ca(
    ca_file: Path, ca_name: str, file: Path, name: str, extensions: Sequence[x509.ExtensionType]
) -> None:
    """Write a new CA to ``ca_file``, and a certificate that it has signed to ``file``, with that one's private key.

    The CA's private key is not saved, so that it can never sign another certificate.
    """
    ca_key = ec.generate_private_key(ec.SECP256R1())
    key = ec.generate_private_key(ec.SECP256R1())
    ca = (
        _builder(ca_name, ca_name, ca_key.public_key(), is_ca=True)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .sign(ca_key, hashes.SHA256())
    )
    builder = _builder(name, ca_name, key.public_key(), is_ca=False)
    for extension in (*extensions, x509.AuthorityKeyIdentifier.from_issuer_public_key(ca_key.public_key())):
        builder = builder.add_extension(extension, critical=False)
    key_pem = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    write_private(file, builder.sign(ca_key, hashes.SHA256()).public_bytes(Encoding.PEM) + key_pem)
    write_private(ca_file, ca.public_bytes(Encoding.PEM))
    ca_file.chmod(0o644)


def _builder(common_name: str, issuer: str, key: ec.EllipticCurvePublicKey, *, is_ca: bool) -> x509.CertificateBuilder:
    now = dt.datetime.now(dt.UTC)
    key_usage = x509.KeyUsage(
        digital_signature=True,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        key_cert_sign=is_ca,
        crl_sign=is_ca,
        encipher_only=False,
        decipher_only=False,
    )
    return (
        x509.CertificateBuilder()
        .subject_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)]))
        .issuer_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, issuer)]))
        .public_key(key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - CLOCK_SKEW)
        .not_valid_after(now + VALIDITY)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
        .add_extension(key_usage, critical=True)
    )


def _general_name(host: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(host))
    except ValueError:
        return x509.DNSName(host)


if __name__ == "__main__":
    generate(Path(sys.argv[1]), sys.argv[2:])
