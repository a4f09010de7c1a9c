"""The stores: writes to each, and the start, backup, restore and repair of a full one."""

import asyncio
from functools import partial

from benchmarks.bench import Bench
from benchmarks.inputs import builtin
from benchmarks.servers.client import CORE, Call
from benchmarks.servers.launch import Crdkit
from benchmarks.servers.runner import Runner, alone
from scripts.support import etcd


def measure(bench: Bench) -> None:
    """Measure crdkit alone. etcd's own time does not count."""
    for size in bench.sizes(5000):
        alone(bench, partial(_on_sqlite, size))
    alone(bench, partial(_writes, "in memory"), "--memory")
    if program := bench.peers.server.etcd if bench.peers.server else etcd.PROGRAM:
        with etcd.running(program, bench.directory) as store:
            alone(bench, partial(_writes, "on etcd"), f"--etcd-endpoints={store.endpoint}")


async def _on_sqlite(size: int, run: Runner) -> None:
    server, bench = run.server, run.bench
    assert isinstance(server, Crdkit)
    await _create(run, "on SQLite", size)
    await run.restart()
    await run.client.call(Call("GET", f"{CORE}/secrets?limit=1"))
    bench.record("start on a store of N Secrets, until idle", size, run.cpu())
    await run.client.close()
    await asyncio.to_thread(server.close)
    backup, restored = bench.directory / f"backup-{size}.db", bench.directory / f"restored-{size}"
    bench.time("storage backup of N Secrets", size, ["crdkit", "storage", "backup", backup, "--data-dir", server.data])
    bench.time("storage restore of N Secrets", size, ["crdkit", "storage", "restore", backup, "--data-dir", restored])
    bench.time("storage repair of N intact Secrets", size, ["crdkit", "storage", "repair", "--data-dir", restored])


async def _writes(where: str, run: Runner) -> None:
    for size in run.bench.sizes(1000):
        await _create(run, where, size)


async def _create(run: Runner, where: str, size: int) -> None:
    secrets = (builtin.secret(run.random, f"of-{size}-{number}") for number in range(size))
    await run.measure(f"create N Secrets {where}", size, (Call("POST", f"{CORE}/secrets", obj) for obj in secrets))
