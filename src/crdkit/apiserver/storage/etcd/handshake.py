"""Finds out why a TLS connection to etcd fails, since gRPC's errors say little more than that it has."""

import socket
import ssl
from contextlib import suppress
from typing import Final
from urllib.parse import urlsplit

from crdkit.apiserver.storage.etcd.settings import Endpoint, EtcdSettings

_SECONDS: Final = 2.0


def explain_handshake_failure(settings: EtcdSettings) -> str | None:
    """Try a TLS handshake with each member, blocking, and describe the first that fails. None means that none did."""
    for endpoint in settings.endpoints:
        if not endpoint.encrypted:
            continue
        try:
            context = _context(settings)
        except OSError as error:
            return f"the TLS files for etcd cannot be loaded: {_reason(error)}"
        try:
            _shake_hands(endpoint, context)
        except (ssl.SSLError, ConnectionResetError) as error:
            return f"the TLS handshake with etcd at {endpoint.target} failed: {_reason(error)}"
    return None


def _context(settings: EtcdSettings) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if settings.ca_file:
        context.load_verify_locations(settings.ca_file)
    else:
        context.load_default_certs()
    if settings.certificate:
        context.load_cert_chain(settings.certificate, settings.key, password="")
    return context


def _shake_hands(endpoint: Endpoint, context: ssl.SSLContext) -> None:
    """Raise the error of a failed handshake. A member that is unreachable or silent raises nothing."""
    url = urlsplit(f"//{endpoint.target}")
    try:
        connection = socket.create_connection((url.hostname, url.port or 0), _SECONDS)
    except OSError:
        return
    with connection, suppress(TimeoutError), context.wrap_socket(connection, server_hostname=url.hostname) as stream:
        stream.recv(1)  # In TLS 1.3, a server rejects the client's certificate after the handshake.


def _reason(error: OSError) -> str:
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"its certificate cannot be verified: {error.verify_message}"
    reason = (getattr(error, "reason", None) or str(error)).lower().replace("_", " ")
    if "alert" in reason and ("certificate" in reason or "unknown ca" in reason):
        return f"it requires a client certificate from a CA that it trusts ({reason})"
    # Some builds of Python report an unexpected end of the connection as SSLZeroReturnError.
    if (
        isinstance(error, ssl.SSLEOFError | ssl.SSLZeroReturnError | ConnectionResetError)
        or "wrong version number" in reason
    ):
        return f"it may not be serving TLS ({reason})"
    return reason
