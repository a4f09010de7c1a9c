"""No acknowledged write is lost when the power fails. Runs only in ``make soak``, as root.

The data directory is on an ext4 file system in an image file. What the server has written but not flushed is only in
that file system's page cache, so a copy of the image is what a disk would hold after a power failure.
"""

import itertools
import os
import random
import shutil
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import httpx2
import pytest

from scripts.support.server_process import ServerProcess, server_process
from scripts.support.waiting import TIMEOUT, wait_until
from tests.support import LONG_SOAK
from tests.support.requirements import Requirement

pytestmark = [
    pytest.mark.slow,
    pytest.mark.timeout(600),
    pytest.mark.skipif(not LONG_SOAK, reason="takes a minute: make soak"),
]

FAILURES = 20
WRITERS = 4
IMAGE_BYTES = 256 * 1024 * 1024
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
Versions = dict[str, int]
"""A counter for each ConfigMap, which every write to it increases."""


@pytest.fixture
def image(tmp_path: Path) -> Path:
    """Provide an ext4 image with the flushed data directory of a new server."""
    if os.geteuid() != 0 or not shutil.which("mkfs.ext4") or not Path("/dev/loop-control").exists():
        Requirement.LOOP_DEVICES.skip()
    path = tmp_path / "disk.img"
    with path.open("wb") as file:
        file.truncate(IMAGE_BYTES)
    subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", path], check=True)
    with mounted(path) as data_dir, server_process(data_dir, "--http") as server:
        assert stored_versions(server) == {}
    return path


@contextmanager
def mounted(image: Path) -> Iterator[Path]:
    """Mount an image, which replays its journal, and provide the data directory in it."""
    directory = image.with_name("mount")
    directory.mkdir(exist_ok=True)
    # A periodic commit of the journal would change the image while it is copied.
    subprocess.run(["mount", "-o", "loop,commit=600", image, directory], check=True)
    try:
        yield directory / "data"
    finally:
        subprocess.run(["umount", directory], check=True)


def connect(server: ServerProcess) -> httpx2.Client:
    headers = {"Authorization": f"Bearer {server.token}"}
    return httpx2.Client(base_url=server.url, headers=headers, timeout=TIMEOUT, trust_env=False)


def stored_versions(server: ServerProcess) -> Versions:
    with connect(server) as client:
        items = client.get(CONFIG_MAPS, params={"labelSelector": "test"}).raise_for_status().json()["items"]
    return {item["metadata"]["name"]: int(item["data"]["version"]) for item in items}


def write_until_disconnected(server: ServerProcess, prefix: str, acknowledged: list[tuple[str, int]]) -> None:
    """Create ConfigMaps and update each once, and record every write that gets a response."""
    with connect(server) as client:
        for version in itertools.count():
            name = f"{prefix}-{version // 2}"
            data = {"version": str(version), "padding": "x" * random.randrange(4000)}
            body = {"metadata": {"name": name, "labels": {"test": ""}}, "data": data}
            try:
                if version % 2 == 0:
                    response = client.post(CONFIG_MAPS, json=body)
                else:
                    response = client.put(f"{CONFIG_MAPS}/{name}", json=body)
            except httpx2.TransportError:
                return
            response.raise_for_status()
            acknowledged.append((name, version))


def cut_power(image: Path, prefix: str, *options: str) -> list[tuple[str, int]]:
    """Kill a server during writes, and discard all that it has not flushed. Return the acknowledged writes."""
    acknowledged: list[tuple[str, int]] = []
    copy = image.with_name("copy.img")
    with (
        mounted(image) as data_dir,
        ThreadPoolExecutor(WRITERS) as pool,
        server_process(data_dir, "--http", *options) as server,
    ):
        writers = [
            pool.submit(write_until_disconnected, server, f"{prefix}-{number}", acknowledged)
            for number in range(WRITERS)
        ]
        wait_until(lambda: acknowledged)
        time.sleep(random.uniform(0.1, 1))  # The power fails at a random moment.
        assert not any(writer.done() for writer in writers), [
            writer.exception(0) for writer in writers if writer.done()
        ]
        server.process.kill()
        server.process.wait()
        subprocess.run(["cp", "--sparse=always", image, copy], check=True)
    for writer in writers:
        writer.result()
    copy.replace(image)
    return acknowledged


def lost_writes(image: Path, acknowledged: list[tuple[str, int]]) -> list[tuple[str, int]]:
    """Start a server from an image, and return the writes whose result it does not have."""
    with mounted(image) as data_dir, server_process(data_dir, "--http") as server:
        stored = stored_versions(server)
    return [(name, version) for name, version in acknowledged if stored.get(name, -1) < version]


def test_no_acknowledged_write_is_lost(image: Path) -> None:
    acknowledged: list[tuple[str, int]] = []
    for failure in range(FAILURES):
        acknowledged += cut_power(image, f"failure-{failure}")
        assert lost_writes(image, acknowledged) == []
    print(f"{FAILURES} power failures lost none of {len(acknowledged):,} writes")


def test_writes_are_lost_without_fsync(image: Path) -> None:
    """This shows that the other test would notice a missing flush."""
    acknowledged = cut_power(image, "unsafe", "--unsafe-no-fsync")
    lost = lost_writes(image, acknowledged)
    print(f"without fsync, one power failure lost {len(lost):,} of {len(acknowledged):,} writes")
    assert lost
