"""Sends individual HTTP requests to webhooks with aiohttp, pooling connections and limiting response sizes."""

from __future__ import annotations

import asyncio
import ssl
from dataclasses import replace
from functools import partial
from io import BytesIO
from typing import Any, Final
from urllib.parse import urlsplit

import aiohttp
from aiohttp.client_proto import ResponseHandler
from aiohttp.http import HttpProcessingError
from typing_extensions import override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apiserver.webhooks.caller import JSON, CallFailed, WebhookResponse
from crdkit.apiserver.webhooks.certificates import create_tls_context, explain_certificate_error, namesake_of_ca
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.network_errors import describe_connect_error, describe_read_error, post_failed
from crdkit.apiserver.webhooks.services import ServiceResolver

MAX_RESPONSE_BYTES: Final = 64 * 1024 * 1024
MAX_CONNECTIONS_PER_WEBHOOK: Final = 256
_MAX_HEADER_BYTES: Final = 1024 * 1024
_MAX_UNREAD_RESPONSES: Final = 8
_TLS_CACHE_BYTES: Final = 16 * 1024 * 1024


class _BoundedResponseHandler(ResponseHandler):
    """Drops a connection that floods us with headers or unsolicited responses.

    aiohttp would keep any number of responses, and before 3.13.4 any number of headers and trailers.
    """

    _received = 0
    _earlier_body: object = None

    @override
    def set_response_params(self, **params: Any) -> None:
        self._received, self._earlier_body = 0, self._payload
        super().set_response_params(**params)

    @override
    def data_received(self, data: bytes) -> None:
        super().data_received(data)
        self._received += len(data)
        body = self._payload.total_bytes if self._payload and self._payload is not self._earlier_body else 0
        if (len(self) > _MAX_UNREAD_RESPONSES or self._received - body > _MAX_HEADER_BYTES) and self.transport:
            self.transport.abort()


class _Connector(aiohttp.TCPConnector):
    def __init__(self) -> None:
        # There is no overall limit, so that a hanging webhook cannot starve the others.
        super().__init__(limit=0, limit_per_host=MAX_CONNECTIONS_PER_WEBHOOK, keepalive_timeout=60, use_dns_cache=False)
        # aiohttp has no public setting for the protocol class.
        protocol: type[ResponseHandler] = _BoundedResponseHandler
        self._factory = partial(protocol, loop=asyncio.get_running_loop())


class Transport:
    """The HTTP client for calling webhooks. It uses no proxies, cookies or compression.

    Create it on the event loop that will use it.
    """

    def __init__(self, services: ServiceResolver) -> None:
        self._services = services
        self._tls_contexts: LRUCache[tuple[bytes, str], ssl.SSLContext] = LRUCache(_TLS_CACHE_BYTES)
        self._tls_lock = asyncio.Lock()
        self._session = aiohttp.ClientSession(
            connector=_Connector(),
            headers={"User-Agent": "crdkit", "Accept": f"{JSON}, */*"},
            skip_auto_headers=("Accept-Encoding",),
            auto_decompress=False,
            cookie_jar=aiohttp.DummyCookieJar(),
            timeout=aiohttp.ClientTimeout(sock_connect=10),
        )

    async def close(self) -> None:
        """Close all connections."""
        await self._session.close()

    async def send(self, config: ClientConfig, url: str, body: bytes | None, referer: str) -> WebhookResponse:
        """POST a body to a webhook's URL or redirect target, or GET it if ``body`` is None. Raises `CallFailed`."""
        try:
            try:
                return await self._send(config, url, body, referer)
            except aiohttp.ClientConnectorCertificateError as error:
                name = config.service.host if config.service else error.host
                if not (certificate := await namesake_of_ca(error.host, error.port or 0, name, config.ca_bundle)):
                    raise
                return await self._send(replace(config, ca_bundle=certificate), url, body, referer)
        except aiohttp.ClientPayloadError as error:
            message = "unexpected error when reading response body. Please retry. Original error: unexpected EOF"
            raise CallFailed(message) from error
        except (aiohttp.ClientError, HttpProcessingError, OSError, ValueError) as error:
            raise post_failed(url, await _describe(error, config)) from error

    async def _send(self, config: ClientConfig, url: str, body: bytes | None, referer: str) -> WebhookResponse:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https"):
            raise post_failed(url, f"unsupported protocol scheme {fmt.quote(parts.scheme)}")
        address = host = parts.netloc.rpartition("@")[2]
        is_service = host == config.host
        if config.address and is_service:
            address = config.address
        server_name = config.service.host if config.service and parts.scheme == "https" else ""
        context = await self._tls_context(config.ca_bundle, server_name)
        if self._session.closed:
            raise post_failed(url, "context canceled")
        headers = {"Host": host, "Referer": referer, "Content-Type": "" if body is None else JSON}
        async with self._session.request(
            "GET" if body is None else "POST",
            parts._replace(netloc=address).geturl(),
            data=BytesIO(body) if body and len(body) > 1024 * 1024 else body,  # aiohttp wants large bodies streamed
            headers={name: value for name, value in headers.items() if value},
            ssl=False if is_service and self._services.is_trusted(config) else context,
            server_hostname=server_name or None,
            allow_redirects=False,
        ) as response:
            return await _read_response(response, url)

    async def _tls_context(self, ca_bundle: bytes, server_name: str) -> ssl.SSLContext:
        """Return a cached TLS context for calling the webhook ``server_name`` while trusting ``ca_bundle``.

        Caching matters because aiohttp reuses a connection only for requests with the same context object.
        """
        key = (ca_bundle, server_name)
        if context := self._tls_contexts.get(key):
            return context
        async with self._tls_lock:
            context = self._tls_contexts.get(key) or await asyncio.to_thread(create_tls_context, ca_bundle)
            self._tls_contexts.put(key, context, 32_000 + 5 * len(ca_bundle) if ca_bundle else 1_000_000)
            return context


async def _read_response(response: aiohttp.ClientResponse, url: str) -> WebhookResponse:
    body = BytesIO()
    while chunk := await response.content.readany():
        body.write(chunk)
        if body.tell() > MAX_RESPONSE_BYTES:
            raise post_failed(url, f"the response is larger than {MAX_RESPONSE_BYTES} bytes")
    headers = (response.headers.get(name, "") for name in ("Content-Type", "Location", "Retry-After"))
    # aiohttp represents invalid UTF-8 as surrogates, which cannot be encoded in an error message.
    return WebhookResponse(
        body.getvalue(), response.status, *(value.encode(errors="replace").decode() for value in headers)
    )


async def _describe(error: Exception, config: ClientConfig) -> str:
    """Describe a network or TLS error from a webhook call in the words of kube-apiserver's Go HTTP client."""
    match error:
        case aiohttp.ClientConnectorCertificateError():
            name = config.service.host if config.service else error.host
            reason = await explain_certificate_error(error.host, error.port or 0, name, config.ca_bundle)
            return f"tls: failed to verify certificate: {reason}"
        case aiohttp.ClientConnectorError():
            return describe_connect_error(error.os_error, error.host, error.port or 0)
        case aiohttp.ConnectionTimeoutError():
            return "net/http: TLS handshake timeout"
        case aiohttp.ClientResponseError() | HttpProcessingError():
            detail = " ".join(error.message[:200].split())
            return f"net/http: HTTP/1.x transport connection broken: malformed HTTP response {fmt.quote(detail)}"
        case ValueError():
            return f"dial tcp: invalid address: {error.__cause__ or error}"
    return describe_read_error(error)
