"""Measure request throughput with wrk, or with `benchmarks.load_generator` if wrk is not installed."""

from __future__ import annotations

import itertools
import json
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from benchmarks.parcels import parcel_json
from benchmarks.server import Address

MERGE_PATCH: Final = "application/merge-patch+json"
_ROOT: Final = Path(__file__).resolve().parent.parent
_tags: Final = itertools.count(1)

_WRK: Final = """
local n = 0
request = function()
  n = n + 1
  local path, body = "@path@", [==[@body@]==]
  for word, value in pairs({NAME = "@tag@-" .. n, PICK = "seed-" .. (n % @seeds@), COUNT = tostring(n)}) do
    path = path:gsub(word, value)
    body = body:gsub(word, value)
  end
  return wrk.format("@method@", path, {
    ["Authorization"] = "Bearer @token@", ["Content-Type"] = "@content_type@", ["Accept"] = "application/json"}, body)
end
done = function(summary)
  local e = summary.errors
  local errors = e.status + e.connect + e.read + e.timeout
  io.write(string.format("RESULT %d %d %d\\n", summary.requests, summary.duration, errors))
end
"""
_RESULT = re.compile(r"RESULT (\d+) (\d+) (\d+)")

_BARE_APP: Final = """
async def app(scope, receive, send):
    if scope["type"] != "http":
        return
    while (await receive()).get("more_body"):
        pass
    await send({"type": "http.response.start", "status": 200, "headers": [(b"content-length", b"1000")]})
    await send({"type": "http.response.body", "body": b"x" * 1000})
"""


@dataclass(frozen=True, slots=True)
class Load:
    """A request template. NAME becomes a unique name, PICK the name of a seeded object, and COUNT a counter."""

    method: str
    path: str
    body: str = ""
    content_type: str = "application/json"
    connections: int = 16
    rejected: bool = False
    """Whether error responses are expected."""


@dataclass(frozen=True, slots=True)
class Rate:
    """The throughput of a load and its number of error responses."""

    per_second: float
    rejected: int


def run_load(address: Address, load: Load, *, seconds: float, seeds: int = 1) -> Rate:
    """Send a load to a server that holds ``seeds`` seeded objects."""
    tag = f"w{next(_tags)}"
    run = _run_wrk if shutil.which("wrk") and seconds >= 1 else _run_generator
    return run(address, load, seconds, {"seeds": str(seeds), "tag": tag})


def _run_wrk(address: Address, load: Load, seconds: float, variables: dict[str, str]) -> Rate:
    script = _WRK
    variables |= {
        "method": load.method,
        "path": load.path,
        "body": load.body,
        "content_type": load.content_type,
        "token": address.token,
    }
    for name, value in variables.items():
        script = script.replace(f"@{name}@", value)
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as file:
        file.write(script)
        file.flush()
        command = (
            "wrk",
            "-t1",
            f"-c{load.connections}",
            f"-d{round(seconds)}s",
            "--timeout",
            "30s",
            "-s",
            file.name,
            address.url,
        )
        process = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603
    match = _RESULT.search(process.stdout)
    assert match, process.stdout + process.stderr
    return Rate(int(match[1]) / (int(match[2]) / 1e6), int(match[3]))


def _run_generator(address: Address, load: Load, seconds: float, variables: dict[str, str]) -> Rate:
    config = {
        **variables,
        "seeds": int(variables["seeds"]),
        "host": address.host,
        "port": address.port,
        "tls": address.tls,
        "token": address.token,
        "method": load.method,
        "path": load.path,
        "body": load.body,
        "content_type": load.content_type,
        "connections": load.connections,
        "seconds": seconds,
    }
    command = (sys.executable, "-m", "benchmarks.load_generator", json.dumps(config))
    process = subprocess.run(command, capture_output=True, text=True, check=True, cwd=_ROOT)  # noqa: S603
    result = json.loads(process.stdout)
    return Rate(result["responses"] / result["seconds"], result["rejected"])


@contextmanager
def bare_server() -> Iterator[Address]:
    """Run an empty ASGI application on uvicorn without TLS, as a baseline for this machine."""
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "bare_app.py").write_text(_BARE_APP)
        options = (
            "--port",
            "0",
            "--loop",
            "uvloop",
            "--http",
            "httptools",
            "--no-access-log",
            "--lifespan",
            "off",
            "--no-use-colors",
        )
        command = (sys.executable, "-m", "uvicorn", "bare_app:app", *options)
        process = subprocess.Popen(command, cwd=directory, stderr=subprocess.PIPE, text=True)  # noqa: S603
        assert process.stderr is not None
        try:
            port = next(
                match[1] for line in process.stderr if (match := re.search(r"running on http://[^:]+:(\d+)", line))
            )
            yield Address("127.0.0.1", int(port), "", tls=False)
        finally:
            process.terminate()
            process.wait()
            process.stderr.close()


def calibrate(bare: Address, seconds: float) -> float:
    """Return the baseline server's current POST rate, to which other rates are compared."""
    return run_load(bare, Load("POST", "/x", parcel_json()), seconds=seconds).per_second
