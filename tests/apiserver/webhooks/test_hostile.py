"""Calls to misbehaving webhooks are bounded in time and size."""

import asyncio
import gzip
import json
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

import pytest

from crdkit.apiserver.webhooks import transport
from crdkit.apiserver.webhooks.caller import CallFailed
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.responses import call_webhook
from tests.support.apiserver.webhook_servers import ReceivedRequest, http_response, webhook_server

Sender = Callable[[asyncio.StreamWriter], Awaitable[None]]
HEAD = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n"
OK = http_response(b'{"fine": true}')


@asynccontextmanager
async def raw_server(send: Sender, context: ssl.SSLContext) -> AsyncIterator[str]:
    """Run a server that lets ``send`` write the raw response, and yield its address."""

    tasks: set[asyncio.Task[None]] = set()

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        tasks.add(asyncio.current_task())
        try:
            await reader.readuntil(b"\r\n\r\n{}")
            await send(writer)
        except OSError, asyncio.IncompleteReadError:
            pass
        finally:
            writer.transport.abort()

    server = await asyncio.start_server(serve, "127.0.0.1", 0, ssl=context)
    yield f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
    server.close()
    await asyncio.gather(*tasks)


def endless(head: bytes, chunk: bytes, pause: float = 0.0) -> Sender:
    async def send(writer: asyncio.StreamWriter) -> None:
        writer.write(head)
        while True:
            writer.write(chunk)
            await writer.drain()
            await asyncio.sleep(pause)

    return send


@pytest.fixture
def low_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(transport, "MAX_RESPONSE_BYTES", 200_000)


CHUNK = b"4000\r\n" + b"x" * 0x4000 + b"\r\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("send", "message"),
    [
        (endless(HEAD + b"\r\n", b"x" * 16_384), "the response is larger than 200000 bytes"),
        (
            endless(HEAD + b"Content-Length: 99999999999\r\n\r\n", b"x" * 16_384),
            "the response is larger than 200000 bytes",
        ),
        (endless(HEAD + b"Transfer-Encoding: chunked\r\n\r\n", CHUNK), "the response is larger than 200000 bytes"),
        (endless(HEAD, b"X-More: " + b"y" * 8_000 + b"\r\n"), "malformed HTTP response"),
        (
            endless(HEAD + b"Transfer-Encoding: chunked\r\n\r\n0\r\n", b"X-More: y\r\n" * 1_000),
            "malformed HTTP response|EOF",
        ),
        (endless(HEAD + b"X-Long: ", b"y" * 8_000), "malformed HTTP response"),
        (endless(b"", b"HTTP/1.1 100 Continue\r\n\r\n" * 100), "EOF"),
        (endless(b"", b"HTTP/1.1 200 " + b"O" * 8_000), "malformed HTTP response"),
    ],
    ids=["body", "announced", "chunks", "fields", "trailers", "field", "interim", "reason"],
)
@pytest.mark.usefixtures("low_limits")
async def test_floods_are_cut_off(caller, authority, context, send, message):
    async with raw_server(send, context) as host:
        with pytest.raises(CallFailed, match=message):
            await caller.post(ClientConfig(host, ca_bundle=authority.bundle), b"{}", timeout_seconds=100)


@pytest.mark.parametrize(
    "send",
    [
        endless(HEAD + b"\r\n", b"x", 0.01),
        endless(HEAD, b"X: y\r\n", 0.01),
        endless(HEAD + b"Transfer-Encoding: chunked\r\n\r\n", b"1\r\nx\r\n", 0.01),
        endless(b"", b"HTTP/1.1 102 Processing\r\n\r\n", 0.01),
    ],
    ids=["body", "head", "chunks", "interim"],
)
async def test_slow_response_times_out(caller, authority, context, send):
    async with raw_server(send, context) as host:
        with pytest.raises(CallFailed, match="context deadline exceeded"):
            await caller.post(ClientConfig(host, ca_bundle=authority.bundle), b"{}", timeout_seconds=0.15)


async def test_compressed_response_is_not_decompressed(caller, authority, context):
    """Compression is never requested, which rules out decompression bombs."""
    compressed = gzip.compress(b" " * 5_000_000 + b"{}")
    async with webhook_server(http_response(compressed, Content_Encoding="gzip"), context) as server:
        response = await caller.post(ClientConfig(server.host, ca_bundle=authority.bundle), b"{}", timeout_seconds=30)
        assert "accept-encoding" not in server.requests[0].headers
    assert response.body == compressed


