"""`Process`, one run of a container's program, with its output and its probes.

See https://kubernetes.io/docs/concepts/configuration/liveness-readiness-startup-probes/.
"""

from __future__ import annotations

import asyncio
import os
import re
import signal
import ssl
import string
from collections import deque
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import closing, suppress
from functools import partial
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import quote, urljoin

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.clock import Clock
from crdkit.simulation.kubelet.script import LogEntry
from crdkit.simulation.supervision.command import Command
from crdkit.simulation.supervision.network import LOOPBACK, Dial, Network

MAX_LOG_BYTES: Final = 10 * 1024 * 1024
"""How much of a program's output is kept, as with the kubelet's containerLogMaxSize."""
_ENTRY_BYTES: Final = 200
_READ_PAUSE: Final = 0.005
"""Seconds between reads of the output, so that a program cannot keep the server busy."""
_EAGER_SECONDS: Final = 0.05
"""The period of a readiness or startup probe until it first succeeds."""


class Context(NamedTuple):
    """The parts of a pod that a process uses. ``changed`` receives a message if the change was a failed probe."""

    directory: Path
    network: Network
    address: str
    clock: Clock
    hurry: asyncio.Event
    """Set while no client can observe whether a probe waits for its initial delay."""
    changed: Callable[[str], None]


class Process:
    """Starts a command for a ``container`` of a pod's spec. ``grace`` is its time to exit after a failed probe."""

    def __init__(self, command: Sequence[str], container: JsonObject, grace: float, context: Context) -> None:
        self.container, self._grace, self._context = container, grace, context
        self.is_started = "startupProbe" not in container
        self.is_ready = self.is_started and "readinessProbe" not in container
        self.exit_code: int | None = None
        self.exit_time = 0.0
        self.is_stopping = False
        self._log: deque[LogEntry] = deque()
        self._log_bytes = self._entries = 0
        reader, writer = os.pipe()
        with os.fdopen(writer, "wb") as pipe:
            self._command = Command(command, os.environ, temporary=context.directory, output=pipe, is_detached=True)
        self._helpers = [asyncio.create_task(self._probe_for_life())]
        self.finished = asyncio.create_task(self._collect(reader))

    @property
    def pid(self) -> int:
        """The ID of the process from which all of the program's processes descend."""
        return self._command.pid

    def stop(self, grace: float) -> None:
        """Send SIGTERM to the program, and SIGKILL after ``grace`` seconds."""
        if self.exit_code is None:
            if grace and not self.is_stopping:
                self._command.send_signal(signal.SIGTERM)
            self.is_stopping = True
            asyncio.get_running_loop().call_later(grace, self._command.send_signal, signal.SIGKILL)

    def follow_log(self) -> Iterator[list[LogEntry]]:
        """Yield the output that is kept, and from then on whatever has been added."""
        seen = 0
        while True:
            count, seen = self._entries - seen, self._entries
            yield list(islice(reversed(self._log), count))[::-1]

    async def _collect(self, pipe: int) -> None:
        while data := await _read(pipe):
            self._log.append(LogEntry(data, self._context.clock.now(), previous=False))
            self._entries, self._log_bytes = self._entries + 1, self._log_bytes + len(data) + _ENTRY_BYTES
            while self._log_bytes > MAX_LOG_BYTES:
                self._log_bytes -= len(self._log.popleft().text) + _ENTRY_BYTES
            await asyncio.sleep(_READ_PAUSE)
        os.close(pipe)
        for helper in self._helpers:
            helper.cancel()
        await asyncio.wait(self._helpers)
        self.exit_code, self.exit_time = await asyncio.to_thread(self._command.stop), self._context.clock.now()
        self.is_ready = False
        self._context.changed("")

    async def _probe_for_life(self) -> None:
        if not self.is_started:
            if not await anext(self._results("startup")):
                self.stop(self.container["startupProbe"].get("terminationGracePeriodSeconds", self._grace))
                return
            self.is_started, self.is_ready = True, "readinessProbe" not in self.container
            self._context.changed("")
        self._helpers.append(asyncio.create_task(self._probe_readiness()))
        async for is_alive in self._results("liveness"):
            if not is_alive:
                self.stop(self.container["livenessProbe"].get("terminationGracePeriodSeconds", self._grace))
                return

    async def _probe_readiness(self) -> None:
        async for is_ready in self._results("readiness"):
            if is_ready != self.is_ready:
                self.is_ready = is_ready
                self._context.changed("")

    async def _results(self, sort: str) -> AsyncIterator[bool]:
        """Run a probe, if the container has it, and yield each result that reaches its threshold."""
        if not (probe := self.container.get(f"{sort}Probe")):
            return
        is_eager, loop = sort != "liveness", asyncio.get_running_loop()
        with suppress(TimeoutError):
            async with asyncio.timeout(probe.get("initialDelaySeconds", 0)):
                await (self._context.hurry if is_eager else asyncio.Event()).wait()
        due, successes, failures = loop.time() + probe["periodSeconds"], 0, 0
        while True:
            failure = await self._attempt(probe)
            # The failure of an early attempt does not count, since a kubelet might not have made it.
            if not failure or loop.time() >= due:
                due, is_eager = loop.time() + probe["periodSeconds"], is_eager and bool(failure)
                successes, failures = (0, failures + 1) if failure else (successes + 1, 0)
                if failure:
                    self._context.changed(f"{sort.title()} probe failed: {failure}")
                if failures >= probe["failureThreshold"] or successes >= probe["successThreshold"]:
                    yield not failure
            await asyncio.sleep(_EAGER_SECONDS if is_eager else due - loop.time())

    async def _attempt(self, probe: JsonObject) -> str:
        """Run a probe once, and return why it failed or an empty string. An exec probe always succeeds."""
        action = probe.get("httpGet") or probe.get("tcpSocket") or probe.get("grpc")
        if action is None:
            return ""
        named = {each.get("name"): each["containerPort"] for each in self.container.get("ports", ())}
        if not isinstance(port := named.get(action["port"], action["port"]), int):
            return f"the container has no port named {port}"
        address = LOOPBACK if action.get("host") in ("localhost", LOOPBACK) else self._context.address
        connect = partial(self._context.network.connect, address, port)
        try:
            async with asyncio.timeout(probe["timeoutSeconds"]):
                if "httpGet" in probe:
                    return await _get(action, f"{address}:{port}", connect)
                (await connect())[1].close()
                return ""
        except (OSError, ValueError, EOFError, asyncio.LimitOverrunError) as error:
            return f"{address}:{port}: {str(error) or 'timed out'}"


