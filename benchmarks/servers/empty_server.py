"""A server that knows nothing about Kubernetes, to show what crdkit's libraries cost.

A request has TLS, uvicorn, parsing and writing JSON, and one durable SQLite commit of its own.
"""

import sqlite3
import sys
from functools import partial
from pathlib import Path

import orjson

from benchmarks.servers import helpers
from crdkit.apiserver.endpoints.asgi import Receive, Scope, Send
from crdkit.system import SYSTEM


async def _create(database: sqlite3.Connection, scope: Scope, receive: Receive, send: Send) -> None:
    stored = orjson.dumps(orjson.loads(await helpers.read_body(receive)))
    database.execute("INSERT INTO objects VALUES (?, ?)", (scope["path"], stored))
    await helpers.send_json(send, 201, stored)


def _serve(directory: Path) -> None:
    SYSTEM.tune_malloc()
    database = sqlite3.connect(directory / "state.db", isolation_level=None)
    database.executescript("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; CREATE TABLE objects (key, value)")
    helpers.serve(partial(_create, database), directory)


if __name__ == "__main__":
    _serve(Path(sys.argv[1]))
