"""Runs exec and port-forward connections, over WebSocket or SPDY, once their requests have been checked."""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Mapping, Sequence
from contextlib import closing, suppress
from typing import Any, Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import bad_request
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.endpoints import websocket
from crdkit.apiserver.endpoints.messages import HttpRequest, Tunnel, Upgrade
from crdkit.apiserver.endpoints.websocket import WebSocket
from crdkit.simulation.kubelet.script import Stream
from crdkit.simulation.streaming import websocket_channels
from crdkit.simulation.streaming.channels import CHUNK_BYTES, Channel
from crdkit.simulation.streaming.spdy import MAX_STREAMS, Session
from crdkit.simulation.streaming.websocket_channels import V1, V4, V5

_SPDY_EXEC_PROTOCOL: Final = "v4.channel.k8s.io"
_FORWARD_PROTOCOL: Final = "portforward.k8s.io"
_TUNNELED_SPDY: Final = f"SPDY/3.1+{_FORWARD_PROTOCOL}"
_EXEC_CHANNELS: Final = ("stdin", "stdout", "stderr", "error")
_CLOSE_SECONDS: Final = 2
"""How long a client may take to close the connection after the command has ended."""

type Command = Callable[[Mapping[str, Channel]], Awaitable[JsonObject]]
"""Runs a command on the channels stdin, stdout and stderr, as far as they are requested, and returns its Status."""
type Connect = Callable[[str], Awaitable[tuple[asyncio.StreamReader, asyncio.StreamWriter]]]
"""Connects to a port of a pod. Raises `LookupError` or `OSError`."""


def is_websocket(request: HttpRequest) -> bool:
    """Return whether a request asks for a WebSocket or else for SPDY. Raises `StatusError` if it asks for neither."""
    if request.upgrade_protocol not in ("websocket", "spdy/3.1"):
        raise bad_request("Upgrade request required")
    return request.wants_websocket


def _spdy_handshake(request: HttpRequest, protocol: str) -> bytes:
    if protocol not in request.headers.tokens(b"x-stream-protocol-version"):
        raise bad_request(f"X-Stream-Protocol-Version must include {protocol}")
    headers = f"Connection: Upgrade\r\nUpgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: {protocol}"
    return f"HTTP/1.1 101 Switching Protocols\r\n{headers}\r\n\r\n".encode()


async def _until_either_ends(receiving: Coroutine[Any, Any, None], working: Coroutine[Any, Any, None]) -> None:
    """Run a connection's work while receiving from its client, which then has a moment to close the connection."""
    receiver, worker = asyncio.create_task(receiving), asyncio.create_task(working)
    try:
        await asyncio.wait([receiver, worker], return_when=asyncio.FIRST_COMPLETED)
        await asyncio.wait([receiver], timeout=_CLOSE_SECONDS)
    finally:
        for task in (receiver, worker):
            task.cancel()
        for result in await asyncio.gather(receiver, worker, return_exceptions=True):
            if isinstance(result, Exception):
                raise result


# Exec


def exec_upgrade(request: HttpRequest, wanted: Sequence[str], command: Command) -> Upgrade:
    """Return the function that serves an exec connection. ``wanted`` names those of its channels that are requested."""
    if is_websocket(request):
        # kube-apiserver serves v5 itself, wherever the client lists it, and passes other requests on to the node.
        socket = websocket.negotiate(request, [V5] if V5 in websocket.offered_protocols(request) else [*V1, *V4])
        return lambda tunnel: _exec_over_websocket(socket, tunnel, wanted, command)
    handshake = _spdy_handshake(request, _SPDY_EXEC_PROTOCOL)
    return lambda tunnel: _exec_over_spdy(handshake, tunnel, wanted, command)


async def _run(command: Command, channels: Mapping[str, Channel], protocol: str) -> None:
    try:
        status = await command(channels)
        await channels["error"].write(status.get("message", "").encode() if protocol in V1 else json.encode(status))
        for channel in channels.values():
            await channel.close()
    finally:
        for channel in channels.values():
            channel.stop_reading()


async def _exec_over_websocket(socket: WebSocket, tunnel: Tunnel, wanted: Sequence[str], command: Command) -> None:
    await socket.accept(tunnel)
    channels = websocket_channels.open_channels(socket, len(_EXEC_CHANNELS))
    named = {
        name: channel for name, channel in zip(_EXEC_CHANNELS, channels, strict=True) if name in (*wanted, "error")
    }
    for name, channel in zip(_EXEC_CHANNELS, channels, strict=True):
        if name != "stdin" or name not in wanted:
            channel.stop_reading()
    # An empty message on the first channel for output shows the client that the command has started.
    first_output = next(name for name in named if name != "stdin")
    await websocket_channels.send(socket, _EXEC_CHANNELS.index(first_output), b"")

    async def work() -> None:
        await _run(command, named, socket.protocol)
        await socket.close()

    await _until_either_ends(websocket_channels.dispatch(socket, channels), work())