async def _read(pipe: int) -> bytes:
    """Return the next bytes in a pipe. uvloop's own transport would close the descriptor twice."""
    loop, is_readable = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(pipe, is_readable.set)
    try:
        await is_readable.wait()
    finally:
        loop.remove_reader(pipe)
    return os.read(pipe, 65536)


async def _get(action: JsonObject, host: str, connect: Dial) -> str:
    """Run an HTTP probe, which follows redirects to other paths. Return why it failed, or an empty string."""
    headers = {"Host": host, "User-Agent": "kube-probe", "Connection": "close"}
    headers |= {each["name"].title(): each["value"] for each in action.get("httpHeaders", ())}
    path = "/" + action["path"].removeprefix("/")
    for _ in range(10):
        reader, writer = await connect()
        with closing(writer):
            if action["scheme"] == "HTTPS":
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
                context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
                await writer.start_tls(context)
            lines = [f"GET {quote(path, safe=string.punctuation)} HTTP/1.1", *map(": ".join, headers.items()), "", ""]
            writer.write("\r\n".join(lines).encode())
            head = (await reader.readuntil(b"\r\n\r\n")).decode(errors="replace")
            if not re.search(r"(?im)^content-length: *+0\r", head):
                await reader.read(10 * 1024)  # A server may log an error if its response is not read.
        code, location = head[9:12], re.search(r"(?im)^location: *+([^\s:]++)\r", head)
        if not (code.startswith("3") and location):
            return "" if code.startswith(("2", "3")) else f"HTTP probe failed with statuscode: {code}"
        path = urljoin(path, location[1])
    return "stopped after 10 redirects"
