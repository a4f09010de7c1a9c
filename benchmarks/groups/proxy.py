"""Requests that the server passes on to an extension API server."""

from functools import partial
from typing import Final

from benchmarks.bench import Bench
from benchmarks.servers import helpers
from benchmarks.servers.client import CORE, Call, read_events
from benchmarks.servers.runner import Runner, compare
from crdkit.apimachinery.meta.conditions import is_true

_KITES: Final = "/apis/example.com/v1/namespaces/default/kites"


def measure(bench: Bench) -> None:
    """Measure the proxy alone. The extension server's time does not count."""
    with helpers.running("extension_server", bench.new_directory()) as extension:
        compare(bench, partial(_workload, extension.port))


async def _workload(port: int, run: Runner) -> None:
    await _register(run, port)
    times = run.bench.scaled(100)
    for size in run.bench.sizes(10):
        path, body = f"{_KITES}?bytes={1000 * size}", run.random.randbytes(1000 * size)
        await run.measure_each("proxy a get of N kB", size, [Call("GET", path)] * times)
        await run.measure_each("proxy a create of N kB", size, [Call("POST", path, body)] * times)
    for size in run.bench.sizes(1000):
        await run.measure_each("proxy a list of N kB", size, [Call("GET", f"{_KITES}?bytes={1000 * size}")] * times)
    for size in run.bench.sizes(50_000):
        async with run.timed("proxy a watch of N events", size):
            await read_events(await run.client.open(Call("GET", f"{_KITES}?watch=1&events={size}")), size)


async def _register(run: Runner, port: int) -> None:
    service = {"metadata": {"name": "kites"}, "spec": {"type": "ExternalName", "externalName": "localhost"}}
    spec = {
        "group": "example.com",
        "version": "v1",
        "groupPriorityMinimum": 1,
        "versionPriority": 1,
        "service": {"namespace": "default", "name": "kites", "port": port},
        "insecureSkipTLSVerify": True,
    }
    await run.client.create(f"{CORE}/services", [service])
    api_service = {"metadata": {"name": "v1.example.com"}, "spec": spec}
    await run.client.create("/apis/apiregistration.k8s.io/v1/apiservices", [api_service])
    get = Call("GET", "/apis/apiregistration.k8s.io/v1/apiservices/v1.example.com")
    await run.client.until(get, lambda current: is_true(current, "Available"))
    await run.client.send([Call("GET", _KITES)])
