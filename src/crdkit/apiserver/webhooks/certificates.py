"""Verifies a webhook's TLS certificate, and explains a rejection in Go's words: ``x509: certificate signed by ...``."""

import asyncio
import ipaddress
import ssl
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.x509.oid import NameOID

from crdkit.apimachinery.gocompat.certificate import Certificate, parse_bundle, parse_certificate
from crdkit.apiserver.http_client import unverified_tls_context
from crdkit.apiserver.http_pool import Destination
from crdkit.apiserver.webhooks.network_errors import describe_connect_error

_UNKNOWN_AUTHORITY: Final = "x509: certificate signed by unknown authority"
_TIMEOUT_SECONDS: Final = 5.0


def create_tls_context(ca_bundle: bytes) -> ssl.SSLContext:
    """Create a client TLS context that trusts the PEM ``ca_bundle``, or the system's CAs if the bundle is empty."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.hostname_checks_common_name = False
    # Go accepts any certificate as a trust anchor; envtest passes the webhook's own leaf certificate.
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if not ca_bundle:
        context.load_default_certs()
    for ca in parse_bundle(ca_bundle):
        with suppress(ssl.SSLError):  # Go skips certificates that it cannot parse
            context.load_verify_locations(cadata=ca.der)
    return context


def client_tls_context(ca_bundle: bytes | None, key_pair: bytes) -> ssl.SSLContext:
    """Create a TLS context with the client certificate and key in the PEM ``key_pair``, if any. Raises `ValueError`.

    ``ca_bundle`` is as in `create_tls_context`, or None to accept any server.
    """
    context = unverified_tls_context() if ca_bundle is None else create_tls_context(ca_bundle)
    if key_pair:
        with tempfile.TemporaryDirectory() as directory:  # The ssl module reads a key only from a file.
            (path := Path(directory, "client.pem")).write_bytes(key_pair)
            try:
                context.load_cert_chain(path, password="")
            except ssl.SSLError as error:
                raise ValueError("the client certificate or its key is missing or invalid") from error
    return context


async def handshake_error(host: str, port: int, name: str, ca_bundle: bytes) -> str:
    """Return why a call of the webhook ``name`` at ``host:port`` would fail in its handshake, or an empty string."""
    try:
        try:
            await _shake_hands(host, port, name, ca_bundle)
        except ssl.SSLCertVerificationError:
            if not (certificate := await namesake_of_ca(host, port, name, ca_bundle)):
                raise
            await _shake_hands(host, port, name, certificate)
    except ssl.SSLCertVerificationError:
        return f"tls: failed to verify certificate: {await explain_certificate_error(host, port, name, ca_bundle)}"
    except OSError as error:
        return f"the TLS handshake failed: {str(error) or type(error).__name__}"
    return ""


async def _shake_hands(host: str, port: int, name: str, ca_bundle: bytes) -> None:
    context = await asyncio.to_thread(create_tls_context, ca_bundle)
    async with asyncio.timeout(_TIMEOUT_SECONDS):
        _, writer = await asyncio.open_connection(host, port, ssl=context, server_hostname=name)
    writer.close()
    with suppress(OSError):  # The handshake has succeeded.
        await asyncio.wait_for(writer.wait_closed(), 0.1)
    writer.transport.abort()


async def describe_dial_error(error: OSError, destination: Destination, ca_bundle: bytes) -> str:
    """Describe a failure to connect in the words of kube-apiserver's Go HTTP client."""
    host, port, _, name = destination
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"tls: failed to verify certificate: {await explain_certificate_error(host, port, name, ca_bundle)}"
    return describe_connect_error(error, host, port)


async def explain_certificate_error(host: str, port: int, name: str, ca_bundle: bytes) -> str:
    """Return why the certificate at ``host:port`` is not valid for ``name``.

    Python does not expose a rejected certificate, so it is fetched in a second handshake that sends no request.
    """
    try:
        certificate = await asyncio.wait_for(_fetch_certificate(host, port, name), _TIMEOUT_SECONDS)
        fields = certificate.fields
        return _validity_error(fields) or _hostname_error(fields, name) or _issuer_error(fields, ca_bundle)
    except OSError, ValueError, x509.DuplicateExtension, x509.UnsupportedGeneralNameType:
        return _UNKNOWN_AUTHORITY


