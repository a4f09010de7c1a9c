"""The life cycle of an operator's objects, with a watch on every kind."""

from collections.abc import Sequence
from functools import partial
from typing import Final

import orjson

from benchmarks import processes
from benchmarks.bench import Bench
from benchmarks.inputs import builtin, custom, parcels
from benchmarks.servers import helpers
from benchmarks.servers.client import APPLY, APPS, CONNECTIONS, CORE, JSON_PATCH, PROTOBUF, TABLE, Call, Client
from benchmarks.servers.helpers import Helper
from benchmarks.servers.runner import Runner, compare
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.protobuf import envelope

_WATCH: Final = "?watch=1&resourceVersion=0&allowWatchBookmarks=true"
_OBJECTS_PER_CRD: Final = 12


def measure(bench: Bench) -> None:
    """Run the workload without controllers, as envtest does."""
    with helpers.running("empty_server", bench.new_directory()) as empty:
        compare(bench, partial(_workload, empty), "--no-controllers")


async def _workload(empty: Helper, run: Runner) -> None:
    small, large = run.bench.sizes(30)
    batches = (range(small), range(small, small + large))
    for kinds in batches:
        crds = [custom.crd(run.random, kind, custom.TYPICAL // 2) for kind in kinds]
        async with run.timed("install N CRDs", len(kinds)):
            await run.install(crds)
    await run.wait_for_new_crds()
    owner = await run.client.call(Call("POST", f"{CORE}/configmaps", {"metadata": {"name": "owner"}}))
    for path in (f"{CORE}/configmaps", f"{APPS}/deployments", f"{CORE}/pods"):
        await run.client.keep_watching(Call("GET", path + _WATCH, accept=PROTOBUF))
    for kinds in batches:
        for kind in kinds:
            await run.client.keep_watching(Call("GET", custom.collection(kind) + _WATCH))
        creates = [_create(run, kinds, number, owner) for number in range(len(kinds) * _OBJECTS_PER_CRD)]
        if not run.is_peer:
            await _create_on_empty_server(run.bench, empty, creates)
        urls = await _reconcile(run, creates)
        await _apply_and_list(run, kinds, urls)
        await _create_dependents(run, len(urls) // 2, owner)
        await run.measure("delete N that have a finalizer", len(urls), (Call("DELETE", url) for url in urls))
        patch = [{"op": "remove", "path": "/metadata/finalizers"}]
        removals = (Call("PATCH", url, patch, JSON_PATCH) for url in urls)
        await run.measure("remove the last finalizer of N", len(urls), removals)


def _create(run: Runner, kinds: Sequence[int], number: int, owner: JsonObject) -> Call:
    kind = kinds[number % len(kinds)]
    obj = custom.parcel(run.random, kind, number) | {"metadata": _metadata(number, owner), "status": {}}
    return Call("POST", custom.collection(kind), obj)


def _metadata(number: int, owner: JsonObject) -> JsonObject:
    """Return the metadata that a Go operator gives to a new dependent of the ConfigMap ``owner``."""
    identity = {field: owner["metadata"][field] for field in ("name", "uid")}
    return {
        "generateName": "bench-",
        "namespace": "default",
        "creationTimestamp": None,
        "labels": {"app": "bench", "shelf": str(number % 7), "app.kubernetes.io/instance": f"i{number}"},
        "ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", **identity, "controller": True}],
    }


async def _create_on_empty_server(bench: Bench, empty: Helper, creates: Sequence[Call]) -> None:
    client = Client(empty.url, "none")
    try:
        await client.send(creates[:CONNECTIONS])  # The other servers have had their handshakes too.
        before = processes.cpu_seconds([empty.pid])
        await client.send(creates)
        bench.record("create N, on an empty server", len(creates), processes.cpu_seconds([empty.pid]) - before)
    finally:
        await client.close()


async def _reconcile(run: Runner, creates: Sequence[Call]) -> list[str]:
    """Create objects, read them, add a finalizer and report their status. Return their URL paths."""
    count = len(creates)
    objects = [orjson.loads(body) for body in await run.measure("create N custom resources", count, creates)]
    live = {f"{call.path}/{obj['metadata']['name']}": obj for call, obj in zip(creates, objects, strict=True)}
    await run.measure("get N custom resources", count, (Call("GET", url) for url in live))
    for obj in objects:
        obj["metadata"]["finalizers"] = [f"{parcels.GROUP}/cleanup"]
    bodies = await run.measure("update N custom resources", count, (Call("PUT", url, obj) for url, obj in live.items()))
    updates = [Call("PUT", f"{url}/status", _ready(orjson.loads(body))) for url, body in zip(live, bodies, strict=True)]
    await run.measure("update the status of N", count, updates)
    return list(live)


def _ready(obj: JsonObject) -> JsonObject:
    name, created = obj["metadata"]["name"], obj["metadata"]["creationTimestamp"]
    condition = {"type": "Ready", "status": "True", "reason": "Routed", "message": name, "lastTransitionTime": created}
    return obj | {"status": {"observedGeneration": 1, "conditions": [condition]}}


async def _apply_and_list(run: Runner, kinds: Sequence[int], urls: Sequence[str]) -> None:
    applies = []
    for number, url in enumerate(urls):
        config = custom.parcel(run.random, kinds[number % len(kinds)], number)
        config["metadata"] = {"name": url.rpartition("/")[2]}
        applies.append(Call("PATCH", f"{url}?fieldManager=gitops&force=true", config, APPLY))
    await run.measure("apply a change to N", len(urls), applies)
    await run.measure("apply no change to N", len(urls), applies)
    paths = [custom.collection(kind) for kind in kinds]
    selected = (Call("GET", f"{path}?labelSelector=shelf%3D{shelf}") for shelf in range(7) for path in paths)
    await run.measure("list N custom resources by label", len(urls), selected)
    await run.measure("list N custom resources as tables", len(urls), (Call("GET", at, accept=TABLE) for at in paths))


async def _create_dependents(run: Runner, count: int, owner: JsonObject) -> None:
    """Create built-in objects over protobuf, as controller-runtime does."""
    for path, objects in (
        (f"{CORE}/configmaps", [builtin.config_map(run.random, "app") for _ in range(count)]),
        (f"{APPS}/deployments", [builtin.workload(run.random, f"app-{number}") for number in range(count)]),
        (f"{CORE}/pods", [builtin.pod(run.random, number) for number in range(count)]),
    ):
        bodies = (envelope.encode(obj | {"metadata": _metadata(number, owner)}) for number, obj in enumerate(objects))
        calls = (Call("POST", path, body, PROTOBUF, PROTOBUF) for body in bodies)
        await run.measure(f"create N {objects[0]['kind']}s in protobuf", count, calls)
