"""Generates the serving certificate and those of the administrator and the front proxy, each with a CA of its own.

This also runs as a module, with the arguments ``create|replace DIRECTORY HOST...``.
"""

import datetime as dt
import errno
import ipaddress
import json
import re
import shutil
import sys
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.asymmetric.types import CertificatePublicKeyTypes
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, load_pem_private_key
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from crdkit.apimachinery.gocompat.certificate import parse_bundle
from crdkit.apiserver.directories import (
    ADMIN_CERTIFICATE_FILE,
    ADMIN_NAME,
    CA_FILE,
    CERTIFICATE_FILE,
    CLIENT_CA_FILE,
    FRONT_PROXY_CA_FILE,
    FRONT_PROXY_CERTIFICATE_FILE,
    FRONT_PROXY_NAME,
    HOSTS_FILE,
)
from crdkit.system import own_files

CA_NAME: Final = "crdkit"
VALIDITY: Final = dt.timedelta(days=10 * 365)
CLOCK_SKEW: Final = dt.timedelta(days=1)
_CLIENT_CA_NAME: Final = "crdkit-client-ca"
_FRONT_PROXY_CA_NAME: Final = "front-proxy-ca"
_PEM_BLOCK: Final = re.compile(rb"-----BEGIN ([A-Z ]++)-----[^-]*+-----END \1-----")
_ADMIN_GROUP: Final = "system:masters"
_SERVICE_NAMES: Final = ("kubernetes", *(f"kubernetes.default{end}" for end in ("", ".svc", ".svc.cluster.local")))


class ClientCredentials(NamedTuple):
    """A client certificate, its private key and the CA that has signed it, each in PEM."""

    certificate: bytes
    key: bytes
    ca: bytes


def issue_client_certificate(user: str, group: str) -> ClientCredentials:
    """Return a certificate for a user in one group, from a new CA.

    The key is an RSA key in PKCS #1, as from kubeadm, since fabric8 needs a further library for any other.
    """
    key = _client_key()
    subject = x509.Name([x509.NameAttribute(NameOID.ORGANIZATION_NAME, group), *_name(user)])
    usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH])
    certificate, ca = _sign_with_new_ca(_CLIENT_CA_NAME, subject, key.public_key(), [usage])
    key_pem = key.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption())
    return ClientCredentials(certificate, key_pem, ca)


@cache
def _client_key() -> rsa.RSAPrivateKey:
    """Return this process's key for client certificates, since generating one takes longer than starting a server."""
    return rsa.generate_private_key(public_exponent=65537, key_size=2048)


def generate(directory: Path, hosts: Sequence[str], *, replace: bool = True) -> None:
    """Write new certificates for the given names and addresses to ``directory``. Raises `OSError`.

    Without ``replace``, a directory that exists by then is kept, since another server may already be using it.
    """
    directory.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
    staging = Path(tempfile.mkdtemp(prefix=f".{directory.name}-", dir=directory.parent))
    retired = staging.with_name(f"{staging.name}.old")
    try:
        _issue(staging, hosts)
        _keep_valid(directory, staging, CLIENT_CA_FILE, ADMIN_CERTIFICATE_FILE)
        _keep_valid(directory, staging, FRONT_PROXY_CA_FILE, FRONT_PROXY_CERTIFICATE_FILE)
        if replace:
            _retire(directory, retired, staging)
        try:
            staging.rename(directory)
        except OSError:
            if not directory.exists():  # otherwise another server created it first
                raise
    finally:
        shutil.rmtree(staging, ignore_errors=True)
        shutil.rmtree(retired, ignore_errors=True)


def _retire(directory: Path, target: Path, staging: Path) -> None:
    """Move earlier certificates out of the way. Raises `OSError` if the directory has anything of the user's."""
    with suppress(FileNotFoundError):  # Another server is replacing them too.
        is_ours = (directory / HOSTS_FILE).exists()
        foreign = [path for path in directory.iterdir() if not (is_ours and _is_dispensable(path, staging / path.name))]
        if directory.is_symlink() or foreign:
            path = min(foreign, default=directory)
            message = "to get new certificates, move this away; it is damaged, or crdkit did not create it"
            raise FileExistsError(errno.EEXIST, message, str(path))
        directory.rename(target)


def _is_dispensable(path: Path, successor: Path) -> bool:
    """Return whether a file is replaced by an equal one, or holds only generated certificates and their keys."""
    if not (path.is_file() and successor.exists()):
        return False
    content = path.read_bytes()
    if path.name == HOSTS_FILE or content == successor.read_bytes():
        return True
    if _PEM_BLOCK.sub(b"", content).strip():
        return False
    blocks = [block[0] for block in _PEM_BLOCK.finditer(content)]
    try:
        found = [parse_bundle(block)[0].fields for block in blocks if b" PRIVATE KEY-" not in block]
        keys = [load_pem_private_key(block, None).public_key() for block in blocks if b" PRIVATE KEY-" in block]
        certified = [certificate.public_key() for certificate in found]
    except ValueError, TypeError, IndexError, UnsupportedAlgorithm:  # such as an encrypted key
        return False
    return all(map(_is_generated, found)) and all(key in certified for key in keys)


