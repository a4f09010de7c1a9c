"""The workloads: the life cycle of an operator's objects, and the same requests on a small and a large store."""

import asyncio
from collections.abc import Sequence
from typing import Final, NamedTuple

import orjson

from benchmarks import parcels
from benchmarks.compare import manifests
from benchmarks.compare.manifests import NAMESPACE, collection
from benchmarks.compare.target import Call
from benchmarks.compare.turns import Runner
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.protobuf import envelope

_PROTOBUF: Final = "application/vnd.kubernetes.protobuf"
_TABLE: Final = "application/json;as=Table;v=v1;g=meta.k8s.io"
_DISCOVERY: Final = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
_CORE: Final = f"/api/v1/namespaces/{NAMESPACE}"
_WATCH: Final = "?watch=1&resourceVersion=0&allowWatchBookmarks=true"
_FILL_BATCH: Final = 1000


class Size(NamedTuple):
    """The size of a workload."""

    crds: int
    objects: int
    settle_seconds: float = 6.0
    """The pause after installing CRDs. kube-apiserver delays creates for a CRD's first five seconds."""


async def operator(size: Size, run: Runner) -> None:
    """Create, reconcile and delete custom resources, and create their dependents, with a watch on every kind."""
    owner = await _create_namespace(run)
    await _install(run, range(size.crds), size)
    collections = [collection(kind) for kind in range(size.crds)]
    for path in collections:
        await run.target.watch(Call("GET", path + _WATCH))
    urls = await _reconcile(run, size.crds, range(size.objects), owner)

    applies = []
    for number, url in enumerate(urls):
        config = manifests.parcel(number % size.crds, -number) | {"metadata": {"name": url.rpartition("/")[2]}}
        applies.append(Call("PATCH", f"{url}?fieldManager=gitops&force=true", config, "application/apply-patch+yaml"))
    await run.measure("apply a change", applies)
    await run.measure("apply, no change", applies)
    selected = [f"{path}?labelSelector=shelf%3D{shelf}" for shelf in range(3) for path in collections]
    await run.measure("list by label", (Call("GET", path) for path in selected))
    await run.measure("list as a table", (Call("GET", path, accept=_TABLE) for path in collections))
    await _create_dependents(run, size.objects // 2, owner)
    await run.measure("delete", (Call("DELETE", url) for url in urls))
    patch = [{"op": "remove", "path": "/metadata/finalizers"}]
    await run.measure("JSON patch", (Call("PATCH", url, patch, "application/json-patch+json") for url in urls))


async def growth(size: Size, run: Runner) -> None:
    """Measure one kind on an almost empty store, fill the store with small objects, and measure it again."""
    owner, count = await _create_namespace(run), min(size.objects, 1000)
    await _install(run, [0], size)
    await _reconcile(run, 1, range(count), owner, ", small store")
    await _install(run, range(1, size.crds), size)
    for start in range(0, size.objects, _FILL_BATCH):
        numbers = range(start, min(start + _FILL_BATCH, size.objects))
        await run.measure("fill", (_create_small(number * size.crds // size.objects, number) for number in numbers))
    await _reconcile(run, 1, range(count, 2 * count), owner, ", large store")
    documents = {
        "discovery": Call("GET", "/apis", accept=_DISCOVERY),
        "OpenAPI v3 index": Call("GET", "/openapi/v3"),
        "OpenAPI v3 group": Call("GET", f"/openapi/v3/apis/{manifests.api_version(0)}"),
        "OpenAPI v2": Call("GET", "/openapi/v2"),
    }
    for name, call in documents.items():
        await run.measure(f"{name}, first", [call])
        await run.measure(f"{name}, again", [call])


async def _create_namespace(run: Runner) -> JsonObject:
    """Create the namespace and return the ConfigMap that owns the other objects."""
    await run.prepare([Call("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})])
    (body,) = await run.prepare([Call("POST", f"{_CORE}/configmaps", {"metadata": {"name": "owner"}})])
    owner: JsonObject = orjson.loads(body)
    return owner


async def _install(run: Runner, kinds: Sequence[int], size: Size) -> None:
    """Create CRDs and wait until the last one is served, which kube-apiserver does in the background."""
    await run.measure("install a CRD", (Call("POST", parcels.CRDS, manifests.crd(kind)) for kind in kinds))
    for kind in kinds[-1:]:
        get = Call("GET", f"{parcels.CRDS}/{manifests.crd(kind)['metadata']['name']}")
        while not is_true(orjson.loads((await run.prepare([get]))[0]), "Established"):  # noqa: ASYNC110 (polls a server)
            await asyncio.sleep(0.5)
    await asyncio.sleep(size.settle_seconds)


async def _reconcile(run: Runner, crds: int, numbers: range, owner: JsonObject, suffix: str = "") -> list[str]:
    """Create objects, read them, add a finalizer and report their status. Return their URL paths."""
    creates = []
    for number in numbers:
        obj = manifests.parcel(number % crds, number) | {"metadata": manifests.metadata(number, owner), "status": {}}
        creates.append(Call("POST", collection(number % crds), obj))
    objects = [orjson.loads(body) for body in await run.measure(f"create{suffix}", creates, with_empty=True)]
    live = {f"{call.path}/{obj['metadata']['name']}": obj for call, obj in zip(creates, objects, strict=True)}
    await run.measure(f"get{suffix}", (Call("GET", url) for url in live))
    for obj in objects:
        obj["metadata"]["finalizers"] = [f"{parcels.GROUP}/cleanup"]
    bodies = await run.measure(f"update{suffix}", (Call("PUT", url, obj) for url, obj in live.items()))
    updates = [Call("PUT", f"{url}/status", _ready(orjson.loads(body))) for url, body in zip(live, bodies, strict=True)]
    await run.measure(f"update status{suffix}", updates)
    return list(live)


def _ready(obj: JsonObject) -> JsonObject:
    name, created = obj["metadata"]["name"], obj["metadata"]["creationTimestamp"]
    condition = {"type": "Ready", "status": "True", "reason": "Routed", "message": name, "lastTransitionTime": created}
    return obj | {"status": {"observedGeneration": 1, "conditions": [condition]}}


async def _create_dependents(run: Runner, count: int, owner: JsonObject) -> None:
    """Create built-in objects over protobuf, as controller-runtime does."""
    for path, build in (
        (f"{_CORE}/configmaps", manifests.config_map),
        (f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments", manifests.deployment),
        (f"{_CORE}/pods", manifests.pod),
    ):
        await run.target.watch(Call("GET", path + _WATCH, accept=_PROTOBUF))
        objects = [build(number) | {"metadata": manifests.metadata(number, owner)} for number in range(count)]
        calls = [Call("POST", path, envelope.encode(obj), _PROTOBUF, _PROTOBUF) for obj in objects]
        await run.measure(f"create a {build(0)['kind']} (protobuf)", calls)


def _create_small(kind: int, number: int) -> Call:
    content = {"metadata": {"name": f"small-{number}"}, "spec": {"carrier": f"van:{number}", "pieces": 1}}
    return Call(
        "POST", collection(kind), {"apiVersion": manifests.api_version(kind), "kind": f"Parcel{kind}"} | content
    )
