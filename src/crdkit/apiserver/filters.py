"""The steps that every HTTP request passes through. `crdkit.apiserver.app` runs them in order."""

import asyncio
import logging
from contextlib import suppress
from typing import Final, Protocol

from crdkit.apimachinery.gocompat import duration, fmt, json
from crdkit.apimachinery.gocompat.nesting import MAX_DEPTH
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import (
    PageNotFound,
    PlainTextError,
    StatusError,
    bad_request,
    failure,
    internal_error,
    unauthorized,
)
from crdkit.apiserver.auth import certificates
from crdkit.apiserver.auth.authentication import Authenticator, split_token_subprotocol
from crdkit.apiserver.auth.authorization import Decision, escape_html
from crdkit.apiserver.auth.token_reviews import ExpiredToken
from crdkit.apiserver.auth.user import ANONYMOUS, User
from crdkit.apiserver.endpoints import negotiation, rendering, warnings
from crdkit.apiserver.endpoints.messages import TEXT, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.responses import error_response, text_response
from crdkit.apiserver.endpoints.watch_stream import WatchStream
from crdkit.apiserver.storage.errors import StorageClosed, StorageError, Unavailable

logger = logging.getLogger(__name__)

MAX_REQUEST_SECONDS: Final = 60.0
MAX_AUDIT_ID_LENGTH: Final = 1024
GZIP_THRESHOLD_BYTES: Final = 128 * 1024
_REJECTED_BODY_SECONDS: Final = 0.5
"""How long a response waits for a body that only a trace needs. Clients send it right after the headers."""


class Observer(Protocol):
    """Records finished requests, such as for metrics or a log."""

    def observe(self, request: HttpRequest, response: HttpResponse, seconds: float) -> None:
        """Record a request that took ``seconds`` to handle. This must not block or raise.

        It is called when the response is ready, which for a watch is when the stream starts.
        """
        ...


def timeout_seconds(request: HttpRequest) -> float:
    """Return the time allowed for a request: 60 seconds, or ``?timeout=`` if that is shorter. Raises `StatusError`."""
    value = request.query.first("timeout")
    if not value or request.info.verb == "watch":
        return MAX_REQUEST_SECONDS
    try:
        seconds = duration.parse(value) / 1e9
    except duration.DurationError as error:
        raise bad_request(f"invalid timeout specified in the request URL - {error}") from error
    return seconds if 0 < seconds < MAX_REQUEST_SECONDS else MAX_REQUEST_SECONDS


async def authenticate(authenticator: Authenticator, request: HttpRequest) -> None:
    """Set the request's user from a front proxy's headers, its client certificate or its bearer token, if any.

    Raises `StatusError` (401) for invalid credentials, and for missing ones unless the path is open to anybody.
    """
    try:
        user = await _certificate_user(authenticator, request) or await _bearer_user(authenticator, request)
    except StatusError as error:
        if isinstance(error.__cause__, ExpiredToken):
            request.expired_user = error.__cause__.subject
        raise
    if user is ANONYMOUS and request.client_certificate and authenticator.front_proxy:
        raise unauthorized()  # The certificate is neither that of a client nor that of a proxy which names a user.
    if user is ANONYMOUS and authenticator.open_paths is not None and request.path not in authenticator.open_paths:
        raise unauthorized()
    request.user = request.authenticated_user = user


async def _certificate_user(authenticator: Authenticator, request: HttpRequest) -> User | None:
    if request.client_certificate is None:
        return None
    certificate, der = request.client_certificate
    if der == authenticator.admin_certificate:
        # kubectl --token also sends the kubeconfig's certificate. If that counted, a test of RBAC would always pass.
        if request.headers.get(b"authorization"):
            return None
        return await _subprotocol_user(authenticator, request) or certificates.user_from_certificate(certificate, der)
    if token := authenticator.certificate_tokens.get(der):
        if request.headers.get(b"authorization"):
            return None
        return await _subprotocol_user(authenticator, request) or await authenticator.authenticate(
            f"Bearer {token}", []
        )
    if authenticator.front_proxy is None:
        return certificates.user_from_certificate(certificate, der)
    return authenticator.front_proxy.user(certificate, der, request.headers.with_prefix(b""))


async def _bearer_user(authenticator: Authenticator, request: HttpRequest) -> User:
    """Return the user of the first valid token: that of the Authorization header, or that of a WebSocket."""
    try:
        user = await authenticator.authenticate(request.headers.get(b"authorization"), request.warnings)
    except StatusError:
        if subprotocol_user := await _subprotocol_user(authenticator, request):
            return subprotocol_user
        raise
    if user is ANONYMOUS:
        return await _subprotocol_user(authenticator, request) or ANONYMOUS
    return user