def _is_generated(certificate: x509.Certificate) -> bool:
    """Return whether this module has issued a certificate. The CA's name is not enough, since kubeadm uses one too."""
    lifetime = certificate.not_valid_after_utc - certificate.not_valid_before_utc
    issuers = map(_name, (CA_NAME, _CLIENT_CA_NAME, _FRONT_PROXY_CA_NAME))
    return lifetime == VALIDITY + CLOCK_SKEW and certificate.issuer in issuers


def _issue(directory: Path, hosts: Sequence[str]) -> None:
    """Write a new serving certificate for ``hosts``, and the two client certificates, to ``directory``."""
    names = x509.SubjectAlternativeName(list(map(_general_name, [*hosts, *_SERVICE_NAMES])))
    server_usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])
    _issue_with_ca(directory / CA_FILE, CA_NAME, directory / CERTIFICATE_FILE, "crdkit server", [names, server_usage])
    _issue_with_ca(
        directory / FRONT_PROXY_CA_FILE,
        _FRONT_PROXY_CA_NAME,
        directory / FRONT_PROXY_CERTIFICATE_FILE,
        FRONT_PROXY_NAME,
        [x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH])],
    )
    admin = issue_client_certificate(ADMIN_NAME, _ADMIN_GROUP)
    own_files.write(directory / ADMIN_CERTIFICATE_FILE, admin.certificate + admin.key, own_files.ANY)
    own_files.write(directory / CLIENT_CA_FILE, admin.ca, own_files.ANY)
    own_files.write(directory / HOSTS_FILE, json.dumps(hosts).encode(), own_files.ANY)


def _keep_valid(directory: Path, staging: Path, ca_file: str, certificate_file: str) -> None:
    """Copy a valid client certificate and its CA to ``staging``, since a running server may have published that CA."""
    try:
        ca, *_ = parse_bundle((directory / ca_file).read_bytes())
        content = (directory / certificate_file).read_bytes()
        certificate, *_ = parse_bundle(content)
        key = load_pem_private_key(content, password=None)
    except OSError, ValueError, TypeError:
        return
    fields = certificate.fields
    is_current = fields.not_valid_before_utc < dt.datetime.now(dt.UTC) < fields.not_valid_after_utc
    if is_current and key.public_key() == fields.public_key() and certificate.is_issued_by(ca):
        for name in (ca_file, certificate_file):
            shutil.copy(directory / name, staging / name)


def _issue_with_ca(
    ca_file: Path, ca_name: str, file: Path, name: str, extensions: Sequence[x509.ExtensionType]
) -> None:
    """Write a new CA to ``ca_file``, and a certificate that it has signed to ``file``, with its key."""
    key = ec.generate_private_key(ec.SECP256R1())
    certificate, ca = _sign_with_new_ca(ca_name, _name(name), key.public_key(), extensions)
    own_files.write(
        file, certificate + key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()), own_files.ANY
    )
    own_files.write(ca_file, ca, own_files.ANY)
    ca_file.chmod(0o644)


def _sign_with_new_ca(
    ca_name: str, subject: x509.Name, key: CertificatePublicKeyTypes, extensions: Sequence[x509.ExtensionType]
) -> tuple[bytes, bytes]:
    """Return a certificate for ``key``, and the new CA that has signed it, both in PEM.

    The CA's private key is not saved, so that it can never sign another certificate.
    """
    ca_key = ec.generate_private_key(ec.SECP256R1())
    ca = (
        _builder(_name(ca_name), ca_name, ca_key.public_key(), is_ca=True)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .sign(ca_key, hashes.SHA256())
    )
    builder = _builder(subject, ca_name, key, is_ca=False)
    for extension in (*extensions, x509.AuthorityKeyIdentifier.from_issuer_public_key(ca_key.public_key())):
        builder = builder.add_extension(extension, critical=False)
    return builder.sign(ca_key, hashes.SHA256()).public_bytes(Encoding.PEM), ca.public_bytes(Encoding.PEM)


def _name(common_name: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)])


def _builder(
    subject: x509.Name, issuer: str, key: CertificatePublicKeyTypes, *, is_ca: bool
) -> x509.CertificateBuilder:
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
        .subject_name(subject)
        .issuer_name(_name(issuer))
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
    generate(Path(sys.argv[2]), sys.argv[3:], replace=sys.argv[1] == "replace")
