"""Authorization among many roles, and changes of those."""

from typing import Final

from benchmarks.bench import Bench
from benchmarks.inputs import builtin
from benchmarks.servers.client import CORE, MERGE_PATCH, Call
from benchmarks.servers.runner import Runner, compare

_ROLES: Final = f"/apis/{builtin.RBAC}/v1/clusterroles"
_BINDINGS: Final = f"/apis/{builtin.RBAC}/v1/clusterrolebindings"


def measure(bench: Bench) -> None:
    """Measure crdkit with its aggregation of roles, and the real server without that controller."""
    compare(bench, _workload)


async def _workload(run: Runner) -> None:
    await run.client.create(f"{CORE}/configmaps", [builtin.config_map(run.random, "settings")])
    for size in run.bench.sizes(1000):
        names = [f"user-{size}-{number}" for number in range(size)]
        creates = [Call("POST", _ROLES, builtin.role(run.random, name)) for name in names]
        creates += (Call("POST", _BINDINGS, builtin.binding(name)) for name in names)
        await run.measure("create N ClusterRoles with bindings", size, creates)
        user = {"Impersonate-User": run.random.choice(names)}
        get = Call("GET", f"{CORE}/configmaps/settings", headers=user)
        await run.client.until(get._replace(also=(403,)), lambda response: response["kind"] == "ConfigMap")
        await run.measure_each("get an object as one of N users with a role", size, [get] * run.bench.scaled(200))
        turns = run.bench.scaled(50)
        async with run.timed("change one of N ClusterRoles, and get an object", size, turns):
            for turn in range(turns):
                patch = {"metadata": {"labels": {"turn": str(turn)}}}
                await run.client.send([Call("PATCH", f"{_ROLES}/{names[0]}", patch, MERGE_PATCH), get], 1)
        selected = "?labelSelector=app.kubernetes.io/component%3Dcontroller"
        await run.measure("delete a collection of N bindings", size, [Call("DELETE", _BINDINGS + selected)])
        if size != max(run.bench.sizes(1000)):
            await run.client.send([Call("DELETE", _ROLES + selected)])
