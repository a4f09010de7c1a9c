"""The webhook's HTTP interface and its stop, in this process."""

import asyncio
import json
import ssl
import threading
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from crdkit.apiserver.conversion.responder import Responder
from crdkit.apiserver.conversion.review import encode_request
from crdkit.apiserver.http import sockets
from crdkit.checkers.versions.serve import application
from crdkit.checkers.versions.serve.server import serve
from scripts.support.certificate_authority import CertificateAuthority
from scripts.support.waiting import eventually
from tests.support.apiserver.conversion_doubles import ferry, hostport

REVIEW = encode_request("v1", "7", ferry(hostPort="a:1"), "example.com/v1")
AUTHORITY = CertificateAuthority()


class Webhook:
    def __init__(self, directory: Path) -> None:
        self.log: list[str] = []
        self.stop, self.called, self.may_return = asyncio.Event(), threading.Event(), threading.Event()
        self.may_return.set()
        sock = sockets.bind("127.0.0.1", 0)
        self.port = sock.getsockname()[1]
        responder = Responder(self.convert, self.log.append)
        self.task = asyncio.create_task(serve(responder, sock, AUTHORITY.issue(directory), self.stop))

    def convert(self, obj: Any, api_version: str) -> Any:
        self.called.set()
        self.may_return.wait()
        return hostport(obj, api_version)

    async def send(self, request: str, body: bytes = b"", framing: str = "") -> tuple[int, bytes]:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(cadata=AUTHORITY.bundle.decode())
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port, ssl=context)
        try:
            framing = framing or f"content-length: {len(body)}"
            writer.write(f"{request} HTTP/1.1\r\nhost: hooks\r\n{framing}\r\n\r\n".encode() + body)
            head = await reader.readuntil(b"\r\n\r\n")
            return int(head[9:12]), await reader.readexactly(int(head.partition(b"content-length:")[2].split()[0]))
        finally:
            writer.transport.abort()


@pytest.fixture
async def webhook(tmp_path: Path) -> AsyncIterator[Webhook]:
    webhook = Webhook(tmp_path)
    await eventually(lambda: webhook.log)
    yield webhook
    webhook.may_return.set()
    webhook.stop.set()
    await webhook.task


@pytest.mark.parametrize("path", ["/", "/convert?timeout=30s"])
async def test_converts_at_any_path(webhook: Webhook, path: str) -> None:
    status, body = await webhook.send(f"POST {path}", REVIEW)
    assert (status, json.loads(body)["response"]["convertedObjects"][0]["spec"]) == (200, {"host": "a", "port": "1"})
    assert webhook.log == [f"serving conversions on https://127.0.0.1:{webhook.port}"]


@pytest.mark.parametrize(
    ("request_line", "body", "framing", "code", "reason"),
    [
        ("GET /convert", b"", "", 405, "MethodNotAllowed"),
        ("POST /", b"hunter2", "", 400, "BadRequest"),
        ("POST /", b"", "content-length: 1001", 413, "RequestEntityTooLarge"),
        ("POST /", b"3e9\r\n" + b"x" * 1001, "transfer-encoding: chunked", 413, "RequestEntityTooLarge"),
        ("POST /", b"hunter2", "content-length: 1000", 408, "Timeout"),
    ],
    ids=["method", "malformed", "declared size", "chunks", "slow"],
)
async def test_rejects_a_request_with_a_status(
    webhook: Webhook,
    monkeypatch: pytest.MonkeyPatch,
    request_line: str,
    body: bytes,
    framing: str,
    code: int,
    reason: str,
) -> None:
    monkeypatch.setattr(application, "MAX_BODY_BYTES", 1000)
    if reason == "Timeout":
        monkeypatch.setattr(application, "BODY_SECONDS", 0.01)
    status, response = await webhook.send(request_line, body, framing)
    assert (status, json.loads(response)["kind"], json.loads(response)["reason"]) == (code, "Status", reason)
    assert "hunter2" not in str(webhook.log)
    assert await webhook.send("GET /healthz") == (200, b"ok\n")


async def test_a_slow_conversion_holds_up_no_probe_and_is_finished_before_the_stop(webhook: Webhook) -> None:
    webhook.may_return.clear()
    request = asyncio.create_task(webhook.send("POST /", REVIEW))
    await eventually(webhook.called.is_set)
    assert await webhook.send("GET /healthz") == (200, b"ok\n")
    webhook.stop.set()
    with pytest.raises(ConnectionError):
        await webhook.send("GET /healthz")
    assert not webhook.task.done()
    webhook.may_return.set()
    assert json.loads((await request)[1])["response"]["result"] == {"status": "Success"}
