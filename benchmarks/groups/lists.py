"""Lists and watches of many pods, in each form in which clients ask for them."""

from typing import Final

from benchmarks.bench import Bench
from benchmarks.inputs import builtin
from benchmarks.servers.client import JSON, PROTOBUF, TABLE, Call, read_events
from benchmarks.servers.runner import Runner, compare

_METADATA: Final = f"{PROTOBUF};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
_LISTS: Final = {
    "list N pods in protobuf": ("", PROTOBUF, 3),
    "list the metadata of N pods": ("", _METADATA, 3),
    "list N pods by field": ("&fieldSelector=spec.serviceAccountName%3Dapp-0", JSON, 10),
    "list N pods by label": ("&labelSelector=app%3Dapp-0", JSON, 10),
    "list N pods as a table": ("", TABLE, 2),
    "list N pods in JSON": ("", JSON, 2),
}
"""The query, the media type and the number of repetitions of each list. A selector matches one pod in a hundred."""
_WATCH: Final = "?watch=1&resourceVersion=0"
_WATCH_LIST: Final = "?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
_FEW: Final = 3
"""The pods of the namespace with which a server loads its code for each form, before any is measured."""


def measure(bench: Bench) -> None:
    """Measure each size in a namespace of its own."""
    compare(bench, _workload)


async def _workload(run: Runner) -> None:
    sizes = run.bench.sizes(5000)
    await run.client.create("/api/v1/namespaces", ({"metadata": {"name": f"n{size}"}} for size in {_FEW, *sizes}))
    await run.client.create(_pods(_FEW), (builtin.pod(run.random, 10**6 + number) for number in range(_FEW)))
    await run.client.send(_list(_FEW, query, accept) for query, accept, _ in _LISTS.values())
    for size in sizes:
        creates = (Call("POST", _pods(size), builtin.pod(run.random, number)) for number in range(size))
        await run.measure("create N pods in JSON", size, creates)
        await _lists(run, size, max(sizes) // size)
    watches = ("watch N pods from the start", _WATCH, "a restart"), ("watch-list N pods", _WATCH_LIST, "two restarts")
    for name, query, restart in watches:
        await run.restart()  # The pods have been read in protobuf.
        await _watch(run, _FEW, query, PROTOBUF)
        for size in sizes:
            await run.measure(f"list N pods in JSON, first after {restart}", size, [_list(size, "", JSON)])
            for form, accept in (("protobuf, first", PROTOBUF), ("protobuf, again", PROTOBUF), ("JSON", JSON)):
                async with run.timed(f"{name} in {form}", size):
                    await _watch(run, size, query, accept)


async def _lists(run: Runner, size: int, factor: int) -> None:
    """Measure each list. ``factor`` multiplies the repetitions, so that those of a small one take as long."""
    first = "list N pods in protobuf, first"
    async with run.memory_rise(f"{first}: rise of peak memory", size):
        await run.measure(first, size, [_list(size, "", PROTOBUF)])
    for name, (query, accept, times) in _LISTS.items():
        call = _list(size, query, accept)
        if accept != PROTOBUF:
            await run.measure(f"{name}, first", size, [call])
        await run.measure_each(f"{name}, again", size, [call] * run.bench.scaled(times * factor))
    async with run.timed("list N pods in pages of 500", size):
        page = await run.client.call(Call("GET", f"{_pods(size)}?limit=500"))
        while token := page["metadata"].get("continue"):
            page = await run.client.call(Call("GET", f"{_pods(size)}?limit=500&continue={token}"))
    for form, accept in (("protobuf", PROTOBUF), ("JSON", JSON)):
        gets = [Call("GET", f"{_pods(size)}/pod-{number}", accept=accept) for number in range(max(1, size // 10))]
        await run.measure(f"get N pods in {form}", len(gets), gets)


async def _watch(run: Runner, size: int, query: str, accept: str) -> None:
    await read_events(await run.client.open(Call("GET", _pods(size) + query, accept=accept)), size)


def _list(size: int, query: str, accept: str) -> Call:
    return Call("GET", f"{_pods(size)}?resourceVersion=0{query}", accept=accept)


def _pods(size: int) -> str:
    return f"/api/v1/namespaces/n{size}/pods"
