"""Error messages for unsuccessful webhook responses."""

import pytest

from crdkit.apimachinery.meta.offload import SMALL_JSON, SMALL_YAML
from crdkit.apiserver.webhooks import responses
from crdkit.apiserver.webhooks.caller import CallFailed, WebhookResponse
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.responses import call_webhook
from tests.support.threads import threads_of


class FakeCaller:
    def __init__(self, response: WebhookResponse) -> None:
        self.response = response

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        return self.response


async def error_message(response: WebhookResponse) -> str:
    with pytest.raises(CallFailed) as failed:
        await call_webhook(FakeCaller(response), ClientConfig("h"), b"{}", timeout_seconds=1)
    return str(failed.value)


@pytest.mark.parametrize("status", [200, 201, 204, 206])
async def test_success_codes(status):
    assert (
        await call_webhook(FakeCaller(WebhookResponse(b"x", status)), ClientConfig("h"), b"{}", timeout_seconds=1)
        == b"x"
    )


@pytest.mark.parametrize(
    ("status", "expected"),
    [
        (302, "the server responded with the status code 302 but did not return more information"),
        (400, "the server rejected our request for an unknown reason"),
        (401, "the server has asked for the client to provide credentials"),
        (403, "unknown"),
        (404, "the server could not find the requested resource"),
        (405, "the server does not allow this method on the requested resource"),
        (406, "the server was unable to respond with a content type that the client supports"),
        (409, "the server reported a conflict"),
        (418, "the server responded with the status code 418 but did not return more information"),
        (422, "the server rejected our request due to an error in our request"),
        (429, "the server has received too many requests and has asked us to try again later"),
        (500, 'an error on the server ("unknown") has prevented the request from succeeding'),
        (503, "the server is currently unable to handle the request"),
        (
            504,
            "the server was unable to return a response in the time allotted, but may still be processing the request",
        ),
    ],
)
async def test_message_for_status_code(status, expected):
    assert await error_message(WebhookResponse(b"{}", status)) == expected


@pytest.mark.parametrize(
    ("response", "expected"),
    [
        (
            WebhookResponse(b" oh no\n", 500, "text/plain"),
            'an error on the server ("oh no") has prevented the request from succeeding',
        ),
        (
            WebhookResponse(b"x" * 3000, 500, ""),
            f'an error on the server ("{"x" * 2048}") has prevented the request from succeeding',
        ),
        (WebhookResponse(b"no entry", 403, "text/plain; charset=utf-8"), "no entry"),
        (WebhookResponse(b'{"kind":"Status","apiVersion":"v1","status":"Failure","message":"why"}', 418), "why"),
        (WebhookResponse(b'{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Conflict"}', 409), ""),
        (WebhookResponse(b"kind: Status\nstatus: Failure\nmessage: why", 500), "why"),
        (
            WebhookResponse(b'{"kind":"Status","apiVersion":"v1","status":"Success","message":"why"}', 500),
            'an error on the server ("unknown") has prevented the request from succeeding',
        ),
        (
            WebhookResponse(b'{"kind":"Pod","status":"Failure"}', 500),
            'an error on the server ("unknown") has prevented the request from succeeding',
        ),
        (
            WebhookResponse(b'{"status":"Failure","message":"why"}', 500),
            'an error on the server ("unknown") has prevented the request from succeeding',
        ),
        (WebhookResponse(b'{"kind":"Status","apiVersion":"foo/v1","status":"Failure","message":"why"}', 500), "why"),
        (WebhookResponse(b"", 415, "text/plain"), ""),
        (
            WebhookResponse(b"", 406, "text/plain"),
            "the server was unable to respond with a content type that the client supports",
        ),
        (WebhookResponse(b"", 200, ""), "0-length response with status code: 200 and content type: application/json"),
        (WebhookResponse(b"", 200, "text/html"), "0-length response with status code: 200 and content type: text/html"),
    ],
)
async def test_message_from_body(response, expected):
    assert await error_message(response) == expected


async def test_large_error_is_decoded_in_a_thread(monkeypatch: pytest.MonkeyPatch) -> None:
    threads = threads_of(monkeypatch, responses, "decode_document")
    for size, expected in (
        (SMALL_JSON, '{"kind":"Status","message":"%s","status":"Failure"}'),
        (SMALL_YAML, "kind: Status\nstatus: Failure\nmessage: %s"),
    ):
        for message in ("short", "x" * size):
            assert await error_message(WebhookResponse((expected % message).encode(), 500)) == message
    assert threads == [True, False, True, False]
