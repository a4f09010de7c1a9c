"""Describe network failures with the messages of Go's net, net/http and crypto/tls packages."""

import errno
import re
import socket
import ssl
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apiserver.http_client import MalformedResponse, UnusableResponse
from crdkit.apiserver.webhooks.caller import CallFailed

_ERRNO_MESSAGES: Final = {
    errno.ECONNREFUSED: "connection refused",
    errno.ENETUNREACH: "network is unreachable",
    errno.EHOSTUNREACH: "no route to host",
    errno.EADDRNOTAVAIL: "cannot assign requested address",
    errno.ETIMEDOUT: "connection timed out",
}
_RESOLV_CONF: Final = Path("/etc/resolv.conf")
_NAMESERVER: Final = re.compile(r"^nameserver[ \t]++(\S+)", re.MULTILINE)
_ERRNO_PATTERN: Final = re.compile(r"Errno (\d+)")
_TLS_MESSAGES: Final = (
    ("WRONG_VERSION_NUMBER", "http: server gave HTTP response to HTTPS client"),
    ("HTTP_REQUEST", "http: server gave HTTP response to HTTPS client"),
    ("RECORD_LAYER_FAILURE", "http: server gave HTTP response to HTTPS client"),
    ("UNSUPPORTED_PROTOCOL", "tls: server selected unsupported protocol version"),
    ("ALERT_HANDSHAKE_FAILURE", "remote error: tls: handshake failure"),
    ("ALERT_PROTOCOL_VERSION", "remote error: tls: protocol version not supported"),
    ("ALERT_INTERNAL_ERROR", "remote error: tls: internal error"),
    ("ALERT_BAD_CERTIFICATE", "remote error: tls: bad certificate"),
    ("CERTIFICATE_REQUIRED", "remote error: tls: certificate required"),
    ("UNRECOGNIZED_NAME", "remote error: tls: unrecognized name"),
    ("UNEXPECTED_EOF", "EOF"),
)


def post_failed(url: str, reason: str, error_class: type[CallFailed] = CallFailed) -> CallFailed:
    """Build the error for a failed webhook call, worded as in Go: ``Post "<url>": <reason>``."""
    return error_class(f"Post {fmt.quote(url)}: {reason}")


def describe_connect_error(error: OSError, host: str, port: int) -> str:
    """Return Go's message for a failed DNS lookup, TCP connection or TLS handshake."""
    if isinstance(error, ssl.SSLError):
        return _tls_message(error) or f"tls: {(error.reason or 'error').lower().replace('_', ' ')}"
    if isinstance(error, socket.gaierror):
        return f"dial tcp: lookup {host} on {_name_server()}: no such host"
    if isinstance(error, ConnectionResetError | ConnectionAbortedError):
        return "EOF"
    # For a host with several addresses, the error numbers may appear only in the combined message.
    code = error.errno or next(map(int, _ERRNO_PATTERN.findall(str(error))), 0)
    address = "127.0.0.1" if host == "localhost" else f"[{host}]" if ":" in host else host
    return f"dial tcp {address}:{port}: connect: {_ERRNO_MESSAGES.get(code) or str(error).lower()}"


def describe_read_error(error: OSError) -> str:
    """Return Go's message for a malformed response, or a connection that ended before the response headers arrived."""
    if isinstance(error, MalformedResponse):
        detail = " ".join(error.detail[:200].split())
        return f"net/http: HTTP/1.x transport connection broken: malformed HTTP response {fmt.quote(detail)}"
    if isinstance(error, UnusableResponse):
        return str(error)
    if error.errno == errno.ECONNRESET:
        return "read tcp: read: connection reset by peer"
    return _tls_message(error) or "EOF"


def _tls_message(error: Exception) -> str:
    return next((message for reason, message in _TLS_MESSAGES if reason in str(error)), "")


def _name_server() -> str:
    """Return the system's first DNS server, such as ``10.0.0.2:53``, to quote in Go-style "no such host" errors."""
    try:
        match = _NAMESERVER.search(_RESOLV_CONF.read_text(encoding="utf-8"))
    except OSError, UnicodeError:
        match = None
    server = match[1] if match else "127.0.0.1"
    return f"[{server}]:53" if ":" in server else f"{server}:53"
