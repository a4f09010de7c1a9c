"""The time until a Deployment is ready in a simulated cluster, and the time to advance its clock."""

import statistics
import time
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

from benchmarks.results import Row
from crdkit.testing import Server

_TEMPLATE = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "web:1"}]}}


def measure(seconds: float, *, large: int = 1000) -> Iterator[Row]:
    """Measure from the create request until the controllers have nothing left to do, on the test server."""
    with Server(simulate=True) as server:
        small = [_roll_out(server, 3) for _ in range(2 + round(3 * seconds))]
        yield Row("first Deployment of 3", small[0], "ms")
        yield Row("Deployment of 3", statistics.median(small[1:]), "ms", goal=100)
        yield Row(f"Deployment of {large}", _roll_out(server, large), "ms", goal=10_000)
        server.reset()
        job = {"spec": {"template": {"spec": _TEMPLATE["spec"] | {"restartPolicy": "Never"}}}}
        server.apply(_object("batch/v1", "CronJob", schedule="@daily", jobTemplate=job))
        start = time.perf_counter()
        server.simulation.advance(timedelta(days=1))
        yield Row("a day with a nightly CronJob", (time.perf_counter() - start) * 1000, "ms")


def _roll_out(server: Server, replicas: int) -> float:
    server.reset()
    selector = {"matchLabels": {"app": "web"}}
    start = time.perf_counter()
    server.apply(_object("apps/v1", "Deployment", replicas=replicas, selector=selector, template=_TEMPLATE))
    server.simulation.advance(0)
    elapsed = time.perf_counter() - start
    if server.get("Deployment", "web")["status"].get("availableReplicas") != replicas:
        raise RuntimeError("the Deployment did not become ready")
    return elapsed * 1000


def _object(api_version: str, kind: str, **spec: Any) -> dict[str, Any]:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": "web"}, "spec": spec}
