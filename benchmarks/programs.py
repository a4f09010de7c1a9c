"""Time to start the example operator from its chart: with ``crdkit run --exec``, and before each test."""

import json
import shlex
import shutil
import socket
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import chdir, closing
from datetime import datetime
from pathlib import Path
from typing import Any, Final
from urllib.parse import urlsplit

from benchmarks.results import Row, Skipped
from benchmarks.server import CRDKIT, Address, Client, child_environment
from crdkit.testing import Server

_EXAMPLE: Final = Path(__file__).parents[1] / "examples/shirt-operator"
_IMAGE: Final = "example.com/shirt-operator:*"
_OPERATOR: Final = ("sh", "-c", 'echo Starting; exec "$@"', "sh", sys.executable, "shirt_operator.py")
"""Runs the operator so that the first line of its log marks its start."""
_COMMAND: Final = ("sh", "-c", 'cat "$KUBECONFIG" -')
"""Prints the kubeconfig, which is one line, and keeps the server running until standard input is closed."""
_PODS: Final = "/api/v1/namespaces/default/pods"
_SHIRTS: Final = "/apis/shop.example.com/v1/namespaces/default/shirts"
_SHIRT: Final = {
    "apiVersion": "shop.example.com/v1",
    "kind": "Shirt",
    "metadata": {"name": "pink"},
    "spec": {"color": "pink"},
}


def measure(seconds: float) -> Iterator[Row]:
    """Measure the median over several starts."""
    if not shutil.which("helm"):
        raise Skipped("Helm is not installed")
    _start()  # The first start compiles bytecode.
    starts = [_start() for _ in range(max(1, min(5, round(seconds))))]
    overhead = statistics.median(total - own for total, own in starts)
    yield Row("first webhook call, less the operator", overhead, "s", goal=3)
    yield Row("the operator's own start", statistics.median(own for _, own in starts), "s")
    yield Row("start of a test, less the operator", statistics.median(_test_starts(len(starts))), "s", goal=1)


def _test_starts(count: int) -> Iterator[float]:
    """Yield the seconds of each reset, which the fixture performs before a test, less the operator's own start."""
    with chdir(_EXAMPLE), Server(exec={_IMAGE: _OPERATOR}) as server:
        server.apply("chart", options={"helm-option": [f"--set=port={_free_port()}"]})
        server.checkpoint()
        for _ in range(count):
            start = time.perf_counter()
            server.reset()
            elapsed = time.perf_counter() - start
            (pod,) = server.list("Pod")
            yield elapsed - _own_start(server.request("GET", _log_path(pod)).body)


def _free_port() -> int:
    """Return a port for the webhooks. Without user namespaces, the pod uses the machine's ports."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def _start() -> tuple[float, float]:
    """Return the seconds until the webhook has rejected a Shirt, and how many of them the operator took to start."""
    options = (f"--exec={_IMAGE}={shlex.join(_OPERATOR)}", f"--helm-option=--set=port={_free_port()}")
    command, environment = (*CRDKIT, "run", *options, "chart", "--", *_COMMAND), child_environment()
    start = time.perf_counter()
    with subprocess.Popen(command, cwd=_EXAMPLE, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as run:  # noqa: S603
        assert run.stdout is not None
        config = json.loads(run.stdout.readline())
        url = urlsplit(config["clusters"][0]["cluster"]["server"])
        with closing(Client(Address(url.hostname, url.port, config["users"][0]["user"]["token"]))) as client:
            _, body = client.request("POST", _SHIRTS, _SHIRT)
            elapsed = time.perf_counter() - start
            assert b"pink is out of stock" in body, body
            (pod,) = json.loads(client.request("GET", _PODS)[1])["items"]
            return elapsed, _own_start(client.request("GET", _log_path(pod))[1].decode())


def _log_path(pod: dict[str, Any]) -> str:
    return f"{_PODS}/{pod['metadata']['name']}/log?timestamps=true"


def _own_start(log: str) -> float:
    """Return the seconds from the operator's start until it served its webhooks, according to its log."""
    times = {word: datetime.fromisoformat(stamp) for stamp, word, *_ in map(str.split, log.splitlines())}
    return (times["Serving"] - times["Starting"]).total_seconds()