async def namesake_of_ca(host: str, port: int, name: str, ca_bundle: bytes) -> bytes:
    """Return the PEM certificate at ``host:port`` if a CA with the same subject has signed it, or else empty bytes.

    OpenSSL takes such a certificate for a self-signed one. Go accepts it, and Pepr's operators rely on that.
    """
    with suppress(OSError, ValueError, x509.DuplicateExtension, x509.UnsupportedGeneralNameType):
        certificate = await asyncio.wait_for(_fetch_certificate(host, port, name), _TIMEOUT_SECONDS)
        for ca in parse_bundle(ca_bundle):
            with suppress(ValueError, TypeError, x509.ExtensionNotFound):
                is_ca = ca.fields.extensions.get_extension_for_class(x509.BasicConstraints).value.ca
                is_namesake = ca.fields.subject == certificate.fields.subject
                if is_ca and is_namesake and certificate.is_issued_by(ca) and not _validity_error(ca.fields):
                    return certificate.pem
    return b""


async def _fetch_certificate(host: str, port: int, name: str) -> Certificate:
    _, writer = await asyncio.open_connection(host, port, ssl=unverified_tls_context(), server_hostname=name)
    try:
        return parse_certificate(writer.get_extra_info("ssl_object").getpeercert(binary_form=True))
    finally:
        writer.transport.abort()


def _validity_error(certificate: x509.Certificate) -> str:
    now = datetime.now(UTC)
    not_before, not_after = certificate.not_valid_before_utc, certificate.not_valid_after_utc
    if not_before <= now <= not_after:
        return ""
    order, limit = ("before", not_before) if now < not_before else ("after", not_after)
    detail = f"current time {_format_time(now)} is {order} {_format_time(limit)}"
    return f"x509: certificate has expired or is not yet valid: {detail}"


def _format_time(when: datetime) -> str:
    return when.strftime("%Y-%m-%dT%H:%M:%SZ")


def _hostname_error(certificate: x509.Certificate, name: str) -> str:
    names = _alternative_names(certificate)
    if names is None:
        if _common_name(certificate.subject) == name:
            return "x509: certificate relies on legacy Common Name field, use SANs instead"
        dns: Sequence[str] = ()
        addresses: Sequence[str] = ()
    else:
        dns = names.get_values_for_type(x509.DNSName)
        addresses = [str(address) for address in names.get_values_for_type(x509.IPAddress)]
    address = _parse_ip(name)
    valid = dns if address is None else addresses
    if (address or name.lower()) in valid or (address is None and _matches_wildcard(name, dns)):
        return ""
    if address is not None and not addresses:
        return f"x509: cannot validate certificate for {name} because it doesn't contain any IP SANs"
    if not valid:
        return f"x509: certificate is not valid for any names, but wanted to match {name}"
    return f"x509: certificate is valid for {', '.join(valid)}, not {name}"


def _alternative_names(certificate: x509.Certificate) -> x509.SubjectAlternativeName | None:
    try:
        return certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        return None


def _parse_ip(name: str) -> str | None:
    try:
        return str(ipaddress.ip_address(name))
    except ValueError:
        return None


def _matches_wildcard(name: str, patterns: Sequence[str]) -> bool:
    """Return whether a host name matches one of a certificate's wildcards, as ``a.ns.svc`` matches ``*.ns.svc``."""
    first, _, rest = name.lower().partition(".")
    return bool(first) and f"*.{rest}" in (pattern.lower() for pattern in patterns)


def _issuer_error(certificate: x509.Certificate, ca_bundle: bytes) -> str:
    """Return Go's "certificate signed by unknown authority" message for a webhook's certificate.

    If the bundle has a CA with the issuer's name, usually because the CA was regenerated, the message mentions it.
    """
    for ca in parse_bundle(ca_bundle):
        if ca.fields.subject == certificate.issuer:
            ca_name = _common_name(ca.fields.subject) or f"serial:{ca.serial_number}"
            return (
                f'{_UNKNOWN_AUTHORITY} (possibly because of "{_signature_error(ca.fields)}" '
                f'while trying to verify candidate authority certificate "{ca_name}")'
            )
    return _UNKNOWN_AUTHORITY


def _signature_error(ca: x509.Certificate) -> str:
    match ca.public_key():
        case rsa.RSAPublicKey():
            return "crypto/rsa: verification error"
        case ec.EllipticCurvePublicKey():
            return "x509: ECDSA verification failure"
        case ed25519.Ed25519PublicKey():
            return "x509: Ed25519 verification failure"
    return "x509: cannot verify signature: algorithm unimplemented"


def _common_name(name: x509.Name) -> str:
    attributes = name.get_attributes_for_oid(NameOID.COMMON_NAME)
    return str(attributes[0].value) if attributes else ""
