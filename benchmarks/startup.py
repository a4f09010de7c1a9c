"""Start-up time, time from CRD to first custom resource, import time and idle memory."""

import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from benchmarks.results import Row
from benchmarks.server import ServerProcess, child_environment, install, server_process

_IMPORT: Final = (
    "import sys, time; start = time.perf_counter(); import {module}; "
    "print((time.perf_counter() - start) * 1000, *sys.modules)"
)
_LAZY_MODULES: Final = frozenset(
    ("crdkit.cel.environment", "h11", "lightkube", "prometheus_client", "ruamel.yaml", "grpc")
)
"""Modules that the server must import only on first use."""
_WARMUP_SECONDS: Final = 1.0
"""Time for the server to finish its background warm-up."""


def measure(seconds: float) -> Iterator[Row]:
    """Measure the median over several starts."""
    starts = max(1, min(5, round(seconds)))
    ready: list[float] = []
    first: list[float] = []
    memory = 0.0
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        with server_process(directory):
            pass  # the first start compiles bytecode and generates certificates
        for _ in range(starts):
            start = time.perf_counter()
            with server_process(directory) as server:
                ready.append((time.perf_counter() - start) * 1000)
                time.sleep(_WARMUP_SECONDS)
                memory = server.memory_mib()
                first.append(_first_object(server))
    yield Row("start until ready", statistics.median(ready), "ms", goal=300)
    yield Row("CRD to first object", statistics.median(first), "ms", goal=30)
    yield Row("memory when idle", memory, "MiB", goal=60)
    yield Row("import crdkit", _import_time("crdkit", starts), "ms")
    yield Row("import the server", _import_time("crdkit.apiserver.process", starts), "ms")


def _first_object(server: ServerProcess) -> float:
    client = server.client()
    client.request("GET", "/readyz")
    elapsed = install(client)
    client.close()
    return elapsed


def _import_time(module: str, times: int) -> float:
    elapsed = []
    for _ in range(times):
        command = (sys.executable, "-c", _IMPORT.format(module=module))
        result = subprocess.run(command, capture_output=True, text=True, check=True, env=child_environment())  # noqa: S603
        milliseconds, *loaded = result.stdout.split()
        if early := _LAZY_MODULES.intersection(loaded):
            msg = f"importing {module} loads modules that should be lazy: {', '.join(sorted(early))}"
            raise RuntimeError(msg)
        elapsed.append(float(milliseconds))
    return statistics.median(elapsed)
