"""Sends individual HTTP requests to webhooks, verifying their certificates and limiting response sizes."""

import asyncio
import ssl
from collections.abc import AsyncIterator
from contextlib import aclosing, asynccontextmanager, closing
from dataclasses import replace
from io import BytesIO
from typing import Final
from urllib.parse import urlsplit
from weakref import WeakValueDictionary

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apiserver.http_client import Exchange, MalformedResponse
from crdkit.apiserver.http_pool import Destination, DialError, Pool
from crdkit.apiserver.webhooks.caller import JSON, CallFailed, ConnectFailed, WebhookResponse
from crdkit.apiserver.webhooks.certificates import client_tls_context, describe_dial_error, namesake_of_ca
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.network_errors import describe_read_error, post_failed
from crdkit.apiserver.webhooks.services import ServiceResolver

MAX_CONNECTIONS_PER_WEBHOOK: Final = 256
"""There is no overall limit, so that a hanging webhook cannot starve the others."""
MAX_RESPONSE_BYTES: Final = 64 * 1024 * 1024
_TLS_CACHE_BYTES: Final = 16 * 1024 * 1024
_DEFAULT_PORTS: Final = {"http": 80, "https": 443}
type _Headers = list[tuple[str, str]]


class Transport:
    """The HTTP client for calling webhooks. It uses no proxies, cookies or compression. Use it on one event loop."""

    def __init__(self, services: ServiceResolver) -> None:
        self._services = services
        self._tls_contexts: LRUCache[tuple[bytes | None, bytes], ssl.SSLContext] = LRUCache(_TLS_CACHE_BYTES)
        self._tls_lock = asyncio.Lock()
        self._pool = Pool()
        self._slots: WeakValueDictionary[Destination, asyncio.Semaphore] = WeakValueDictionary()

    async def close(self) -> None:
        """Close all connections."""
        await self._pool.close()

    async def send(self, config: ClientConfig, url: str, body: bytes | None, referer: str) -> WebhookResponse:
        """POST a body to a webhook's URL or redirect target, or GET it if ``body`` is None. Raises `CallFailed`."""
        headers = [("Referer", referer)] if referer else []
        if config.credentials.authorization and _is_webhook(config, url):
            headers.append(("Authorization", config.credentials.authorization))
        try:
            destination = await self._destination(config, url)
            try:
                return await self._send(destination, url, body, headers)
            except DialError as failure:
                if not isinstance(failure.error, ssl.SSLCertVerificationError):
                    raise
                host, port, _, name = destination
                if not (certificate := await namesake_of_ca(host, port, name, config.ca_bundle)):
                    raise
                destination = await self._destination(replace(config, ca_bundle=certificate), url)
                return await self._send(destination, url, body, headers)
        except DialError as failure:
            reason = await describe_dial_error(failure.error, destination, config.ca_bundle)
            raise post_failed(url, reason, ConnectFailed) from failure
        except TimeoutError as error:
            raise post_failed(url, "net/http: TLS handshake timeout") from error
        except ValueError as error:
            raise post_failed(url, f"dial tcp: invalid address: {error.__cause__ or error}") from error

    async def _destination(self, config: ClientConfig, url: str) -> Destination:
        """Return where to connect for a URL. Raises `CallFailed`, or `ValueError` for an invalid host or port."""
        parts = urlsplit(url)
        if parts.scheme not in _DEFAULT_PORTS:
            raise post_failed(url, f"unsupported protocol scheme {fmt.quote(parts.scheme)}")
        is_service = _is_webhook(config, url)
        address = urlsplit(f"//{config.address}") if config.address and is_service else parts
        host = address.hostname
        if not host:
            raise ValueError("the URL has no host")
        port = _DEFAULT_PORTS[parts.scheme] if address.port is None else address.port
        if parts.scheme == "http":
            return Destination(host, port, None, "")
        server_name = config.service.host if config.service else config.server_name or host.rstrip(".")
        verifies = config.verifies and not (is_service and self._services.is_trusted(config))
        tls = await self._tls_context(config.ca_bundle if verifies else None, config.credentials.key_pair)
        return Destination(host, port, tls, server_name)

    async def _tls_context(self, ca_bundle: bytes | None, key_pair: bytes) -> ssl.SSLContext:
        """Return the result of `client_tls_context`. It is cached, because connections are pooled by context."""
        key = ca_bundle, key_pair
        if context := self._tls_contexts.get(key):
            return context
        async with self._tls_lock:
            context = self._tls_contexts.get(key) or await asyncio.to_thread(client_tls_context, *key)
            self._tls_contexts.put(key, context, 1_000_000 if ca_bundle == b"" else 32_000 + 5 * len(ca_bundle or b""))
            return context

    @asynccontextmanager
    async def _exchange(self, destination: Destination) -> AsyncIterator[Exchange]:
        """Lend an idle or new connection for one request, and wait first if the webhook has too many."""
        slots = self._slots.get(destination)
        if slots is None:
            slots = self._slots[destination] = asyncio.Semaphore(MAX_CONNECTIONS_PER_WEBHOOK)
        async with slots:
            with closing(self._pool.reuse(destination) or await self._pool.connect(destination)) as exchange:
                yield exchange

    async def _send(self, destination: Destination, url: str, body: bytes | None, headers: _Headers) -> WebhookResponse:
        """Send a request. A GET is sent once more if the server closes the connection without sending anything."""
        may_repeat = body is None
        while True:
            if self._pool.is_closed:
                raise post_failed(url, "context canceled")
            async with self._exchange(destination) as exchange:
                try:
                    await _send_request(exchange, url, body, headers)
                except OSError as error:
                    if exchange.beginning.startswith(b"HTTP/1.1 101 "):  # Go returns this even if it did not ask.
                        return WebhookResponse(b"", 101, "")
                    if exchange.beginning or not may_repeat:
                        raise post_failed(url, describe_read_error(error)) from error
                else:
                    return await _read_response(exchange, url)
            may_repeat = False


def _is_webhook(config: ClientConfig, url: str) -> bool:
    """Return whether a URL leads to the webhook's own server, and not to another one after a redirect."""
    return urlsplit(url).netloc.rpartition("@")[2] == config.host


async def _send_request(exchange: Exchange, url: str, body: bytes | None, further: _Headers) -> None:
    parts = urlsplit(url)
    target = parts.path or "/"
    if parts.query:
        target += f"?{parts.query}"
    headers = [("Host", parts.netloc.rpartition("@")[2]), ("User-Agent", "crdkit"), ("Accept", f"{JSON}, */*")]
    headers += further
    if body is not None:
        headers.append(("Content-Type", JSON))
    await exchange.send("GET" if body is None else "POST", target, headers, body or b"", keep_alive=True)


async def _read_response(exchange: Exchange, url: str) -> WebhookResponse:
    body = BytesIO()
    try:
        async with aclosing(exchange.body()) as chunks:
            async for chunk in chunks:
                body.write(chunk)
                if body.tell() > MAX_RESPONSE_BYTES:
                    raise post_failed(url, f"the response is larger than {MAX_RESPONSE_BYTES} bytes")
    except MalformedResponse as error:
        raise post_failed(url, describe_read_error(error)) from error
    except OSError as error:
        message = "unexpected error when reading response body. Please retry. Original error: unexpected EOF"
        raise CallFailed(message) from error
    headers = (exchange.header(name) for name in ("content-type", "location", "retry-after"))
    return WebhookResponse(body.getvalue(), exchange.status, *headers)
