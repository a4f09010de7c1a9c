"""Generates a CA and a serving certificate. Also runs as a module, with the arguments ``DIRECTORY HOST...``."""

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
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from crdkit.apiserver.directories import CA_FILE, CERTIFICATE_FILE, HOSTS_FILE, write_private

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
        shutil.rmtree(directory, ignore_errors=True)
        try:
            staging.rename(directory)
        except OSError:
            if not directory.exists():  # otherwise another server created it first
                raise
    finally:
        shutil.rmtree(staging, ignore_errors=True)


def _issue(directory: Path, hosts: Sequence[str]) -> None:
    """Generate a CA and a serving certificate for ``hosts``, and write them to ``directory``.

    Only the server's private key is saved, so that the CA can never sign another certificate.
    """
    ca_key = ec.generate_private_key(ec.SECP256R1())
    server_key = ec.generate_private_key(ec.SECP256R1())
    ca = (
        _builder(CA_NAME, ca_key.public_key(), is_ca=True)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .sign(ca_key, hashes.SHA256())
    )
    server = (
        _builder("crdkit server", server_key.public_key(), is_ca=False)
        .add_extension(x509.SubjectAlternativeName(list(map(_general_name, [*hosts, *_SERVICE_NAMES]))), critical=False)
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(ca_key.public_key()), critical=False)
        .sign(ca_key, hashes.SHA256())
    )
    key_pem = server_key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    write_private(directory / CERTIFICATE_FILE, server.public_bytes(Encoding.PEM) + key_pem)
    write_private(directory / HOSTS_FILE, json.dumps(hosts).encode())
    write_private(directory / CA_FILE, ca.public_bytes(Encoding.PEM))
    (directory / CA_FILE).chmod(0o644)


def _builder(common_name: str, key: ec.EllipticCurvePublicKey, *, is_ca: bool) -> x509.CertificateBuilder:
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
        .issuer_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, CA_NAME)]))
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
