"""Builds responses in the format that the client asked for."""

from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apiserver.endpoints import negotiation, protobuf, rendering
from crdkit.apiserver.endpoints.messages import JSON, PROTOBUF, TEXT, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.negotiation import Media
from crdkit.apiserver.registry.chunked_body import ChunkedBody, ListBody

NOSNIFF: Final = ("X-Content-Type-Options", "nosniff")


async def render_body(request: HttpRequest, body: bytes | ListBody, media: Media) -> bytes | ChunkedBody:
    """Convert compact JSON to the negotiated media type, indented if the request calls for it."""
    pretty = negotiation.wants_indentation(request.query, media, request.headers.get(b"user-agent"))
    if isinstance(body, ListBody):
        if media.type == JSON and not pretty:
            return body.followed_by(b"\n")
        if media.type == PROTOBUF:
            return await protobuf.render_list(request.kube, body)
        body = body.joined()
    return await rendering.render(body, media.type, request.kube, pretty=pretty)


async def error_response(request: HttpRequest, error: StatusError, *headers: tuple[str, str]) -> HttpResponse:
    """Return the response that carries the Status of an error."""
    if retry_after := (error.status.get("details") or {}).get("retryAfterSeconds"):
        headers = (*headers, ("Retry-After", str(retry_after)))
    media = negotiation.for_error(request.headers.get(b"accept"))
    body = await render_body(request, json.encode(error.status), media)
    return HttpResponse(body, error.code, media.type, headers=headers, status=error.status)


def text_response(text: str, code: int = 200) -> HttpResponse:
    """Return a ``text/plain`` response."""
    return HttpResponse(text.encode("utf-8", "replace"), code, TEXT, headers=(NOSNIFF,))
