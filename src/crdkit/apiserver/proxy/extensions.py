"""Passes the requests for an APIService on to its extension API server, as kube-aggregator does."""

import asyncio
from functools import partial
from time import perf_counter
from typing import Final
from urllib.parse import urlencode

from crdkit.apimachinery.meta.status import PlainTextError, StatusError, failure
from crdkit.apimachinery.scheme.kinds import STREAMING_SUBRESOURCES
from crdkit.apiserver.aggregation.client import DEADLINE_EXCEEDED, DISCOVERY_SECONDS, ExtensionClient, ExtensionError
from crdkit.apiserver.aggregation.remote_apis import ExtensionService, RemoteAPI
from crdkit.apiserver.auth.front_proxy import identity_headers
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.watch_stream import WatchStream
from crdkit.apiserver.http_client import Exchange
from crdkit.apiserver.proxy.forwarding import Forwarder, Header, quote_path
from crdkit.apiserver.webhooks.network_errors import describe_read_error

_UNAVAILABLE: Final = "service unavailable\n"
_SAFE_METHODS: Final = ("GET", "HEAD", "OPTIONS")
_WRITE_METHODS: Final = ("POST", "PUT", "PATCH", "DELETE")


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
            exchange = await _send(forwarder, client, api.target, address, request)
            response = await forwarder.response(request, exchange)
    except ExtensionError as error:
        raise _unreachable(request, str(error)) from error
    except TimeoutError as error:
        raise _unreachable(request, DEADLINE_EXCEEDED) from error
    except OSError as error:
        raise _unreachable(request, describe_read_error(error)) from error
    if isinstance(response.body, WatchStream) and not _is_long_running(request, response):
        seconds = request.deadline - perf_counter()
        response.body.end_after(min(seconds, DISCOVERY_SECONDS) if is_discovery else seconds)
    return await _without_redirect(response)


async def _send(
    forwarder: Forwarder, client: ExtensionClient, target: ExtensionService, address: str, request: HttpRequest
) -> Exchange:
    """Send a request, on a connection that other users' requests share only if it is an ordinary read or write."""
    is_read = request.method in _SAFE_METHODS and not _has_body(request)
    # A server that does not expect a body would take it for the next request, which could name any user.
    is_shared = (is_read or request.method in _WRITE_METHODS) and not request.upgrade_protocol
    send = partial(forwarder.send, request, _target(request), _headers(request, address), keep_alive=is_shared)
    return await client.exchange(target, address, send, is_repeatable=is_read, reuse=is_shared)


def _is_long_running(request: HttpRequest, response: HttpResponse) -> bool:
    info = request.info
    return response.upgrade is not None or info.verb in ("watch", "proxy") or info.subresource in STREAMING_SUBRESOURCES


def _has_body(request: HttpRequest) -> bool:
    if isinstance(request.body, bytes):
        return bool(request.body)
    return bool(request.headers.get(b"transfer-encoding") or request.headers.get(b"content-length"))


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
