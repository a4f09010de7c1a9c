"""Configures an HTTP client for a kubeconfig context: TLS, the proxy and impersonation."""

import ipaddress
import ssl
import tempfile
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final, override
from urllib.parse import quote

import httpx2

from crdkit.checkers.remote.kubeconfig import Cluster, ConfigError, Context, Impersonation

_TIMEOUT_SECONDS: Final = 60.0


class _TLSContext(ssl.SSLContext):
    """A TLS context that requests and verifies ``server_name``, if that is set, instead of the host in the URL.

    httpx has a request option for this, but does not apply it to a connection through an HTTP proxy.
    """

    server_name = ""

    @override
    def wrap_socket(self, *arguments: Any, **options: Any) -> ssl.SSLSocket:
        return super().wrap_socket(*arguments, **self._with_name(options))

    @override
    def wrap_bio(self, *arguments: Any, **options: Any) -> ssl.SSLObject:
        return super().wrap_bio(*arguments, **self._with_name(options))

    def _with_name(self, options: dict[str, Any]) -> dict[str, Any]:
        return options | {"server_hostname": self.server_name} if self.server_name else options


def http_client(context: Context, certificate: bytes) -> httpx2.Client:
    """Return an HTTP client for the cluster of a context. Raises `ConfigError`.

    ``certificate`` is a client certificate with its key in PEM format, or empty.
    """
    cluster = context.cluster
    try:
        tls = _tls_context(cluster, certificate)
        proxy = None
        if proxy_url := cluster.proxy_url or _proxy_from_environment(httpx2.URL(cluster.server)):
            # kubectl applies the cluster's TLS settings to an HTTPS proxy too.
            proxy = httpx2.Proxy(proxy_url, ssl_context=tls if proxy_url.startswith("https:") else None)
        return httpx2.Client(
            base_url=cluster.server,
            verify=tls,
            proxy=proxy,
            headers=httpx2.Headers(list(_impersonation_headers(context.impersonation)), encoding="utf-8"),
            timeout=_TIMEOUT_SECONDS,
            trust_env=False,
        )
    except httpx2.InvalidURL:  # The message may quote part of a password as the port.
        raise ConfigError(f"cannot use context {context.name!r}: the URL of its server or proxy is malformed") from None
    except (OSError, ValueError) as error:
        raise ConfigError(f"cannot use context {context.name!r}: {error}") from error


def _tls_context(cluster: Cluster, certificate: bytes) -> ssl.SSLContext:
    # `ssl.create_default_context` rejects certificates that kubectl accepts.
    tls = _TLSContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.server_name = cluster.tls_server_name
    tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # The authority may be an intermediate one.
    if cluster.insecure:
        tls.check_hostname = False
        tls.verify_mode = ssl.CERT_NONE
    elif cluster.certificate_authority:
        tls.load_verify_locations(cadata=cluster.certificate_authority.decode("ascii", errors="ignore"))
    else:
        tls.load_default_certs()
    if certificate:
        with tempfile.TemporaryDirectory() as directory:  # Python loads keys only from files.
            path = Path(directory, "client.pem")
            path.write_bytes(certificate)
            tls.load_cert_chain(path, password="")  # Without a password, OpenSSL would prompt for one.
    return tls


def _proxy_from_environment(server: httpx2.URL) -> str:
    """Return the proxy that ``HTTPS_PROXY`` or ``HTTP_PROXY`` gives for a server, or "" if there is none.

    Unlike httpx, kubectl never uses it for a loopback address, and accepts CIDR ranges in ``NO_PROXY``.
    """
    proxies = urllib.request.getproxies_environment()
    proxy = proxies.get(server.scheme, "")
    exceptions = ["localhost", "127.0.0.0/8", "::1", *proxies.get("no", "").split(",")]
    if not proxy or any(_is_exception(server, exception.strip().lower()) for exception in exceptions):
        return ""
    return proxy if "://" in proxy else f"http://{proxy}"


def _is_exception(server: httpx2.URL, pattern: str) -> bool:
    """Return whether one item of ``NO_PROXY`` matches a server: an address, a CIDR range, a domain or ``*``."""
    try:
        return ipaddress.ip_address(server.host) in ipaddress.ip_network(pattern, strict=False)
    except ValueError:
        suffix = pattern.removeprefix("*")
        names = (server.host, server.netloc.decode())
        return pattern in ("*", *names) or any(name.endswith(f".{suffix.removeprefix('.')}") for name in names)


def _impersonation_headers(identity: Impersonation) -> Iterator[tuple[str, str]]:
    if identity.user:
        yield "Impersonate-User", identity.user
    if identity.uid:
        yield "Impersonate-Uid", identity.uid
    for group in identity.groups:
        yield "Impersonate-Group", group
    for key, values in identity.extra.items():
        for value in values:
            yield f"Impersonate-Extra-{quote(key, safe='')}", value
