"""A large store adds little to the start-up time. Runs only in ``make soak``."""

import asyncio
from pathlib import Path

import pytest

from crdkit.apiserver.storage.sqlite import SqliteDriver
from crdkit.apiserver.storage.types import ABSENT
from scripts.support.server_process import server_process
from tests.support import LONG_SOAK

pytestmark = pytest.mark.slow

OBJECTS = 100_000
BATCH_SIZE = 2_000
STARTS = 3
MAX_EXTRA_CPU_SECONDS = 1.0


def kite(name: str) -> bytes:
    text = "x" * 600
    entry = '{"manager":"m","operation":"Update","apiVersion":"example.com/v1","time":"2026-01-01T00:00:00Z","fieldsType":"FieldsV1"}'
    metadata = f'{{"creationTimestamp":"2026-01-01T00:00:00Z","generation":1,"managedFields":[{entry}],"name":"{name}","namespace":"default"}}'
    return f'{{"apiVersion":"example.com/v1","kind":"Kite","metadata":{metadata},"spec":{{"text":"{text}"}}}}'.encode()


async def populate(directory: Path) -> None:
    driver = await SqliteDriver.open(directory)
    for start in range(0, OBJECTS, BATCH_SIZE):
        names = [f"n{number}" for number in range(start, start + BATCH_SIZE)]
        await asyncio.gather(
            *(driver.put(f"/registry/example.com/kites/default/{name}", kite(name), expected=ABSENT) for name in names)
        )
    await driver.close()


def seconds_to_start(directory: Path) -> float:
    """Return the lowest CPU time that several starts needed to become ready."""
    samples = []
    for _ in range(STARTS):
        with server_process(directory, "--http") as server:
            samples.append(server.cpu_seconds())
    return min(samples)


@pytest.mark.timeout(600)
@pytest.mark.skipif(not LONG_SOAK, reason="takes a minute: make soak")
async def test_large_store_starts_quickly(tmp_path: Path) -> None:
    for name in ("empty", "full"):
        (tmp_path / name).mkdir()
    await populate(tmp_path / "full" / "store")
    empty, full = [await asyncio.to_thread(seconds_to_start, tmp_path / name) for name in ("empty", "full")]
    print(f"ready after {empty:.2f} s, with {OBJECTS} objects after {full:.2f} s of CPU time")
    assert full - empty < MAX_EXTRA_CPU_SECONDS
