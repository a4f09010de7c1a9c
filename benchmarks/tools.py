"""Timings of offline validation and of the in-process test server."""

import os
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Final

import yaml

from benchmarks import parcels
from benchmarks.results import Row, Skipped, microseconds
from crdkit.checkers.manifests.documents import Input, scan_bytes
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.validator import validate
from crdkit.testing import Server
from scripts.support.shared_data import SHARED

OBJECTS: Final = 1000
PUBLIC_CRDS: Final = 20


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


def measure_crd_library(_seconds: float) -> Iterator[Row]:
    """Measure the CPU time of `crdkit validate`, including start-up, for two objects and hundreds of public CRDs."""
    library = SHARED / "crds"
    if not library.is_dir():
        raise Skipped("the public CRDs are not available")
    objects = [min((library / project / "objects").iterdir()) for project in ("cert-manager", "flux-source")]
    command = [sys.executable, "-m", "crdkit", "validate", "--fail-on=unchecked", f"--crds={library}"]
    command += map(str, objects)
    times = []
    for _ in range(3):
        before = os.times()
        subprocess.run(command, capture_output=True, check=True)  # noqa: S603
        after = os.times()
        times.append(after.children_user + after.children_system - before.children_user - before.children_system)
    yield Row("validate 2 objects with --crds", statistics.median(times), "s CPU", goal=2.6)


def measure_test_server(seconds: float) -> Iterator[Row]:
    """Measure the median time to start a `crdkit.testing.Server` once it is imported, and to reset it."""
    starts: list[float] = []
    deadline = time.perf_counter() + seconds
    while not starts or time.perf_counter() < deadline:
        start = time.perf_counter()
        with Server():
            starts.append(time.perf_counter() - start)
    yield Row("start a test server", statistics.median(starts) * 1000, "ms", goal=500)
    with Server() as server:
        yield Row("reset a test server", _reset_milliseconds(server, seconds), "ms")


def measure_reset(seconds: float, *, count: int = PUBLIC_CRDS) -> Iterator[Row]:
    """Compare a reset with the alternative of starting a server and installing public CRDs. Raises `Skipped`."""
    projects = sorted(SHARED.glob("crds/*/crds"))
    files = [file for project in projects for file in sorted(project.glob("*.yaml"))[:1]]
    if len(files) < count:
        raise Skipped("the public CRDs are not available")
    crds = [next(scan_bytes(file.read_bytes(), file.name)).value for file in files[:count]]
    start = time.perf_counter()
    with Server() as server:
        server.apply(crds, strict=False)
        started = (time.perf_counter() - start) * 1000
        yield Row(f"start with {count} public CRDs", started, "ms")
        yield Row(f"reset with {count} public CRDs", _reset_milliseconds(server, seconds), "ms", goal=started / 10)


def _reset_milliseconds(server: Server, seconds: float) -> float:
    """Return the median time to undo a test that created ten objects, until the controllers are idle again."""
    server.apply(parcels.crd())
    server.checkpoint()
    resets: list[float] = []
    deadline = time.perf_counter() + seconds
    while not resets or time.perf_counter() < deadline:
        server.apply([parcels.parcel(f"parcel-{number}") for number in range(10)], strict=False)
        start = time.perf_counter()
        server.reset()
        server.checkpoint()  # waits for the controllers
        resets.append(time.perf_counter() - start)
    return statistics.median(resets) * 1000
