"""Performs the action of a probe or lifecycle hook once: a command, an HTTP request, a connection or a pause.

See https://kubernetes.io/docs/concepts/containers/container-lifecycle-hooks/.
"""

import asyncio
import string
from collections.abc import Awaitable, Callable, Sequence
from contextlib import closing
from typing import Final, NamedTuple
from urllib.parse import quote, urljoin, urlsplit

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver import http_client
from crdkit.apiserver.http_client import Exchange
from crdkit.simulation.kubelet.script import Stream
from crdkit.simulation.supervision.network import Streams, describe_error

_MAX_REDIRECTS: Final = 10
_MAX_OUTPUT_BYTES: Final = 10 * 1024
_NOT_FOUND: Final = 127
"""The exit status of a command that does not exist."""


class ActionTarget(NamedTuple):
    """The ``container`` of a pod's spec that an action applies to, and the ``address`` of its pod."""

    container: JsonObject
    address: str
    connect: Callable[[str, int], Awaitable[Streams]]
    """Connects to a host and port as the kubelet does. Raises `OSError`."""
    execute: Callable[[Sequence[str], Stream], Awaitable[int]]
    """Runs a command in the container, writes its output to a stream, and returns its exit status."""


class Failure(NamedTuple):
    """The kubelet's ``message`` about an action that has failed. One that ``is_permanent`` will not pass by itself."""

    message: str
    is_permanent: bool = False
    has_response: bool = False
    """Whether an HTTP request has worked, and only its status is that of an error."""
    is_error: bool = False
    """Whether the action could not be attempted. A kubelet does not count that as a result of a probe."""
    explanation: str = ""
    """The cause in plain words, where the kubelet's message is empty or obscure."""

    def describe(self) -> str:
        """Return the cause for a report."""
        return self.explanation or self.message.strip()


async def perform(handler: JsonObject, target: ActionTarget, timeout_seconds: float | None = None) -> Failure | None:
    """Perform the action in a probe or hook. Return None if it succeeds. A gRPC or HTTP/2 probe only connects."""
    if "httpGet" in handler:
        await http_client.load()  # This must not count against the timeout.
    try:
        async with asyncio.timeout(timeout_seconds):
            if "exec" in handler:
                return await _execute(handler["exec"]["command"], target)
            if "sleep" in handler:
                await asyncio.sleep(handler["sleep"].get("seconds", 0))
                return None
            return await _connect(handler, target)
    except TimeoutError:
        return _timed_out(handler, target, timeout_seconds)


def _timed_out(handler: JsonObject, target: ActionTarget, seconds: float | None) -> Failure:
    if "exec" in handler:
        command = fmt.quote(" ".join(handler["exec"]["command"]))
        return Failure(f"command timed out: {command} timed out after {seconds}s")
    address = _address(handler, target)
    if "httpGet" in handler:
        cause = "context deadline exceeded (Client.Timeout exceeded while awaiting headers)"
        return Failure(f"Get {fmt.quote(_url(handler['httpGet'], address))}: {cause}")
    return Failure(f"dial tcp {address}: i/o timeout")


def port_of(handler: JsonObject, container: JsonObject) -> int | str:
    """Return the port that an HTTP, TCP or gRPC action connects to, or its name if the container has no such port."""
    named_ports: dict[object, int] = {port.get("name"): port["containerPort"] for port in container.get("ports", ())}
    wanted: int | str = _network_action(handler)["port"]
    return named_ports.get(wanted, wanted)


def uses_http2(handler: JsonObject) -> bool:
    """Return whether a probe uses gRPC or plain HTTP/2."""
    return "grpc" in handler or handler.get("httpGet", {}).get("protocol") == "HTTP2"


def _network_action(handler: JsonObject) -> JsonObject:
    action: JsonObject = handler.get("httpGet") or handler.get("tcpSocket") or handler["grpc"]
    return action


def _address(handler: JsonObject, target: ActionTarget) -> str:
    return f"{_network_action(handler).get('host') or target.address}:{port_of(handler, target.container)}"


def _url(action: JsonObject, address: str) -> str:
    return f"{action['scheme'].lower()}://{address}/{action['path'].removeprefix('/')}"


class _Capture:
    """A stream that keeps the beginning of what is written to it."""

    text = b""

    async def read(self) -> bytes:
        return b""

    async def write(self, data: bytes) -> None:
        self.text += data[: _MAX_OUTPUT_BYTES - len(self.text)]


async def _execute(command: Sequence[str], target: ActionTarget) -> Failure | None:
    output = _Capture()
    status = await target.execute(command, output)
    if status == 0:
        return None
    message = output.text.decode(errors="replace")
    explanation = "" if message.strip() else f"the command exited with {status}"
    return Failure(message, is_permanent=status == _NOT_FOUND, explanation=explanation)


async def _connect(handler: JsonObject, target: ActionTarget) -> Failure | None:
    action = _network_action(handler)
    port = port_of(handler, target.container)
    if not isinstance(port, int):
        message = f"strconv.Atoi: parsing {fmt.quote(port)}: invalid syntax"
        return Failure(message, is_permanent=True, is_error=True, explanation=f"the container has no port named {port}")
    host = action.get("host") or target.address
    try:
        if "httpGet" in handler and not uses_http2(handler):
            return await _get(action, host, port, target)
        _, writer = await target.connect(host, port)
    except (OSError, ValueError) as error:
        message = describe_error(error)
        if isinstance(error, ConnectionRefusedError):
            message = f"connect: {message}"
        message = f"dial tcp {host}:{port}: {message}"
        if "httpGet" in handler:
            message = f"Get {fmt.quote(_url(action, f'{host}:{port}'))}: {message}"
        return Failure(message)
    writer.close()
    return None


async def _get(action: JsonObject, host: str, port: int, target: ActionTarget) -> Failure | None:
    """Send a GET request, and follow redirects to the same host. Raises `OSError` or `ValueError`."""
    headers = {"Host": f"{host}:{port}", "User-Agent": "kube-probe", "Accept": "*/*"}
    headers |= {header["name"].title(): header["value"] for header in action.get("httpHeaders", ())}
    url = urlsplit(_url(action, f"{host}:{port}"))
    for _ in range(_MAX_REDIRECTS):
        reader, writer = await target.connect(host, url.port or {"https": 443}.get(url.scheme, 80))
        with closing(writer):
            exchange = Exchange(reader, writer)
            if url.scheme == "https":
                await exchange.start_tls()
            path = url._replace(scheme="", netloc="", fragment="").geturl() or "/"
            await exchange.send("GET", quote(path, safe=string.punctuation), list(headers.items()))
            await _discard_body(exchange)
        if not 200 <= exchange.status < 400:
            return Failure(f"HTTP probe failed with statuscode: {exchange.status}", has_response=True)
        location = exchange.header("location")
        if exchange.status < 300 or not location:
            return None
        url = urlsplit(urljoin(url.geturl(), location))
        if url.hostname != host:
            return None  # A kubelet does not follow this, and counts it as a success.
    return Failure(f"stopped after {_MAX_REDIRECTS} redirects")


async def _discard_body(exchange: Exchange) -> None:
    """Read the beginning of a response's body, since a server may log an error if nobody does."""
    size = 0
    async for chunk in exchange.body():
        size += len(chunk)
        if size > _MAX_OUTPUT_BYTES:
            return