async def _subprotocol_user(authenticator: Authenticator, request: HttpRequest) -> User | None:
    """Return the user of the token among a WebSocket's subprotocols, if any, and remove that subprotocol."""
    if not request.wants_websocket:
        return None
    token, others = split_token_subprotocol(request.headers.tokens(b"sec-websocket-protocol"))
    if not token:
        return None
    user = await authenticator.authenticate_token(token)
    request.headers = request.headers.replaced(b"sec-websocket-protocol", ",".join(others))
    return user


def authorization_failure(request: HttpRequest, decision: Decision) -> PlainTextError:
    """Return the 500 error for a request that no authorizer has allowed, and that one could not decide."""
    target = request.path + (f"?{request.raw_query.decode(errors='replace')}" if request.raw_query else "")
    return PlainTextError(500, escape_html(f"Internal Server Error: {fmt.quote(target)}: {decision.error}\n"))


def needs_current_state(request: HttpRequest) -> bool:
    """Return whether this server must catch up with other servers' writes to etcd before it handles a request.

    That applies to all resource requests, except reads whose resourceVersion parameter allows stale data.
    """
    return request.info.is_resource and not (
        request.info.verb in ("get", "list", "watch")
        and request.query.first("resourceVersion")
        and request.query.first("resourceVersionMatch") != "Exact"
    )


def timeout_response() -> HttpResponse:
    """Return the 504 response for a request that ran out of time."""
    status = failure(504, "Timeout", "Timeout: request did not complete within the allotted timeout", {})
    del status["kind"], status["apiVersion"]  # kube-apiserver writes this Status without its serializers
    return HttpResponse(json.encode(status) + b"\n", 504, TEXT, status=status)


async def exception_response(request: HttpRequest, error: Exception) -> HttpResponse:
    """Turn an exception into a response. The details of an unexpected one go to the log, never to the client."""
    match error:
        case StatusError():
            status = error
        case PageNotFound() if request.kube.has(Feature.UNKNOWN_PATH_STATUS):
            status = StatusError(failure(error.code, "NotFound", error.body.strip()))
        case PlainTextError():
            return text_response(error.body, error.code)
        case StorageError():
            logger.warning("storage error: %s", error)
            status = _storage_status(error)
        case RecursionError():
            status = bad_request(f"objects may not be nested deeper than {MAX_DEPTH} levels")
        case _:
            audit_id = request.audit_id
            logger.error("unhandled error: %s %s (audit ID %s)", request.method, request.path, audit_id, exc_info=error)
            status = internal_error(f"see the server log (audit ID {audit_id})")
    return await error_response(request, status)


def _storage_status(error: StorageError) -> StatusError:
    # No Retry-After: clients would retry automatically, and the write may have been committed.
    if isinstance(error, Unavailable):
        return StatusError(failure(504, "Timeout", str(error), {}))
    if isinstance(error, StorageClosed):
        return StatusError(failure(503, "ServiceUnavailable", "the server is stopping", {}))
    return internal_error(str(error))


async def receive_rejected_secret(request: HttpRequest) -> None:
    """Read the body of a rejected write of a Secret, unless its client is unknown or waits for "100 Continue".

    An operator that may not write a Secret often logs its values, and a trace can hide only those that it knows.
    """
    is_known = request.authenticated_user not in (None, ANONYMOUS) or request.expired_user
    is_write = request.method != "GET" and (request.info.group, request.info.resource) == ("", "secrets")
    if is_write and is_known and not request.headers.get(b"expect"):
        with suppress(TimeoutError, StatusError):  # The response stays the same if the body is late, cut or too large.
            await asyncio.wait_for(request.read_body(), _REJECTED_BODY_SECONDS)


def add_headers(request: HttpRequest, response: HttpResponse) -> None:
    """Add the request's audit ID and warnings to the response headers."""
    headers = [("Audit-Id", request.audit_id), *response.headers]
    if request.warnings:
        headers += [("Warning", value) for value in warnings.header_values(request.warnings)]
    response.headers = headers


async def compress(request: HttpRequest, response: HttpResponse) -> None:
    """Compress the body of a large response if the client accepts gzip."""
    if response.encoded or isinstance(response.body, WatchStream) or len(response.body) <= GZIP_THRESHOLD_BYTES:
        return
    if negotiation.wants_gzip(request.headers.get(b"accept-encoding")):
        response.body = await rendering.compress(response.body)
        response.headers = (*response.headers, ("Content-Encoding", "gzip"), ("Vary", "Accept-Encoding"))
