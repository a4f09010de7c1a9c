"""In-process timings of the stages of a create, of schema compilation and of storage writes."""

from __future__ import annotations

import asyncio
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from benchmarks import parcels
from benchmarks.results import Row, microseconds
from crdkit.crd.model import CRD
from crdkit.gocompat import json
from crdkit.managedfields import kinds
from crdkit.managedfields.manager import FieldManager
from crdkit.meta.types import JsonObject
from crdkit.meta.version import DEFAULT
from crdkit.resources.apiextensions.crd_resource import decode_crd
from crdkit.schema.compiled import CompiledSchema
from crdkit.storage.memory import MemoryDriver
from crdkit.storage.sqlite import SqliteDriver
from crdkit.storage.types import ABSENT, Driver

_NOW = "2031-01-01T00:00:00Z"
_WRITERS = 16


class Stages:
    """The stages of a create. Stages that mutate run on an object that is already pruned and defaulted."""

    def __init__(self) -> None:
        self._schema = CompiledSchema(parcels.schema(), kube=DEFAULT)
        self._manager = _manager()
        self._body = json.encode(parcels.parcel())
        self._old = parcels.parcel()
        self._obj = self._pruned_and_defaulted()

    def _pruned_and_defaulted(self) -> JsonObject:
        obj = parcels.parcel()
        assert self._schema.coerce(obj) == ["spec.unknown"]
        self._schema.apply_defaults(obj)
        return obj

    def all(self) -> dict[str, Callable[[], Any]]:
        """Return a function for each stage, by name."""
        rules = self._schema.rules
        assert rules is not None
        return {
            "decode": lambda: json.decode_strict(self._body),
            "prune": lambda: self._schema.coerce(self._obj),
            "default": lambda: self._schema.apply_defaults(self._obj),
            "validate": lambda: self._schema.validate(self._obj),
            "rules": lambda: rules.validate(self._obj),
            "validate, changed": lambda: self._schema.validate(self._obj, self._old),
            "rules, changed": lambda: rules.validate(self._obj, self._old),
            "managedFields": self._track_fields,
            "encode": lambda: json.encode(self._obj, sort=True),
        }

    def _track_fields(self) -> None:
        self._obj["metadata"].pop("managedFields", None)
        self._manager.create(self._obj, "bench", _NOW)


def _manager() -> FieldManager:
    crd = CRD(decode_crd(parcels.crd(), DEFAULT), 1, DEFAULT)
    version = crd.version("v1")
    assert version is not None
    return kinds.custom(version, kinds.CRDVersions(version))


def measure_stages(seconds: float) -> Iterator[Row]:
    """Measure each stage of a create, and their sum, in microseconds."""
    total = 0.0
    for name, stage in Stages().all().items():
        elapsed = microseconds(stage, seconds / 5)
        total += 0 if name.endswith("changed") else elapsed
        yield Row(name, elapsed, "µs")
    yield Row("all stages of a create", total, "µs", goal=100)


def measure_compiling(seconds: float) -> Iterator[Row]:
    """Measure the milliseconds from a schema to its first validated object, excluding imports."""

    def compile_and_validate() -> None:
        schema, obj = CompiledSchema(parcels.schema(), kube=DEFAULT), parcels.parcel()
        schema.coerce(obj)
        schema.apply_defaults(obj)
        assert not schema.validate(obj)
        assert schema.rules is not None
        assert not schema.rules.validate(obj).errors

    yield Row("schema to first object", microseconds(compile_and_validate, seconds) / 1000, "ms", goal=15)


def measure_storage(seconds: float) -> Iterator[Row]:
    """Measure puts per second with 16 concurrent writers, in memory and with durable commits to SQLite."""
    yield Row("puts in memory", asyncio.run(_puts(_in_memory, seconds)), "/s")
    yield Row("puts on disk", asyncio.run(_puts(_on_disk, seconds)), "/s")


async def _in_memory(_directory: Path) -> Driver:
    return MemoryDriver()


async def _on_disk(directory: Path) -> Driver:
    return await SqliteDriver.open(directory / "store")


async def _puts(open_driver: Callable[[Path], Any], seconds: float) -> float:
    value = json.encode(parcels.parcel())
    with tempfile.TemporaryDirectory() as directory:
        driver = await open_driver(Path(directory))
        start = time.perf_counter()

        async def write(writer: int) -> int:
            count = 0
            while not count or time.perf_counter() - start < seconds:
                await driver.put(f"/registry/bench/{writer}/{count}", value, expected=ABSENT)
                count += 1
            return count

        counts = await asyncio.gather(*(write(writer) for writer in range(_WRITERS)))
        elapsed = time.perf_counter() - start
        await driver.close()
    return sum(counts) / elapsed
