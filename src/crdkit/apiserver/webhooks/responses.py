"""Turn unsuccessful webhook responses into the error messages of Kubernetes' Go client."""

from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.offload import run_in_thread_if
from crdkit.apimachinery.meta.types import Json
from crdkit.apiserver.webhooks.caller import JSON, Caller, CallFailed, ErrorResponse, WebhookResponse
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.documents import DocumentError, decode_document, is_large_document

_MAX_EXCERPT_BYTES: Final = 2048
_UNKNOWN: Final = "unknown"
_MESSAGES: Final = {
    400: "the server rejected our request for an unknown reason",
    401: "the server has asked for the client to provide credentials",
    404: "the server could not find the requested resource",
    405: "the server does not allow this method on the requested resource",
    409: "the server reported a conflict",
    422: "the server rejected our request due to an error in our request",
    429: "the server has received too many requests and has asked us to try again later",
    503: "the server is currently unable to handle the request",
    504: "the server was unable to return a response in the time allotted, but may still be processing the request",
}
_NOT_ACCEPTABLE: Final = "the server was unable to respond with a content type that the client supports"


async def call_webhook(caller: Caller, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> bytes:
    """Post to a webhook and return the body of its successful, non-empty response. Raises `CallFailed`."""
    response = await caller.post(config, body, timeout_seconds=timeout_seconds)
    await check_status(response)
    if not response.body:
        raise CallFailed(
            f"0-length response with status code: {response.status} and content type: {response.content_type or JSON}"
        )
    return response.body


async def check_status(response: WebhookResponse) -> None:
    """Raise `ErrorResponse` unless a webhook's response has a successful HTTP status."""
    if not 200 <= response.status <= 206:
        message = await run_in_thread_if(is_large_document(response.body), _status_message, response.body)
        raise ErrorResponse(_generic_message(response) if message is None else message, response.status)


def _status_message(body: bytes) -> str | None:
    """Return the ``message`` of a webhook's response body if that is a Status with ``status: Failure``, else None."""
    try:
        document = decode_document(body)
    except DocumentError:
        return None
    if document.kind != "Status":
        return None
    value: Json = document.value
    if value.get("status") != "Failure" or not isinstance(message := value.get("message", ""), str):
        return None
    return message


def _generic_message(response: WebhookResponse) -> str:
    code, excerpt = response.status, _body_excerpt(response)
    if code in _MESSAGES:
        return _MESSAGES[code]
    if code in (403, 415):
        return excerpt
    if code == 406:
        return _NOT_ACCEPTABLE if excerpt in ("", _UNKNOWN) else excerpt
    if code >= 500:
        return f"an error on the server ({fmt.quote(excerpt)}) has prevented the request from succeeding"
    return f"the server responded with the status code {code} but did not return more information"


def _body_excerpt(response: WebhookResponse) -> str:
    """Return the start of a webhook's response body to quote in an error.

    Returns "unknown" if the response has a Content-Type other than ``text/*``, even if that is JSON.
    """
    media_type = response.content_type.partition(";")[0].strip().lower()
    if media_type and not media_type.startswith("text/"):
        return _UNKNOWN
    return response.body[:_MAX_EXCERPT_BYTES].decode(errors="replace").strip()
