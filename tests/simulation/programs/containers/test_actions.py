"""One attempt of a probe or hook."""

import asyncio
from collections.abc import AsyncIterator, Sequence
from typing import Any

import pytest

from crdkit.simulation.kubelet.script import Stream
from crdkit.simulation.programs.containers.actions import ActionTarget, Failure, perform
from crdkit.simulation.supervision.network import LOOPBACK, Network, Streams

RESPONSES = {
    "/ok?full=1": b"HTTP/1.1 204 No Content\r\n\r\n",
    "/old": b"HTTP/1.0 200 OK\r\n\r\nfine",
    "/hints": b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n",
    "/bad": b"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n",
    "/moved": b"HTTP/1.1 302 Found\r\nLocation: bad\r\n\r\n",
    "/absolute": b"HTTP/1.1 302 Found\r\nLocation: http://240.128.0.1:80/bad\r\n\r\n",
    "/away": b"HTTP/1.1 302 Found\r\nLocation: https://login.example.com/bad\r\n\r\n",
    "/loop": b"HTTP/1.1 302 Found\r\nLocation: /loop\r\n\r\n",
    "/garbage": b"-ERR code 200 unknown\r\n\r\n",
    "/silent": b"",
}


@pytest.fixture
async def target() -> AsyncIterator[ActionTarget]:
    """Provide a container in which only the port 80 is open."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if request := await reader.read(4096):
            writer.write(RESPONSES[request.split()[1].decode()])

    async def connect(_host: str, port: int) -> Streams:
        return await network.connect(LOOPBACK, listener.sockets[0].getsockname()[1] if port == 80 else 1)

    async def execute(command: Sequence[str], output: Stream) -> int:
        await asyncio.sleep(float(command[2]))
        await output.write(command[1].encode())
        return int(command[0])

    network = Network()
    listener = await network.listen(LOOPBACK, 0, serve)
    yield ActionTarget({"ports": [{"name": "http", "containerPort": 80}]}, "240.128.0.1", connect, execute)
    await asyncio.sleep(0.01)  # The server accepts the last connection.
    await network.close()


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("ok?full=1", None),
        ("/old", None),
        ("/away", None),
        ("/hints", "statuscode: 500"),
        ("/bad", "statuscode: 400"),
        ("/moved", "statuscode: 400"),
        ("/absolute", "statuscode: 400"),
        ("/loop", "stopped after 10 redirects"),
        ("/garbage", "malformed HTTP response"),
        ("/silent", "EOF"),
    ],
)
async def test_http(target: ActionTarget, path: str, message: str | None) -> None:
    failure = await perform({"httpGet": {"path": path, "port": "http", "scheme": "HTTP"}}, target)
    if message is None:
        assert failure is None
    else:
        assert failure is not None
        assert message in failure.message


@pytest.mark.parametrize(
    ("handler", "failure"),
    [
        ({"tcpSocket": {"port": 80}}, None),
        ({"grpc": {"port": 81}}, Failure("dial tcp 240.128.0.1:81: connect: connection refused")),
        ({"exec": {"command": ["1", "", "0"]}}, Failure("", explanation="the command exited with 1")),
        ({"exec": {"command": ["0", "fine", "0"]}}, None),
        ({"exec": {"command": ["1", "broken\n", "0"]}}, Failure("broken\n")),
        ({"exec": {"command": ["127", "missing", "0"]}}, Failure("missing", is_permanent=True)),
        ({"sleep": {"seconds": 0}}, None),
    ],
)
async def test_other_actions(target: ActionTarget, handler: dict[str, Any], failure: Failure | None) -> None:
    assert await perform(handler, target) == failure


async def test_unknown_port_is_an_error(target: ActionTarget) -> None:
    failure = await perform({"tcpSocket": {"port": "web"}}, target)
    assert failure is not None
    assert (failure.is_error, failure.describe()) == (True, "the container has no port named web")


async def test_timeout(target: ActionTarget) -> None:
    failure = await perform({"exec": {"command": ["0", "", "600"]}}, target, 0.01)
    assert failure == Failure('command timed out: "0  600" timed out after 0.01s')
