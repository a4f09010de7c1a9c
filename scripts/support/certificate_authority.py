"""A certificate authority for the servers of webhooks.

trustme cannot make the certificates that the tests of Go's error messages need: a CA with a common name, and a
certificate without the extension for alternative names.
"""

import base64
import ipaddress
import ssl
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

PEM = serialization.Encoding.PEM


class CertificateAuthority:
    """A CA that issues server certificates."""

    def __init__(self, name: str = "hooks-ca") -> None:
        self.name = name
        self._key = ec.generate_private_key(ec.SECP256R1())
        constraints = x509.BasicConstraints(ca=True, path_length=None)
        self._certificate = (
            self._builder(name, self._key, 0, 30)
            .add_extension(constraints, critical=True)
            .sign(self._key, hashes.SHA256())
        )
        self.bundle = self._certificate.public_bytes(PEM)
        self.ca_bundle = base64.b64encode(self.bundle).decode()

    def _builder(self, subject: str, key: ec.EllipticCurvePrivateKey, begin: int, end: int) -> x509.CertificateBuilder:
        now = datetime.now(UTC)
        name = x509.NameAttribute(NameOID.COMMON_NAME, subject)
        return (
            x509.CertificateBuilder()
            .subject_name(x509.Name([name]))
            .issuer_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, self.name)]))
            .public_key(key.public_key())
            .serial_number(x509.random_serial_number())
            .not_valid_before(now + timedelta(days=begin, minutes=-5))
            .not_valid_after(now + timedelta(days=end))
        )

    def issue(
        self,
        directory: Path,
        *,
        names: Sequence[str] | None = ("127.0.0.1",),
        common: str = "hook",
        begin: int = 0,
        end: int = 1,
    ) -> ssl.SSLContext:
        """Return a server TLS context for these SANs, valid from day ``begin`` to day ``end``."""
        key = ec.generate_private_key(ec.SECP256R1())
        builder = self._builder(common, key, begin, end)
        if names is not None:
            builder = builder.add_extension(
                x509.SubjectAlternativeName([_general_name(name) for name in names]), critical=False
            )
        private = key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        path = directory / "server.pem"
        path.write_bytes(private + builder.sign(self._key, hashes.SHA256()).public_bytes(PEM))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(path)
        return context


def _general_name(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)
