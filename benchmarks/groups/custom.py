"""Reads of custom resources: by a selectable field, in another version, and through a conversion webhook."""

from functools import partial

from benchmarks.bench import Bench
from benchmarks.inputs import custom
from benchmarks.servers import helpers
from benchmarks.servers.client import Call
from benchmarks.servers.runner import Runner, compare
from crdkit.apimachinery.meta.types import JsonObject


def measure(bench: Bench) -> None:
    """Measure each size with CRDs of its own. The webhook's time does not count."""
    with helpers.running("webhook", bench.new_directory()) as webhook:
        compare(bench, partial(_workload, webhook.client_config()))


async def _workload(config: JsonObject, run: Runner) -> None:
    crds = [custom.with_second_version(custom.crd(run.random, kind)) for kind in range(4)]
    await run.install([*crds[:2], *(custom.with_webhook(crd, config) for crd in crds[2:])])
    await run.wait_for_new_crds()
    # The first request for a CRD sets up its versions.
    await run.client.send(Call("GET", custom.collection(kind, at)) for kind in range(4) for at in ("v1", "v2"))
    for kind, size in enumerate(run.bench.sizes(1000)):
        await _without_webhook(run, kind, size)
    for kind, size in enumerate(run.bench.sizes(500), 2):
        await _with_webhook(run, kind, size)
    await run.restart()  # The servers forget what the webhook has converted.
    for kind, size in enumerate(run.bench.sizes(500), 2):
        call = Call("GET", custom.collection(kind, "v2"), also=(429,))  # kube-apiserver fills its cache first.
        async with run.timed("list N custom resources through a webhook, first after a restart", size):
            await run.client.until(call, lambda listed: "items" in listed)


async def _without_webhook(run: Runner, kind: int, size: int) -> None:
    path = custom.collection(kind)
    await run.client.create(path, (custom.parcel(run.random, kind, number) for number in range(size)))
    await _list(run, "by a selectable field", size, f"{path}?fieldSelector=spec.service%3Dexpress", 10)
    await _list(run, "in the storage version", size, path, 5)
    await _list(run, "in another version", size, custom.collection(kind, "v2"), 5)


async def _with_webhook(run: Runner, kind: int, size: int) -> None:
    # kube-apiserver converts each object for its watch cache when it is written, so the writes are a row too.
    creates = (Call("POST", custom.collection(kind), custom.parcel(run.random, kind, number)) for number in range(size))
    await run.measure("create N custom resources that have a conversion webhook", size, creates)
    path = custom.collection(kind, "v2")
    await _list(run, "that a webhook has converted, with resourceVersion=0", size, f"{path}?resourceVersion=0", 5)
    await run.measure_each("list N custom resources that a webhook has converted", size, [Call("GET", path)] * 3)
    gets = (Call("GET", f"{path}/parcel-{number}") for number in range(size))
    await run.measure("get N custom resources through a webhook", size, gets)


async def _list(run: Runner, how: str, size: int, path: str, times: int) -> None:
    await run.measure(f"list N custom resources {how}, first", size, [Call("GET", path)])
    await run.measure_each(f"list N custom resources {how}, again", size, [Call("GET", path)] * run.bench.scaled(times))
