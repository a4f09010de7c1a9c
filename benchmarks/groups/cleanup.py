"""Garbage collection and the deletion of namespaces. The real server's figure includes its controllers."""

from benchmarks.bench import Bench
from benchmarks.inputs import builtin
from benchmarks.servers.client import CORE, Call
from benchmarks.servers.runner import Runner, compare


def measure(bench: Bench) -> None:
    """Measure from the delete request until the objects are gone."""
    compare(bench, _workload, controllers=("garbage-collector-controller", "namespace-controller"))


async def _workload(run: Runner) -> None:
    sizes = run.bench.sizes(300)
    await _add_dependents(run, 1)
    await _collect(run, "Foreground")  # kube-controller-manager needs a moment to start its informers.
    for size in sizes:
        for policy in ("Background", "Foreground"):
            await _add_dependents(run, size)
            async with run.timed(f"collect N dependents in the {policy.lower()}", size):
                await _collect(run, policy)
    for size in sizes:
        path = f"/api/v1/namespaces/n{size}"
        await run.client.create("/api/v1/namespaces", [{"metadata": {"name": f"n{size}"}}])
        await run.client.create(f"{path}/secrets", (builtin.secret(run.random, f"s{number}") for number in range(size)))
        async with run.timed("delete a namespace with N Secrets", size):
            await run.client.call(Call("DELETE", path))
            await run.client.until_gone(path)


async def _add_dependents(run: Runner, size: int) -> None:
    owner = await run.client.call(Call("POST", f"{CORE}/configmaps", {"metadata": {"name": "owner"}}))
    reference = {"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner["metadata"]["uid"]}
    secrets = [builtin.secret(run.random, f"s{number}") for number in range(size)]
    for secret in secrets:
        secret["metadata"]["ownerReferences"] = [reference | {"blockOwnerDeletion": True}]
    await run.client.create(f"{CORE}/secrets", secrets)


async def _collect(run: Runner, policy: str) -> None:
    await run.client.call(Call("DELETE", f"{CORE}/configmaps/owner?propagationPolicy={policy}"))
    await run.client.until_gone(f"{CORE}/configmaps/owner")
    await run.client.until(Call("GET", f"{CORE}/secrets?limit=1"), lambda page: not page["items"])
