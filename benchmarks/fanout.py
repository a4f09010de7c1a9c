"""Watch fan-out: events delivered per second to many watchers, which run in a separate process."""

from __future__ import annotations

import json
import selectors
import socket
import ssl
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any, Final

from benchmarks.load import MERGE_PATCH
from benchmarks.parcels import PARCELS
from benchmarks.server import ServerProcess

WRITERS: Final = 8
TIMEOUT: Final = 120.0
_EVENT_MARKER: Final = b'"type":"MODIFIED"'
_ROOT: Final = Path(__file__).resolve().parent.parent
_READY: Final = "ready\n"


def events_per_second(server: ServerProcess, *, watchers: int, writes: int, seeds: int) -> float:
    """Return the delivery rate from the first write until every watcher has received every event."""
    client = server.client()
    listed = json.loads(client.request("GET", f"{PARCELS}?limit=1")[1])
    client.close()
    path = f"{PARCELS}?watch=1&resourceVersion={listed['metadata']['resourceVersion']}"
    address = server.address
    config = {
        "host": address.host,
        "port": address.port,
        "token": address.token,
        "path": path,
        "watchers": watchers,
        "events": writes,
    }
    command = (sys.executable, "-m", "benchmarks.fanout", json.dumps(config))
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, cwd=_ROOT) as process:  # noqa: S603
        assert process.stdout is not None
        assert process.stdout.readline() == _READY
        start = time.time()
        _write(server, writes, min(seeds, 100))
        last = float(process.communicate(timeout=TIMEOUT)[0])
    return watchers * writes / (last - start)


def _write(server: ServerProcess, writes: int, seeds: int) -> None:
    def write(first: int) -> None:
        client = server.client()
        for number in range(first, writes, WRITERS):
            patch = {"metadata": {"annotations": {"tick": str(time.time_ns())}}}
            client.request("PATCH", f"{PARCELS}/seed-{number % seeds}", patch, MERGE_PATCH)
        client.close()

    threads = [threading.Thread(target=write, args=(first,)) for first in range(WRITERS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


class _Watcher:
    """An open watch that counts its events."""

    def __init__(self, config: dict[str, Any]) -> None:
        context = ssl._create_unverified_context()  # noqa: S323, SLF001 (a server on this machine)
        self.socket = context.wrap_socket(socket.create_connection((config["host"], config["port"])))
        head = (
            f"GET {config['path']} HTTP/1.1\r\nHost: bench\r\n"
            f"Authorization: Bearer {config['token']}\r\nAccept: application/json\r\n\r\n"
        )
        self.socket.sendall(head.encode())
        assert self.socket.recv(1)  # the watch is open
        self.socket.setblocking(False)
        self._events = 0
        self._tail = b""  # an event may be split between two reads

    def read(self) -> int:
        """Read the available data and return the total number of events so far."""
        try:
            while data := self.socket.recv(262_144):
                buffer = self._tail + data
                self._tail = buffer[-len(_EVENT_MARKER) + 1 :]
                self._events += buffer.count(_EVENT_MARKER)
        except (BlockingIOError, ssl.SSLWantReadError):
            pass
        return self._events


def watch(config: dict[str, Any]) -> float:
    """Open the watches, read until each has received all events, and return the Unix time at that point."""
    selector = selectors.DefaultSelector()
    for _ in range(config["watchers"]):
        watcher = _Watcher(config)
        selector.register(watcher.socket, selectors.EVENT_READ, watcher)
    print(_READY, end="", flush=True)
    while selector.get_map():
        for key, _ in selector.select(TIMEOUT):
            watcher = key.data
            if watcher.read() >= config["events"]:
                selector.unregister(watcher.socket)
                watcher.socket.close()
    return time.time()


if __name__ == "__main__":
    print(watch(json.loads(sys.argv[1])))
