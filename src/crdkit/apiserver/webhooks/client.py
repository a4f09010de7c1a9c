"""Calls admission and conversion webhooks over HTTPS, with the timeouts, redirects and retries of client-go."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from importlib import import_module
from typing import TYPE_CHECKING, Final
from urllib.parse import quote, urldefrag, urljoin

from crdkit.apimachinery.gocompat import fmt
from crdkit.apiserver import http_client
from crdkit.apiserver.webhooks.caller import (
    CallFailed,
    CallSkipped,
    ServiceNotFound,
    UnresolvedService,
    WebhookResponse,
)
from crdkit.apiserver.webhooks.client_config import ClientConfig, Service
from crdkit.apiserver.webhooks.network_errors import post_failed
from crdkit.apiserver.webhooks.services import ServiceResolver

if TYPE_CHECKING:
    from crdkit.apiserver.webhooks.transport import Transport

_MAX_RETRIES: Final = 10
_MAX_REDIRECTS: Final = 10
_REDIRECTS: Final = (301, 302, 303, 307, 308)


class HttpCaller:
    """Calls webhooks over HTTPS with pooled connections. Call `close` on the event loop that made the calls.

    ``services`` gives the addresses of webhooks that are configured with a Service instead of a URL.
    ``exists`` says whether a Service is in the cluster, which decides the error for one without an address.
    ``resolve`` finds the address of any other Service, and raises `LookupError` if it should have one but has not.
    """

    def __init__(
        self,
        services: ServiceResolver | None = None,
        exists: Callable[[Service], bool] = lambda _: True,
        resolve: Callable[[Service], Awaitable[str | None]] | None = None,
    ) -> None:
        self._services, self._exists, self._resolve = services or ServiceResolver(), exists, resolve
        self._transport: Transport | None = None

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        """Post JSON to a webhook. The timeout covers all redirects and retries. Raises `CallFailed`."""
        url = config.url(timeout_seconds)
        if config.service:
            config = replace(config, address=await self._address(config.service, url))
        transport = self._transport or await self._load_transport()
        try:
            async with asyncio.timeout(timeout_seconds):
                response = await _follow_redirects(transport, config, url, body)
                for _ in range(_MAX_RETRIES):
                    if (delay := _retry_delay(response)) is None:
                        break
                    await asyncio.sleep(min(delay, timeout_seconds))
                    response = await _follow_redirects(transport, config, url, body)
        except TimeoutError as error:
            raise post_failed(url, "context deadline exceeded") from error
        return response

    async def get(self, url: str, ca_bundle: bytes, *, timeout_seconds: float) -> WebhookResponse:
        """Fetch a document, such as the keys of an OpenID issuer, without following redirects. Raises `CallFailed`."""
        transport = self._transport or await self._load_transport()
        try:
            async with asyncio.timeout(timeout_seconds):
                return await transport.send(ClientConfig("", ca_bundle=ca_bundle), url, None, "")
        except TimeoutError as error:
            raise CallFailed(f"Get {fmt.quote(url)}: context deadline exceeded") from error
        except CallFailed as error:
            raise CallFailed(str(error).replace("Post", "Get", 1)) from error

    async def _address(self, service: Service, url: str) -> str:
        try:
            if address := self._services.find(service) or (self._resolve and await self._resolve(service)):
                return address
        except LookupError as error:
            raise post_failed(url, str(error)) from error
        name = f"{service.name}.{service.namespace}"
        advice = f'service "{service.name}" has no address: give one with --service-resolver {name}=HOST:PORT'
        if self._services.skip_unresolved:
            raise CallSkipped(advice)
        if not self._exists(service):
            raise post_failed(url, f'service "{service.name}" not found', ServiceNotFound)
        raise UnresolvedService(str(post_failed(url, advice)))

    async def close(self) -> None:
        """Close all connections, failing any calls in progress."""
        if self._transport is not None:
            await self._transport.close()

    async def _load_transport(self) -> Transport:
        # These imports take too long for start-up or for the event loop.
        await http_client.load()
        module = await asyncio.to_thread(import_module, "crdkit.apiserver.webhooks.transport")
        transport: Transport = self._transport or module.Transport(self._services)
        self._transport = transport
        return transport


async def _follow_redirects(
    transport: Transport, config: ClientConfig, url: str, body: bytes | None
) -> WebhookResponse:
    referer = location = ""
    for _ in range(_MAX_REDIRECTS):
        response = await transport.send(config, url, body, referer)
        location = response.location
        if response.status not in _REDIRECTS or not location or not config.follows_redirects:
            return response
        from crdkit.apimachinery.gocompat import net_url  # noqa: PLC0415 (start-up time)

        try:
            net_url.parse(location)
            referer, url = url, urldefrag(urljoin(url, quote(location, safe="%/:?#[]@!$&'()*+,;="))).url
        except (net_url.UrlError, ValueError) as error:
            raise post_failed(url, f"failed to parse Location header {fmt.quote(location)}: {error}") from error
        if response.status < 307:
            body = None
    raise post_failed(location, f"stopped after {_MAX_REDIRECTS} redirects")


def _retry_delay(response: WebhookResponse) -> int | None:
    """Return the seconds to wait before calling a webhook again, or None if the call should not be retried.

    Only a 429 or 5xx response with a numeric Retry-After header is retried.
    """
    seconds = response.retry_after
    is_retryable = response.status == 429 or response.status >= 500
    return int(seconds) if is_retryable and seconds.isdecimal() and len(seconds) <= 18 else None
