"""Passes the requests for an APIService on to its extension API server, as kube-aggregator does."""

from __future__ import annotations

import asyncio
from typing import Final
from urllib.parse import urlencode

from crdkit.apimachinery.meta.status import PlainTextError, StatusError, failure
from crdkit.apiserver.aggregation.client import DEADLINE_EXCEEDED, DISCOVERY_SECONDS, ExtensionClient, ExtensionError
from crdkit.apiserver.aggregation.remote_apis import RemoteAPI
from crdkit.apiserver.auth.front_proxy import identity_headers
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.watch_stream import WatchStream
from crdkit.apiserver.proxy.forwarding import Forwarder, Header, quote_path
from crdkit.apiserver.webhooks.network_errors import describe_read_error

_UNAVAILABLE: Final = "service unavailable\n"


async def forward_to_extension(
    forwarder: Forwarder, client: ExtensionClient | None, api: RemoteAPI, request: HttpRequest
) -> HttpResponse:
    """Return an extension API server's response to an authorized request. Raises `PlainTextError` or `StatusError`."""
    if not api.has_address:  # kubectl shows the message of a Status, but not plain text.
        raise StatusError(failure(503, "ServiceUnavailable", api.advice))
    if client is None or not api.is_available:
        raise PlainTextError(503, _UNAVAILABLE)
    try:
        address = await client.address(api.target.service)
    except ExtensionError as error:
        raise PlainTextError(503, _UNAVAILABLE) from error
    if address is None:
        raise PlainTextError(503, _UNAVAILABLE)
    # Clients wait for the discovery of every API, so one slow server must not hold them up.
    is_discovery = not request.info.is_resource and request.path.startswith("/apis/")
    try:
        async with asyncio.timeout(DISCOVERY_SECONDS if is_discovery else None):
            exchange = await client.connect(api.target, address)
            response = await forwarder.forward(request, exchange, _target(request), _headers(request, address))
    except ExtensionError as error:
        raise _unreachable(request, str(error)) from error
    except TimeoutError as error:
        raise _unreachable(request, DEADLINE_EXCEEDED) from error
    except OSError as error:
        raise _unreachable(request, describe_read_error(error)) from error
    if isinstance(response.body, WatchStream) and is_discovery:
        response.body.end_after(DISCOVERY_SECONDS)
    return await _without_redirect(response)


def _target(request: HttpRequest) -> str:
    """Return the path and the query as this server has understood and authorized them."""
    query = urlencode(sorted(request.query.items()), doseq=True, errors="replace")
    return quote_path(request.path) + (f"?{query}" if query else "")


def _headers(request: HttpRequest, address: str) -> list[Header]:
    headers = [("Host", address), ("Audit-Id", request.audit_id), *identity_headers(request.user)]
    if not request.upgrade_protocol:
        headers.append(("X-Forwarded-Host", address))
        headers.append(("X-Forwarded-Proto", "https"))
        headers.append(("X-Forwarded-Uri", quote_path(request.path)))
    return headers


def _unreachable(request: HttpRequest, reason: str) -> PlainTextError:
    prefix = "" if request.upgrade_protocol else "error trying to reach service: "
    return PlainTextError(503, f"{prefix}{reason}\n")


async def _without_redirect(response: HttpResponse) -> HttpResponse:
    """Replace a redirect with an error, since a client could follow it with its credentials (CVE-2022-3172)."""
    if not 300 <= response.code < 400 or not any(name == "location" and value for name, value in response.headers):
        return response
    if isinstance(response.body, WatchStream):
        await response.body.aclose()
    raise PlainTextError(502, "the backend attempted to redirect this request, which is not permitted")