async def test_http_1_0_response(caller, authority, context):
    async def send(writer: asyncio.StreamWriter) -> None:
        writer.write(b'HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n{"fine": true}')
        await writer.drain()
        writer.close()
        await writer.wait_closed()

    async with raw_server(send, context) as host:
        response = await caller.post(ClientConfig(host, ca_bundle=authority.bundle), b"{}", timeout_seconds=30)
    assert json.loads(response.body) == {"fine": True}


@pytest.mark.parametrize(
    ("sent", "message"),
    [
        (b"HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n{}", "malformed HTTP response"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 3\r\n\r\n{}", "malformed HTTP response"),
        (b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", "malformed HTTP response"),
        (b"\x00\x01\x02\x03", "malformed HTTP response"),
        (
            b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: x\r\nConnection: upgrade\r\n\r\n",
            "the server responded with the status code 101",
        ),
    ],
)
async def test_malformed_response(caller, authority, context, sent, message):
    async def send(writer: asyncio.StreamWriter) -> None:
        writer.write(sent)
        await writer.drain()
        await writer.wait_closed()

    async with raw_server(send, context) as host:
        with pytest.raises(CallFailed, match=message):
            await call_webhook(caller, ClientConfig(host, ca_bundle=authority.bundle), b"{}", timeout_seconds=30)


async def test_partial_response_is_not_retried(caller, authority, context):
    """A partial response proves that the webhook received the request."""

    async def handler(_: ReceivedRequest) -> bytes:
        return OK if len(server.requests) == 1 else b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Le"

    async with webhook_server(handler, context) as server:
        config = ClientConfig(server.host, ca_bundle=authority.bundle)
        await caller.post(config, b"{}", timeout_seconds=30)
        with pytest.raises(CallFailed):
            await caller.post(config, b"{}", timeout_seconds=30)
        assert len(server.requests) == 2


async def test_closed_idle_connection_is_not_reused(caller, authority, context):
    async with webhook_server(OK, context) as server:
        config = ClientConfig(server.host, ca_bundle=authority.bundle)
        await caller.post(config, b"{}", timeout_seconds=30)
        await server.hang_up()
        await caller.post(config, b"{}", timeout_seconds=30)
        assert (server.connections, len(server.requests)) == (2, 2)


async def test_unsolicited_response_is_discarded(caller, authority, context):
    """The next request on the connection must not receive the extra response."""
    async with webhook_server(OK + http_response(b'{"forged": true}'), context) as server:
        config = ClientConfig(server.host, ca_bundle=authority.bundle)
        for _ in range(3):
            assert (await caller.post(config, b"{}", timeout_seconds=30)).body == b'{"fine": true}'


@pytest.mark.parametrize("after", ["9" * 5000, "-1", "soon"])
async def test_invalid_retry_after_is_ignored(caller, authority, context, after):
    async with webhook_server(http_response(b"", "503 Service Unavailable", Retry_After=after), context) as server:
        assert (
            await caller.post(ClientConfig(server.host, ca_bundle=authority.bundle), b"{}", timeout_seconds=30)
        ).status == 503


async def test_long_retry_after_times_out(caller, authority, context):
    async with webhook_server(http_response(b"", "503 Service Unavailable", Retry_After="9" * 18), context) as server:
        with pytest.raises(CallFailed, match="context deadline exceeded"):
            await caller.post(ClientConfig(server.host, ca_bundle=authority.bundle), b"{}", timeout_seconds=0.1)


async def test_flood_on_an_idle_connection_closes_it(caller, authority, context):
    idle = asyncio.Event()

    async def send(writer: asyncio.StreamWriter) -> None:
        writer.write(OK)
        await idle.wait()
        await endless(b"", OK, 0.001)(writer)

    async with asyncio.timeout(20), raw_server(send, context) as host:  # exits when the connection is closed
        assert (
            await caller.post(ClientConfig(host, ca_bundle=authority.bundle), b"{}", timeout_seconds=30)
        ).status == 200
        idle.set()
