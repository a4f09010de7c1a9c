"""Connections that are relayed from one address to another."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import closing
from functools import partial

import pytest

from crdkit.simulation.supervision.network import LOOPBACK, Dial, Network, Serve, Streams, assign_addresses


@pytest.fixture
async def network() -> AsyncIterator[Network]:
    network = Network()
    yield network
    await network.close()
    await asyncio.sleep(0)  # The transports close in the next turn of the event loop.


def port_of(listener: asyncio.Server) -> int:
    return int(listener.sockets[0].getsockname()[1])


async def through_relay(network: Network, serve: Serve) -> Streams:
    backend = await network.listen(LOOPBACK, 0, serve)
    return await connect_to_relay(network, partial(network.connect, LOOPBACK, port_of(backend)))


async def connect_to_relay(network: Network, dial: Dial) -> Streams:
    return await network.connect(LOOPBACK, port_of(await network.relay(LOOPBACK, 0, dial)))


async def echo(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    while data := await reader.read(100):
        writer.write(data)


async def test_end_of_the_request_reaches_the_server(network: Network) -> None:
    async def count(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"%d" % len(await reader.read()))

    reader, writer = await through_relay(network, count)
    with closing(writer):
        writer.write(bytes(1_000_000))
        writer.write_eof()
        assert await asyncio.wait_for(reader.read(), 10) == b"1000000"


async def test_end_of_the_response_reaches_a_client_that_is_still_sending(network: Network) -> None:
    async def greet(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"hello")
        writer.write_eof()
        await reader.read()

    reader, writer = await through_relay(network, greet)
    with closing(writer):
        assert await asyncio.wait_for(reader.read(), 10) == b"hello"


@pytest.mark.parametrize("error", [ConnectionRefusedError, LookupError])
async def test_failure_to_connect_is_an_error_for_the_client(network: Network, error: type[Exception]) -> None:
    async def dial() -> Streams:
        raise error

    with pytest.raises(ConnectionResetError):
        await read_all(await connect_to_relay(network, dial))


async def read_all(streams: Streams) -> bytes:
    reader, writer = streams
    with closing(writer):
        return await reader.read()


async def test_connections_outlast_their_listener_but_not_the_network(network: Network) -> None:
    listener = await network.listen(LOOPBACK, 0, echo)
    port = port_of(listener)
    reader, writer = await network.connect(LOOPBACK, port)
    with closing(writer):
        writer.write(b"a")
        assert await reader.read(1) == b"a"
        network.stop_listening(listener)
        with pytest.raises(ConnectionRefusedError):
            await network.connect(LOOPBACK, port)
        writer.write(b"b")
        assert await reader.read(1) == b"b"
        await network.close()
        assert await reader.read() == b""


async def test_connections_are_bounded(network: Network, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.simulation.supervision.network.MAX_CONNECTIONS", 1)
    port = port_of(await network.listen(LOOPBACK, 0, echo))
    _, first = await network.connect(LOOPBACK, port)
    with closing(first), pytest.raises(ConnectionResetError):
        await read_all(await network.connect(LOOPBACK, port))


def test_each_outside_name_has_its_own_address() -> None:
    addresses = assign_addresses(["a", "localhost", "192.0.2.1", "b", "a"])
    assert (addresses["localhost"], addresses["192.0.2.1"]) == (LOOPBACK, "192.0.2.1")
    assert len(set(addresses.values())) == 4
