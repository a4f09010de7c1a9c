"""Many CRDs: their installation, the documents that describe them, and their deletion."""

from functools import partial
from typing import Final

from benchmarks.bench import Bench
from benchmarks.inputs import builtin, custom
from benchmarks.inputs.custom import CRDS
from benchmarks.servers.client import APPLY, JSON, TABLE, Call
from benchmarks.servers.runner import Runner, compare

_OPENAPI_V2: Final = Call("GET", "/openapi/v2", accept="application/com.github.proto-openapi.spec.v2@v1.0+protobuf")
_DISCOVERY: Final = Call("GET", "/apis", accept=f"{JSON};g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList")


def measure(bench: Bench) -> None:
    """Measure each size on new servers, which have not built any document yet."""
    for size in bench.sizes(100):
        compare(bench, partial(_workload, size))


async def _workload(size: int, run: Runner) -> None:
    crds = [custom.crd(run.random, kind, custom.TYPICAL if kind % 10 else custom.LARGE) for kind in range(size)]
    async with run.timed("install N CRDs, a tenth of them large", size):
        await run.install(crds)
    await _documents(run, size)
    applies = [
        Call("PATCH", f"{CRDS}/{crd['metadata']['name']}?fieldManager=gitops&force=true", crd, APPLY)
        for crd in crds[::10]
    ]
    await run.measure("apply the large tenth of N CRDs, without a change", size, applies)
    paths = [f"{CRDS}/{crd['metadata']['name']}" for crd in crds]
    await _delete(run, paths[:1])
    await run.measure("OpenAPI v2 with N CRDs, after one is deleted", size, [_OPENAPI_V2])
    async with run.timed("delete 5 of N CRDs", size):  # kube-apiserver builds OpenAPI v2 again after each.
        await _delete(run, paths[1:6])


async def _documents(run: Runner, size: int) -> None:
    if run.bench.has("kubectl"):
        manifest = run.bench.write(run.bench.new_directory() / "map.yaml", [builtin.config_map(run.random, "first")])
        async with run.timed("kubectl's first apply with N CRDs", size):
            await run.run_program(["kubectl", "apply", "--filename", manifest])
    for turn in ("after that apply", "again"):
        async with run.timed(f"all of OpenAPI v3 with N CRDs, {turn}", size):
            groups = (await run.client.call(Call("GET", "/openapi/v3")))["paths"].values()
            await run.client.send((Call("GET", group["serverRelativeURL"]) for group in groups), 1)
    await run.measure("OpenAPI v2 with N CRDs, first", size, [_OPENAPI_V2])
    await run.measure_each("OpenAPI v2 with N CRDs, again", size, [_OPENAPI_V2] * 2)
    await run.measure_each("discovery with N CRDs", size, [_DISCOVERY] * run.bench.scaled(30))
    await run.measure_each("list N CRDs as a table", size, [Call("GET", CRDS, accept=TABLE)] * 3)


async def _delete(run: Runner, paths: list[str]) -> None:
    await run.client.send(Call("DELETE", path) for path in paths)
    for path in paths:
        await run.client.until_gone(path)
