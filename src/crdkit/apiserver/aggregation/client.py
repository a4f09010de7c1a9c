"""Connects to extension API servers as the front proxy, for clients' requests and for the server's own."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Awaitable, Callable
from contextlib import closing
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import urlsplit

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver import http_client
from crdkit.apiserver.aggregation.remote_apis import Target
from crdkit.apiserver.auth.front_proxy import identity_headers
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.http_client import Exchange
from crdkit.apiserver.webhooks.client_config import Service
from crdkit.apiserver.webhooks.network_errors import describe_connect_error, describe_read_error
from crdkit.apiserver.webhooks.services import ServiceResolver

DISCOVERY_SECONDS: Final = 5.0
"""The time that an extension API server has to return a discovery document, as with kube-apiserver."""
DEADLINE_EXCEEDED: Final = "context deadline exceeded"
_MAX_DOCUMENT_BYTES: Final = 16 * 1024 * 1024
_TLS_CACHE_BYTES: Final = 16 * 1024 * 1024


class ClientCertificate(NamedTuple):
    """The PEM files of the front proxy's client certificate and of its key, which may be the same file."""

    cert_file: Path
    key_file: Path


class ExtensionError(Exception):
    """An extension API server has not returned a usable response. The message is worded as in kube-apiserver."""


class ExtensionResponse(NamedTuple):
    """The complete response of an extension API server."""

    status: int
    content_type: str
    body: bytes


class ExtensionClient:
    """Finds the Services of APIServices as those of webhooks are found, and connects to them with TLS.

    ``resolve`` returns the ``host:port`` of a Service that ``services`` lacks, or None, and may raise `LookupError`.
    ``certificate`` provides the client certificate when it is first needed, and may raise `OSError`.
    """

    def __init__(
        self,
        services: ServiceResolver,
        resolve: Callable[[Service], Awaitable[str | None]],
        certificate: Callable[[], Awaitable[ClientCertificate | None]],
    ) -> None:
        self.services = services
        self._resolve = resolve
        self._certificate = certificate
        self._tls_contexts: LRUCache[bytes | None, ssl.SSLContext] = LRUCache(_TLS_CACHE_BYTES)
        self._tls_lock = asyncio.Lock()

    async def address(self, service: Service) -> str | None:
        """Return the ``host:port`` of a Service, or None if nothing real stands behind it.

        Raises `ExtensionError` if it should have an address, but has none at the moment.
        """
        try:
            return self.services.find(service) or await self._resolve(service)
        except LookupError as error:
            raise ExtensionError(str(error)) from error

    async def connect(self, target: Target, address: str) -> Exchange:
        """Open a connection to ``host:port``, and verify that it leads to the target. Raises `ExtensionError`."""
        context = await self._tls_context(None if target.is_insecure else target.ca_bundle)
        from crdkit.apiserver.webhooks import certificates  # noqa: PLC0415 (a thread has imported it for the context)

        name = target.service.host
        try:
            parts = urlsplit(f"//{address}")
            host = parts.hostname or ""
            port = parts.port or 0
            try:
                return await http_client.open_exchange(asyncio.open_connection(host, port), context, name)
            except ssl.SSLCertVerificationError:
                if not (certificate := await certificates.namesake_of_ca(host, port, name, target.ca_bundle)):
                    raise
                context = await self._tls_context(certificate)
                return await http_client.open_exchange(asyncio.open_connection(host, port), context, name)
        except ssl.SSLCertVerificationError as error:
            reason = await certificates.explain_certificate_error(host, port, name, target.ca_bundle)
            raise ExtensionError(f"tls: failed to verify certificate: {reason}") from error
        except ValueError as error:
            raise ExtensionError(f"dial tcp: invalid address: {error}") from error
        except OSError as error:
            raise ExtensionError(describe_connect_error(error, host, port)) from error

    async def request(
        self,
        target: Target,
        method: str,
        path: str,
        user: User,
        *,
        accept: str = "application/json",
        body: JsonObject | None = None,
        seconds: float | None = None,
    ) -> ExtensionResponse:
        """Send a request of the server's own on behalf of ``user``. Raises `ExtensionError`.

        The response must have at most 16 MiB, and arrive within ``seconds``, or else `DISCOVERY_SECONDS`.
        """
        address = await self.address(target.service)
        if address is None:
            raise ExtensionError(f'service "{target.service.name}" has no address')
        headers = [("Host", address), ("User-Agent", "crdkit"), ("Accept", accept), *identity_headers(user)]
        if body is not None:
            headers.append(("Content-Type", "application/json"))
        # Imports and the generation of the certificate do not count towards the time limit.
        await http_client.load()
        await self._tls_context(None)
        try:
            async with asyncio.timeout(seconds or DISCOVERY_SECONDS):
                with closing(await self.connect(target, address)) as exchange:
                    await exchange.send(method, path, headers, b"" if body is None else json.encode(body))
                    content = await exchange.read_all(_MAX_DOCUMENT_BYTES)
        except TimeoutError as error:
            raise ExtensionError(DEADLINE_EXCEEDED) from error
        except OSError as error:
            raise ExtensionError(describe_read_error(error)) from error
        return ExtensionResponse(exchange.status, exchange.header("content-type"), content)

    async def _tls_context(self, ca_bundle: bytes | None) -> ssl.SSLContext:
        """Return a TLS context with the client certificate that trusts ``ca_bundle``, or any server if that is None."""
        async with self._tls_lock:
            if context := self._tls_contexts.get(ca_bundle):
                return context
            try:
                context = await asyncio.to_thread(_create_tls_context, ca_bundle, await self._certificate())
            except OSError as error:
                raise ExtensionError(f"cannot load the front proxy's certificate: {error}") from error
            self._tls_contexts.put(ca_bundle, context, 1_000_000 + 5 * len(ca_bundle or b""))
            return context


def _create_tls_context(ca_bundle: bytes | None, certificate: ClientCertificate | None) -> ssl.SSLContext:
    from crdkit.apiserver.webhooks.certificates import create_tls_context  # noqa: PLC0415 (start-up time)

    context = http_client.unverified_tls_context() if ca_bundle is None else create_tls_context(ca_bundle)
    if certificate is not None:
        context.load_cert_chain(certificate.cert_file, certificate.key_file, password="")
    return context
