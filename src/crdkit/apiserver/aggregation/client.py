"""Connects to extension API servers as the front proxy, for clients' requests and for the server's own."""

import asyncio
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import ExitStack, aclosing, asynccontextmanager, closing
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import urlsplit

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver import http_client
from crdkit.apiserver.aggregation.remote_apis import ExtensionService
from crdkit.apiserver.auth.front_proxy import identity_headers
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.http_client import Exchange
from crdkit.apiserver.http_pool import Destination, DialError, Pool
from crdkit.apiserver.webhooks.client_config import Service
from crdkit.apiserver.webhooks.network_errors import describe_read_error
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
        self._pool = Pool()

    async def close(self) -> None:
        """Close all connections."""
        await self._pool.close()

    async def address(self, service: Service) -> str | None:
        """Return the ``host:port`` of a Service, or None if nothing real stands behind it.

        Raises `ExtensionError` if it should have an address, but has none at the moment.
        """
        try:
            return self.services.find(service) or await self._resolve(service)
        except LookupError as error:
            raise ExtensionError(str(error)) from error

    async def exchange(
        self,
        target: ExtensionService,
        address: str,
        send: Callable[[Exchange], Awaitable[None]],
        *,
        is_repeatable: bool = False,
        reuse: bool = True,
    ) -> Exchange:
        """Call ``send`` with an exchange that leads to the target at ``host:port``, and return it. Close it after use.

        A server may close an idle connection just as a request leaves. It may also have acted on the request, so only
        one that ``is_repeatable`` is sent again. Raises `ExtensionError`, or the `OSError` of ``send``.
        """
        destination = await self._destination(target, address)
        exchange = self._pool.reuse(destination) if reuse else None
        if exchange is not None:
            with ExitStack() as cleanup:
                cleanup.callback(exchange.close)
                try:
                    await send(exchange)
                except OSError:
                    if not is_repeatable or exchange.received_bytes or exchange.is_closed:
                        raise
                else:
                    cleanup.pop_all()
                    return exchange
        exchange = await self._connect(destination, target.ca_bundle)
        try:
            await send(exchange)
        except BaseException:
            exchange.close()
            raise
        return exchange

    async def _destination(self, target: ExtensionService, address: str) -> Destination:
        context = await self._tls_context(None if target.is_insecure else target.ca_bundle)
        try:
            parts = urlsplit(f"//{address}")
            return Destination(parts.hostname or "", parts.port or 0, context, target.service.host)
        except ValueError as error:
            raise ExtensionError(f"dial tcp: invalid address: {error}") from error

    async def _connect(self, destination: Destination, ca_bundle: bytes) -> Exchange:
        """Open a connection, and verify the server's certificate. Raises `ExtensionError`."""
        from crdkit.apiserver.webhooks import certificates  # noqa: PLC0415 (a thread has imported it for the context)

        host, port, _, name = destination
        try:
            try:
                return await self._pool.connect(destination)
            except DialError as failure:
                if not isinstance(failure.error, ssl.SSLCertVerificationError):
                    raise
                if not (certificate := await certificates.namesake_of_ca(host, port, name, ca_bundle)):
                    raise
                return await self._pool.connect(destination, await self._tls_context(certificate))
        except DialError as failure:
            raise ExtensionError(
                await certificates.describe_dial_error(failure.error, destination, ca_bundle)
            ) from failure
        except TimeoutError as error:
            raise ExtensionError("net/http: TLS handshake timeout") from error
        except ValueError as error:
            raise ExtensionError(f"dial tcp: invalid address: {error}") from error

    async def request(
        self,
        target: ExtensionService,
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
        # Imports and the generation of the certificate do not count towards the time limit.
        await http_client.load()
        await self._tls_context(None)
        async with _time_limit(seconds or DISCOVERY_SECONDS):
            with closing(await self._send(target, method, path, user, accept=accept, body=body)) as exchange:
                content = await exchange.read_all(_MAX_DOCUMENT_BYTES)
        return ExtensionResponse(exchange.status, exchange.header("content-type"), content)

    async def watch(
        self,
        target: ExtensionService,
        path: str,
        user: User,
        on_line: Callable[[bytes], Awaitable[None]],
        *,
        accept: str,
        seconds: float,
    ) -> None:
        """Pass each line of a streamed response to ``on_line``, until the server ends it. Raises `ExtensionError`.

        A line must have at most 16 MiB, and the response must end within ``seconds``.
        """
        async with _time_limit(seconds):
            with closing(await self._send(target, "GET", path, user, accept=accept)) as exchange:
                if exchange.status != 200:
                    raise ExtensionError(f"the server responded with the status {exchange.status}")
                pending = bytearray()
                async with aclosing(exchange.body()) as chunks:
                    async for chunk in chunks:
                        pending += chunk
                        if len(pending) > _MAX_DOCUMENT_BYTES:
                            raise ExtensionError(f"an event is larger than {_MAX_DOCUMENT_BYTES} bytes")
                        if b"\n" in chunk:
                            *lines, pending = pending.split(b"\n")
                            for line in filter(None, lines):
                                await on_line(bytes(line))

    async def _send(
        self,
        target: ExtensionService,
        method: str,
        path: str,
        user: User,
        *,
        accept: str,
        body: JsonObject | None = None,
    ) -> Exchange:
        """Send a request on behalf of ``user``, and return its exchange. The body of a PATCH is a merge patch."""
        address = await self.address(target.service)
        if address is None:
            raise ExtensionError(f'service "{target.service.name}" has no address')
        headers = [("Host", address), ("User-Agent", "crdkit"), ("Accept", accept), *identity_headers(user)]
        if body is not None:
            headers.append(
                ("Content-Type", "application/merge-patch+json" if method == "PATCH" else "application/json")
            )

        async def send(exchange: Exchange) -> None:
            await exchange.send(method, path, headers, b"" if body is None else json.encode(body), keep_alive=True)

        return await self.exchange(target, address, send, is_repeatable=method == "GET")

    async def _tls_context(self, ca_bundle: bytes | None) -> ssl.SSLContext:
        """Return a TLS context with the client certificate that trusts ``ca_bundle``, or any server if that is None."""
        if context := self._tls_contexts.get(ca_bundle):
            return context
        async with self._tls_lock:
            if context := self._tls_contexts.get(ca_bundle):
                return context
            try:
                context = await asyncio.to_thread(_create_tls_context, ca_bundle, await self._certificate())
            except OSError as error:
                raise ExtensionError(f"cannot load the front proxy's certificate: {error}") from error
            self._tls_contexts.put(ca_bundle, context, 1_000_000 + 5 * len(ca_bundle or b""))
            return context


@asynccontextmanager
async def _time_limit(seconds: float) -> AsyncIterator[None]:
    """Raise `ExtensionError` if the block takes too long or its connection fails."""
    try:
        async with asyncio.timeout(seconds):
            yield
    except TimeoutError as error:
        raise ExtensionError(DEADLINE_EXCEEDED) from error
    except OSError as error:
        raise ExtensionError(describe_read_error(error)) from error


def _create_tls_context(ca_bundle: bytes | None, certificate: ClientCertificate | None) -> ssl.SSLContext:
    from crdkit.apiserver.webhooks.certificates import create_tls_context  # noqa: PLC0415 (start-up time)

    context = http_client.unverified_tls_context() if ca_bundle is None else create_tls_context(ca_bundle)
    if certificate is not None:
        context.load_cert_chain(certificate.cert_file, certificate.key_file, password="")
    return context
