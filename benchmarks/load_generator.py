"""A small load generator, used when wrk is not installed.

It takes its configuration as a JSON argument, repeats one request on several connections, and prints the counts.
"""

from __future__ import annotations

import asyncio
import json
import re
import ssl
import sys
import time
from dataclasses import dataclass
from typing import Any, Final, cast

import uvloop
from typing_extensions import override

_LENGTH: Final = re.compile(rb"\r\ncontent-length: *(\d+)", re.IGNORECASE)
_FIRST_ERROR: Final = b"4"


@dataclass(slots=True)
class Workload:
    """The configuration and counters that all connections share."""

    config: dict[str, Any]
    deadline: float = 0.0
    sent: int = 0
    responses: int = 0
    rejected: int = 0

    def request(self) -> bytes:
        """Return the next request, with its placeholders substituted."""
        self.sent += 1
        config = self.config
        names = {
            "NAME": f"{config['tag']}-{self.sent}",
            "PICK": f"seed-{self.sent % config['seeds']}",
            "COUNT": str(self.sent),
        }
        path, body = _substitute(config["path"], names), _substitute(config["body"], names).encode()
        head = (
            f"{config['method']} {path} HTTP/1.1\r\nHost: bench\r\nAuthorization: Bearer {config['token']}\r\n"
            f"Content-Type: {config['content_type']}\r\nAccept: application/json\r\n"
            f"Content-Length: {len(body)}\r\n\r\n"
        )
        return head.encode() + body


def _substitute(template: str, names: dict[str, str]) -> str:
    for name, value in names.items():
        template = template.replace(name, value)
    return template


class Connection(asyncio.Protocol):
    """Sends one request at a time until the deadline."""

    def __init__(self, workload: Workload) -> None:
        self._workload = workload
        self._received = bytearray()
        self._response_size = 0
        self.done: asyncio.Future[None] = asyncio.get_running_loop().create_future()

    @override
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._transport.write(self._workload.request())

    @override
    def data_received(self, data: bytes) -> None:
        self._received += data
        if not self._response_size:
            head = self._received.find(b"\r\n\r\n")
            if head < 0:
                return
            length = _LENGTH.search(self._received)
            self._response_size = head + 4 + (int(length[1]) if length else 0)
        if len(self._received) >= self._response_size:
            self._on_response()

    def _on_response(self) -> None:
        workload = self._workload
        workload.responses += 1
        workload.rejected += self._received[9:10] >= _FIRST_ERROR
        del self._received[: self._response_size]
        self._response_size = 0
        if time.perf_counter() < workload.deadline:
            self._transport.write(workload.request())
        else:
            self._transport.close()

    @override
    def connection_lost(self, exc: Exception | None) -> None:
        if not self.done.done():
            self.done.set_result(None)


async def run_load(config: dict[str, Any]) -> dict[str, float]:
    """Run the load. Return the number of responses, the number of error responses and the elapsed seconds."""
    loop = asyncio.get_running_loop()
    context = ssl._create_unverified_context() if config["tls"] else None  # noqa: S323, SLF001 (a server on this machine)
    workload = Workload(config)
    start = time.perf_counter()
    workload.deadline = start + config["seconds"]
    protocols = [
        (await loop.create_connection(lambda: Connection(workload), config["host"], config["port"], ssl=context))[1]
        for _ in range(config["connections"])
    ]
    await asyncio.gather(*(protocol.done for protocol in protocols))
    return {"responses": workload.responses, "seconds": time.perf_counter() - start, "rejected": workload.rejected}


if __name__ == "__main__":
    print(json.dumps(uvloop.run(run_load(json.loads(sys.argv[1])))))
