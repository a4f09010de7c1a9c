"""The ASGI application of the webhook: a health path, and ConversionReviews at any other path."""

import asyncio
from collections.abc import Awaitable, Callable
from http import HTTPStatus
from typing import Any, Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import failure
from crdkit.apiserver.conversion.responder import MalformedReview, Responder

HEALTH_PATH: Final = "/healthz"
MAX_BODY_BYTES: Final = 256 << 20
"""Far above the size of an object, because one review can hold a whole list."""
BODY_SECONDS: Final = 30.0
"""How long a client may take to send a body. kube-apiserver gives up on the whole call after this time."""

type Message = dict[str, Any]
type Receive = Callable[[], Awaitable[Message]]


class _Rejected(Exception):
    """A request gets an HTTP error. ``reason`` is the one in Kubernetes' Status."""

    def __init__(self, code: HTTPStatus, reason: str, message: str) -> None:
        super().__init__(message)
        self.code, self.reason = code, reason


@record
class Application:
    """Passes the body of each POST request to ``responder``."""

    responder: Responder

    async def __call__(self, scope: Message, receive: Receive, send: Callable[[Message], Awaitable[None]]) -> None:
        """Respond to one HTTP request."""
        code, content_type = HTTPStatus.OK, b"application/json"
        try:
            if scope["path"] == HEALTH_PATH and scope["method"] != "POST":
                body, content_type = b"ok\n", b"text/plain"
            else:
                body = await self._review(scope, receive)
        except _Rejected as error:
            self.responder.log(f"rejected a request: {error}")
            code, body = error.code, json.encode(failure(error.code.value, error.reason, str(error)))
        headers = [(b"content-type", content_type), (b"content-length", b"%d" % len(body))]
        await send({"type": "http.response.start", "status": code.value, "headers": headers})
        await send({"type": "http.response.body", "body": body})

    async def _review(self, scope: Message, receive: Receive) -> bytes:
        if scope["method"] != "POST":
            message = f"expected a POST request with a ConversionReview, or GET {HEALTH_PATH}"
            raise _Rejected(HTTPStatus.METHOD_NOT_ALLOWED, "MethodNotAllowed", message)
        _check_size(int(dict(scope["headers"]).get(b"content-length", 0)))
        try:
            body = await asyncio.wait_for(_read_body(receive), BODY_SECONDS)
            return await self.responder.respond(body)
        except TimeoutError as error:
            raise _Rejected(HTTPStatus.REQUEST_TIMEOUT, "Timeout", "the body did not arrive in time") from error
        except MalformedReview as error:
            raise _Rejected(HTTPStatus.BAD_REQUEST, "BadRequest", str(error)) from error


async def _read_body(receive: Receive) -> bytes:
    body = bytearray()
    while (message := await receive())["type"] == "http.request":
        body += message["body"]
        _check_size(len(body))
        if not message["more_body"]:
            return bytes(body)
    raise _Rejected(HTTPStatus.BAD_REQUEST, "BadRequest", "the client disconnected before the end of the body")


def _check_size(size: int) -> None:
    if size > MAX_BODY_BYTES:
        message = f"Request entity too large: limit is {MAX_BODY_BYTES}"
        raise _Rejected(HTTPStatus.CONTENT_TOO_LARGE, "RequestEntityTooLarge", message)