async def _exec_over_spdy(handshake: bytes, tunnel: Tunnel, wanted: Sequence[str], command: Command) -> None:
    await tunnel.write(handshake)
    channels: dict[str, Channel] = {}
    complete = asyncio.Event()

    async def receive() -> None:
        async for headers, channel in Session(tunnel).streams():
            if (name := headers.get("streamtype", "")) in (*wanted, "error"):
                channels.setdefault(name, channel)
            if name != "stdin":
                channel.stop_reading()
            if len(channels) > len(wanted):
                complete.set()

    async def work() -> None:
        await complete.wait()
        await _run(command, channels, _SPDY_EXEC_PROTOCOL)

    await _until_either_ends(receive(), work())


# Port-forward


def port_forward_upgrade(request: HttpRequest, connect: Connect) -> Upgrade:
    """Return the function that serves a port-forward connection."""
    if not is_websocket(request):
        handshake = _spdy_handshake(request, _FORWARD_PROTOCOL)

        async def over_spdy(tunnel: Tunnel) -> None:
            await tunnel.write(handshake)
            await _forward_streams(tunnel, connect)

        return over_spdy
    socket = websocket.negotiate(request, ("", *V4, _TUNNELED_SPDY))
    ports = [port for value in request.query.all("ports") for port in value.split(",")]
    are_valid = 0 < len(ports) < 128 and all(
        port.isascii() and port.isdecimal() and len(port) < 6 and 0 < int(port) < 2**16 for port in ports
    )
    if socket.protocol != _TUNNELED_SPDY and not are_valid:
        raise bad_request("the query parameter ports must list from 1 to 127 port numbers")

    async def over_websocket(tunnel: Tunnel) -> None:
        await socket.accept(tunnel)
        if socket.protocol == _TUNNELED_SPDY:
            await _forward_streams(socket, connect)
        else:
            await _forward_channels(socket, ports, connect)

    return over_websocket


async def _forward_channels(socket: WebSocket, ports: Sequence[str], connect: Connect) -> None:
    """Forward one connection for each port. Each has a data and an error channel, which begin with the port number."""
    channels = websocket_channels.open_channels(socket, 2 * len(ports))

    async def work() -> None:
        for number, channel in enumerate(channels):
            await channel.write(int(ports[number // 2]).to_bytes(2, "little"))
        await asyncio.gather(*(_forward(port, connect, *channels[2 * n : 2 * n + 2]) for n, port in enumerate(ports)))
        await socket.close()

    await _until_either_ends(websocket_channels.dispatch(socket, channels), work())


async def _forward_streams(transport: Stream, connect: Connect) -> None:
    """Forward a connection for each pair of SPDY streams, one for errors and then one for data."""
    errors: dict[str, Channel] = {}
    tasks: set[asyncio.Task[None]] = set()
    try:
        async for headers, channel in Session(transport).streams():
            request_id = headers.get("requestid", "")
            if max(len(errors), len(tasks)) >= MAX_STREAMS:
                return
            if headers.get("streamtype") == "data" and request_id in errors:
                tasks.add(
                    task := asyncio.create_task(
                        _forward(headers.get("port", ""), connect, channel, errors.pop(request_id))
                    )
                )
                task.add_done_callback(tasks.discard)
            else:
                channel.stop_reading()
                errors[request_id] = channel
    finally:
        for task in tasks:
            task.cancel()


async def _forward(port: str, connect: Connect, data: Channel, error: Channel) -> None:
    """Connect a data channel to a pod's ``port``, until that side closes."""
    error.stop_reading()
    with suppress(ConnectionError):  # The client has gone, so there is nobody to report to.
        try:
            reader, writer = await connect(port)
            with closing(writer):
                await _copy(data, reader, writer)
        except (LookupError, OSError) as failure:
            await error.write(f"error forwarding port {port}: {failure}".encode())
        await error.close()
        await data.close()


async def _copy(channel: Channel, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    async def upload() -> None:
        with suppress(OSError, RuntimeError):  # The local side has closed, which the download notices too.
            while data := await channel.read():
                writer.write(data)
                await writer.drain()
            writer.write_eof()

    uploading = asyncio.create_task(upload())
    try:
        while data := await reader.read(CHUNK_BYTES):
            await channel.write(data)
    finally:
        uploading.cancel()
