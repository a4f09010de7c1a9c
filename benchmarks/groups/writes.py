"""Writes that are costly for a reason of their own: long lists, CEL loops, many watchers, or a whole chart."""

import asyncio
from typing import Final

from benchmarks.bench import Bench
from benchmarks.inputs import builtin, custom, files, words
from benchmarks.servers.client import APPLY, APPS, CORE, JSON, MERGE_PATCH, PROTOBUF, Call, read_events
from benchmarks.servers.runner import Runner, compare
from crdkit.apimachinery.meta.types import JsonObject

_STRATEGIC_PATCH: Final = "application/strategic-merge-patch+json"
_UNIQUE_STOPS: Final = "self.all(one, self.exists_one(other, one.name == other.name && one.port == other.port))"
"""A rule that compares all pairs of items, as those of Gateway API do."""
_STOPS: Final = 30


def measure(bench: Bench) -> None:
    """Measure all on the same servers."""
    compare(bench, _workload)


async def _workload(run: Runner) -> None:
    await run.install([_crd_with_loop(run)])
    await asyncio.gather(run.wait_for_new_crds(), _before_cel(run))
    await run.client.call(_create_with_stops(run, 0))
    for size in run.bench.sizes(50):
        creates = (_create_with_stops(run, size + number) for number in range(size))
        await run.measure(f"create N custom resources whose CEL rule compares {_STOPS} items in pairs", size, creates)


async def _before_cel(run: Runner) -> None:
    for size in run.bench.sizes(1000):
        await _long_list(run, size)
    await run.client.create(f"{CORE}/pods", [builtin.pod(run.random, 0)])
    for size in run.bench.sizes(100):
        await _fan_out(run, size, "in JSON", JSON)
        await _fan_out(run, size, "in protobuf", PROTOBUF)
        await _fan_out(run, size, "in protobuf by label", PROTOBUF, "&labelSelector=app%3Dapp-0")
    if run.bench.has("helm"):
        await _helm(run)


async def _long_list(run: Runner, size: int) -> None:
    deployment, path = builtin.workload(run.random, f"long-{size}"), f"{APPS}/deployments/long-{size}"
    variables = [{"name": f"SETTING_{index}", "value": words.noun(run.random)} for index in range(size)]

    def pod_with(**container: object) -> JsonObject:
        return {"template": {"spec": {"containers": [{"name": "app", **container}]}}}

    def apply(turn: int) -> Call:
        spec = pod_with(image="app", env=[*variables, {"name": "TURN", "value": str(turn)}])
        spec["template"]["metadata"] = deployment["spec"]["template"]["metadata"]
        return Call("PATCH", f"{path}?fieldManager=gitops", deployment | {"spec": deployment["spec"] | spec}, APPLY)

    def patch(turn: int) -> Call:
        order = {"$setElementOrder/env": [{"name": each["name"]} for each in variables] + [{"name": "TURN"}]}
        spec = pod_with(env=[{"name": "TURN", "value": f"patch-{turn}"}], **order)  # As kubectl apply sends it.
        return Call("PATCH", path, {"spec": spec}, _STRATEGIC_PATCH)

    await run.client.call(apply(-1))
    turns = range(run.bench.scaled(10))
    await run.measure_each("apply a Deployment with N variables", size, [apply(turn) for turn in turns])
    await run.measure_each("strategic merge patch of N variables", size, [patch(turn) for turn in turns])


async def _fan_out(run: Runner, size: int, form: str, accept: str, selector: str = "") -> None:
    version = (await run.client.call(Call("GET", f"{CORE}/pods")))["metadata"]["resourceVersion"]
    watch = Call("GET", f"{CORE}/pods?watch=1&resourceVersion={version}{selector}", accept=accept)
    watches = [await run.client.open(watch) for _ in range(size)]
    patches = [
        Call("PATCH", f"{CORE}/pods/pod-0", {"metadata": {"annotations": {"turn": f"{version}-{turn}"}}}, MERGE_PATCH)
        for turn in range(run.bench.scaled(50))
    ]
    async with run.timed(f"merge patch of a pod with N watchers {form}", size, len(patches)):
        await asyncio.gather(run.client.send(patches, 1), *(read_events(each, len(patches)) for each in watches))


async def _helm(run: Runner) -> None:
    sizes = run.bench.sizes(100)
    objects = builtin.applications(run.random, 1 + sum(sizes))
    await _release(run, "first", objects[:1], "install")  # Helm's first request makes the server build OpenAPI.
    for size, start in zip(sizes, (1, 1 + sizes[0]), strict=True):
        part = objects[start : start + size]
        async with run.timed("helm install of N objects", size):
            await _release(run, f"of-{size}", part, "install")
        async with run.timed("helm upgrade of N objects", size):
            await _release(run, f"of-{size}", part, "upgrade", "--set=revision=second")


async def _release(run: Runner, name: str, objects: list[JsonObject], *command: str) -> None:
    directory = run.bench.new_directory()
    for path, text in files.chart(objects).items():
        run.bench.write(directory / path, text)
    await run.run_program(["helm", *command, name, directory])


def _crd_with_loop(run: Runner) -> JsonObject:
    crd = custom.crd(run.random, 0)
    properties = {"name": {"type": "string", "maxLength": 63}, "port": {"type": "integer"}}
    custom.spec_schema(crd)["properties"]["stops"] = {
        "type": "array",
        "maxItems": 32,
        "items": {"type": "object", "properties": properties},
        "x-kubernetes-validations": [{"rule": _UNIQUE_STOPS}],
    }
    return crd


def _create_with_stops(run: Runner, number: int) -> Call:
    obj = custom.parcel(run.random, 0, number)
    obj["spec"]["stops"] = [{"name": words.noun(run.random), "port": port} for port in range(_STOPS)]
    return Call("POST", custom.collection(0), obj)
