"""List latency when every object needs a conversion webhook that takes 5 ms per call."""

from __future__ import annotations

import base64
import json
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

from benchmarks import parcels
from benchmarks.load import MERGE_PATCH
from benchmarks.requests import seed
from benchmarks.results import Row
from benchmarks.server import Client, child_environment, server_process
from crdkit.server.http import certificates

OBJECTS: Final = 1000
BATCH: Final = 100
CALL_SECONDS: Final = 0.005
_CRD_PATH: Final = f"{parcels.CRDS}/{parcels.NAME}"
_V2_PATH: Final = parcels.PARCELS.replace("/v1/", "/v2/")
_OK: Final = 200
_ROOT: Final = Path(__file__).resolve().parent.parent


def measure(seconds: float, *, objects: int = OBJECTS) -> Iterator[Row]:
    """Measure the median list latency with a cold and a warm conversion cache."""
    with conversion_webhook() as conversion:
        for size, goal in ((1, 400.0), (BATCH, 150.0)):
            with server_process(None, "--conversion-batch-size", str(size)) as server:
                seed(server, objects - 1)  # installing the CRD creates one more
                client = server.client()
                cold, warm = _time_lists(client, conversion, seconds, objects)
                client.close()
            yield Row(f"list of {objects}, converted {size} per call", cold, "ms", goal=goal * objects / OBJECTS)
    yield Row(f"the same list of {objects} again", warm, "ms")


@contextmanager
def conversion_webhook() -> Iterator[dict[str, Any]]:
    """Start a conversion webhook and yield the ``spec.conversion`` that points to it."""
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name) / "identity"
        certificates.generate(directory, ["127.0.0.1"])
        config = {"certificate": str(directory / "server.crt"), "seconds": CALL_SECONDS}
        command = (sys.executable, "-m", "benchmarks.conversion_webhook", json.dumps(config))
        with subprocess.Popen(  # noqa: S603
            command, stdout=subprocess.PIPE, text=True, cwd=_ROOT, env=child_environment()
        ) as process:
            assert process.stdout is not None
            try:
                bundle = base64.b64encode((directory / "ca.crt").read_bytes()).decode()
                client = {"url": f"https://127.0.0.1:{int(process.stdout.readline())}/convert", "caBundle": bundle}
                yield {"strategy": "Webhook", "webhook": {"clientConfig": client, "conversionReviewVersions": ["v1"]}}
            finally:
                process.terminate()


def _time_lists(client: Client, conversion: dict[str, Any], seconds: float, objects: int) -> tuple[float, float]:
    """Return the median list latency in milliseconds with a cold and a warm cache."""
    cold: list[float] = []
    warm: list[float] = []
    end = time.perf_counter() + seconds
    while not cold or time.perf_counter() < end:
        _invalidate_cache(client, conversion, f"round {len(cold)}")
        cold.append(_time_list(client, objects))
        warm.append(_time_list(client, objects))
    return statistics.median(cold), statistics.median(warm)


def _invalidate_cache(client: Client, conversion: dict[str, Any], description: str) -> None:
    """Change the CRD's schema, which invalidates the cached conversions."""
    (stored,) = parcels.crd()["spec"]["versions"]
    other = {**stored, "name": "v2", "storage": False, "selectableFields": []}
    other["schema"] = {"openAPIV3Schema": {**stored["schema"]["openAPIV3Schema"], "description": description}}
    code, body = client.request(
        "PATCH", _CRD_PATH, {"spec": {"versions": [stored, other], "conversion": conversion}}, MERGE_PATCH
    )
    assert code == _OK, body


def _time_list(client: Client, objects: int) -> float:
    start = time.perf_counter()
    code, body = client.request("GET", _V2_PATH)
    elapsed = (time.perf_counter() - start) * 1000
    assert code == _OK, body
    assert body.count(b'"kind":"Parcel"') == objects
    return elapsed
