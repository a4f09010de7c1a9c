"""The middleware that every request passes through: error handling, timeouts, authentication and so on.

As in kube-apiserver, each step is called a filter. It takes its dependencies, the next step (``call_next``) and the
request, and returns the response. The filters appear here outermost first; `crdkit.server.app` chains them.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Sequence
from time import perf_counter
from typing import Final, Protocol

from crdkit.auth import certificates, impersonation
from crdkit.auth.authentication import Authenticator
from crdkit.auth.authorization import Authorizer, require
from crdkit.gocompat import duration, json
from crdkit.gocompat.nesting import MAX_DEPTH
from crdkit.meta.status import PlainTextError, StatusError, bad_request, failure, internal_error
from crdkit.meta.uids import new_uid
from crdkit.meta.version import KubeVersion
from crdkit.server.endpoints import negotiation, rendering, request_info, warnings
from crdkit.server.endpoints.messages import TEXT, Handler, HttpRequest, HttpResponse
from crdkit.server.endpoints.responses import NOSNIFF, error_response, text_response
from crdkit.server.endpoints.watch_stream import WatchStream
from crdkit.storage.cache import Cache
from crdkit.storage.errors import StorageClosed, StorageError, Unavailable

logger = logging.getLogger(__name__)

MAX_REQUEST_SECONDS: Final = 60.0
MAX_AUDIT_ID_LENGTH: Final = 1024
GZIP_THRESHOLD_BYTES: Final = 128 * 1024


class Observer(Protocol):
    """Records finished requests, such as for metrics or a log."""

    def observe(self, request: HttpRequest, response: HttpResponse, seconds: float) -> None:
        """Record a request. This runs on the event loop and must not block or raise."""
        ...


async def compress(call_next: Handler, request: HttpRequest) -> HttpResponse:
    """Compress a large response if the client accepts gzip."""
    response = await call_next(request)
    if response.encoded or isinstance(response.body, WatchStream) or len(response.body) <= GZIP_THRESHOLD_BYTES:
        return response
    if negotiation.wants_gzip(request.headers.get(b"accept-encoding")):
        response.body = await rendering.compress(response.body)
        response.headers = (*response.headers, ("Content-Encoding", "gzip"), ("Vary", "Accept-Encoding"))
    return response


async def observe(observers: Sequence[Observer], call_next: Handler, request: HttpRequest) -> HttpResponse:
    """Time a request and report it to ``observers``, such as the metrics and the audit log.

    This happens when the response is ready to be sent, so a watch is reported when it starts.
    """
    started = perf_counter()
    response = await call_next(request)
    seconds = perf_counter() - started
    for observer in observers:
        observer.observe(request, response, seconds)
    return response


async def add_headers(call_next: Handler, request: HttpRequest) -> HttpResponse:
    """Assign an audit ID, and add it and the request's warnings to the response headers."""
    request.audit_id = request.headers.get(b"audit-id")[:MAX_AUDIT_ID_LENGTH] or new_uid()
    response = await call_next(request)
    headers = [("Audit-Id", request.audit_id), *response.headers]
    if request.warnings:
        headers += [("Warning", value) for value in warnings.header_values(request.warnings)]
    response.headers = headers
    return response


async def handle_errors(call_next: Handler, request: HttpRequest) -> HttpResponse:
    """Turn exceptions into responses. The details of an unexpected one go to the log, never to the client."""
    try:
        return await call_next(request)
    except StatusError as error:
        return await error_response(request, error)
    except PlainTextError as error:
        return text_response(error.body, error.code)
    except StorageError as error:
        logger.warning("storage error: %s", error)
        return await error_response(request, _storage_status(error))
    except RecursionError:
        return await error_response(request, bad_request(f"objects may not be nested deeper than {MAX_DEPTH} levels"))
    except Exception:
        logger.exception("unhandled error: %s %s (audit ID %s)", request.method, request.path, request.audit_id)
        return await error_response(request, internal_error(f"see the server log (audit ID {request.audit_id})"))


