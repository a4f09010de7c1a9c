"""Timings of offline validation and of the in-process test server."""

from __future__ import annotations

import statistics
import time
from collections.abc import Iterator
from typing import Final

import yaml

from benchmarks import parcels
from benchmarks.results import Row, microseconds
from crdkit.offline.manifests.documents import Input, scan_bytes
from crdkit.offline.validate.validator import Settings, validate
from crdkit.testing import Server

OBJECTS: Final = 1000


def measure_validate(seconds: float, *, objects: int = OBJECTS) -> Iterator[Row]:
    """Measure the time to parse and validate a YAML file with one CRD and many custom resources."""
    resources = [parcels.parcel(f"parcel-{number}") for number in range(objects)]
    for resource in resources:
        del resource["spec"]["unknown"]
    manifest = yaml.dump_all([parcels.crd(), *resources], Dumper=yaml.CSafeDumper).encode()

    def run() -> None:
        report = validate([Input("-", document) for document in scan_bytes(manifest, "-")], Settings())
        assert (len(report.checked), report.findings) == (objects + 1, [])

    yield Row(f"validate {objects} objects", microseconds(run, seconds) / 1000, "ms")


def measure_test_server(seconds: float) -> Iterator[Row]:
    """Measure the median time to start a `crdkit.testing.Server`, and to reset one that holds a CRD."""
    starts: list[float] = []
    resets: list[float] = []
    deadline = time.perf_counter() + seconds
    while not starts or time.perf_counter() < deadline:
        start = time.perf_counter()
        with Server() as server:
            starts.append(time.perf_counter() - start)
            server.apply(parcels.crd())
            start = time.perf_counter()
            server.reset()
            resets.append(time.perf_counter() - start)
    yield Row("start a test server", statistics.median(starts) * 1000, "ms", goal=500)
    yield Row("reset a test server", statistics.median(resets) * 1000, "ms", goal=200)