def _storage_status(error: StorageError) -> StatusError:
    # No Retry-After: clients would retry automatically, and the write may have been committed.
    if isinstance(error, Unavailable):
        return StatusError(failure(504, "Timeout", str(error), {}))
    if isinstance(error, StorageClosed):
        return StatusError(failure(503, "ServiceUnavailable", "the server is stopping", {}))
    return internal_error(str(error))


async def resolve_request_info(kube: KubeVersion, call_next: Handler, request: HttpRequest) -> HttpResponse:
    """Record on the request its Kubernetes verb and resource (``info``) and the emulated version (``kube``)."""
    request.kube = kube
    request.info = request_info.parse(request.method, request.path, request.query)
    return await call_next(request)


async def enforce_timeout(call_next: Handler, request: HttpRequest) -> HttpResponse:
    """Respond with 504 after 60 seconds, or after ``?timeout=`` if that is shorter. This includes reading the body."""
    seconds = _timeout_seconds(request)
    try:
        async with asyncio.timeout(seconds) as timeout:
            if seconds < 0.001:  # below the resolution of timers, but it must still expire
                await asyncio.sleep(1)
            return await call_next(request)
    except TimeoutError:
        if not timeout.expired():
            raise
    status = failure(504, "Timeout", "Timeout: request did not complete within the allotted timeout", {})
    del status["kind"], status["apiVersion"]  # kube-apiserver writes this Status without its serializers
    return HttpResponse(json.encode(status) + b"\n", 504, TEXT, status=status)


def _timeout_seconds(request: HttpRequest) -> float:
    value = request.query.first("timeout")
    if not value or request.info.verb == "watch":
        return MAX_REQUEST_SECONDS
    try:
        seconds = duration.parse(value) / 1e9
    except duration.DurationError as error:
        raise bad_request(f"invalid timeout specified in the request URL - {error}") from error
    return seconds if 0 < seconds < MAX_REQUEST_SECONDS else MAX_REQUEST_SECONDS


async def authenticate(
    authenticator: Authenticator, cache: Cache, call_next: Handler, request: HttpRequest
) -> HttpResponse:
    """Identify the user by client certificate or bearer token. A request with neither is anonymous."""
    user = certificates.user_from_certificate(*request.client_certificate) if request.client_certificate else None
    if user is None:
        authorization = request.headers.get(b"authorization")
        try:
            user = authenticator.authenticate(authorization, request.warnings)
        except StatusError:
            if not cache.shared:
                raise
            await cache.catch_up()  # Another server may have just created the token's account or signing key.
            user = authenticator.authenticate(authorization, request.warnings)
    request.user = request.authenticated_user = user
    return await call_next(request)


async def sync_cache(cache: Cache, call_next: Handler, request: HttpRequest) -> HttpResponse:
    """Catch up with the writes of other servers on the same etcd, so that RBAC and reads use the current state."""
    if cache.shared and request.info.is_resource and not _allows_stale_read(request):
        await cache.catch_up()
    return await call_next(request)


def _allows_stale_read(request: HttpRequest) -> bool:
    return (
        request.info.verb in ("get", "list", "watch")
        and bool(request.query.first("resourceVersion"))
        and request.query.first("resourceVersionMatch") != "Exact"
    )


async def impersonate(authorizer: Authorizer, call_next: Handler, request: HttpRequest) -> HttpResponse:
    """Switch to the user in the ``Impersonate-*`` headers, if the authenticated user is allowed to."""
    if headers := request.headers.with_prefix(b"impersonate-"):
        request.user = impersonation.impersonate(request.user, headers, request.info, authorizer, request.kube)
    return await call_next(request)


async def authorize(authorizer: Authorizer, call_next: Handler, request: HttpRequest) -> HttpResponse:
    """Respond with 403 unless the user may make the request. This runs before the request body is read."""
    try:
        require(authorizer, request.user, request.info)
    except StatusError as error:
        return await error_response(request, error, NOSNIFF)
    return await call_next(request)
