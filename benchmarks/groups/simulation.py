"""Workloads in a simulated cluster, from the request until the controllers have nothing left to do."""

from functools import partial
from typing import Final

from benchmarks.bench import Bench
from benchmarks.inputs import builtin
from benchmarks.servers.client import APPS, CORE, MERGE_PATCH, Call
from benchmarks.servers.runner import Runner, Workload, alone
from crdkit.apimachinery.meta.types import JsonObject

_BATCH: Final = "/apis/batch/v1/namespaces/default"
_RESTART: Final = {"spec": {"template": {"metadata": {"annotations": {"example.com/restarted": "true"}}}}}


def measure(bench: Bench) -> None:
    """Measure each workload and size in a new cluster, which has already run one pod."""
    for workload, large in (
        (_deployment, 1000),
        (_service, 150),
        (_stateful_set, 200),
        (_jobs, 150),
        (_daemon_set, 100),
    ):
        for size in bench.sizes(large):
            alone(bench, partial(_after_first_pod, partial(workload, size)), "--simulate")


async def _after_first_pod(workload: Workload, run: Runner) -> None:
    await _start(run, "deployments", builtin.workload(run.random, "first", replicas=1))
    await run.client.call(Call("DELETE", f"{APPS}/deployments/first"))  # The Node's capacity is 1,000 pods.
    await run.client.until(Call("GET", f"{CORE}/pods"), lambda pods: not pods["items"])
    await workload(run)


async def _deployment(size: int, run: Runner) -> None:
    async with run.timed("simulate a Deployment of N pods", size):
        await _start(run, "deployments", builtin.workload(run.random, "web", replicas=size))
    async with run.timed("simulate a rolling update of N pods", size):
        await run.client.call(Call("PATCH", f"{APPS}/deployments/web", _RESTART, MERGE_PATCH))
        await run.client.until(Call("GET", f"{APPS}/deployments/web"), _is_rolled_out)


async def _service(size: int, run: Runner) -> None:
    """Measure many small workloads, each of whose controllers has to find its own pods among the others."""
    apps = max(1, size // 3)
    deployments = [builtin.workload(run.random, f"web-{number}", replicas=3) for number in range(apps)]
    async with run.timed("simulate N Deployments of 3 pods, each with a Service", apps):
        await run.client.create(f"{CORE}/services", (builtin.service(f"web-{number}") for number in range(apps)))
        await run.client.create(f"{APPS}/deployments", deployments)
        for number in range(apps):
            await run.client.until(Call("GET", f"{APPS}/deployments/web-{number}"), _is_rolled_out)


async def _stateful_set(size: int, run: Runner) -> None:
    stateful_set = builtin.workload(run.random, "store", "StatefulSet", replicas=size, serviceName="store")
    async with run.timed("simulate a StatefulSet of N pods", size):
        await run.client.create(f"{APPS}/statefulsets", [stateful_set])
        await _advance(run, size)
        await run.client.until(Call("GET", f"{APPS}/statefulsets/store"), _is_rolled_out)


async def _jobs(size: int, run: Runner) -> None:
    template = {"spec": builtin.pod_spec(run.random, "task") | {"restartPolicy": "Never"}}
    job = builtin.manifest(
        "batch/v1", "Job", "task", spec={"completions": size, "parallelism": 10, "template": template}
    )
    async with run.timed("simulate a Job of N pods", size):
        await run.client.create(f"{_BATCH}/jobs", [job])
        await _advance(run, 10 * size)
        await run.client.until(Call("GET", f"{_BATCH}/jobs/task"), lambda now: now["status"].get("succeeded") == size)
    hours = max(1, size // 3)
    spec = {"schedule": "@hourly", "jobTemplate": {"spec": {"template": template}}}
    await run.client.create(f"{_BATCH}/cronjobs", [builtin.manifest("batch/v1", "CronJob", "hourly", spec=spec)])
    await _advance(run, 3600 * 4)  # Until its history is full, an hour deletes no Job and costs less.
    async with run.timed("simulate N hours of an hourly CronJob", hours):
        await _advance(run, 3600 * hours)


async def _daemon_set(size: int, run: Runner) -> None:
    path = f"{APPS}/daemonsets"
    await run.client.create("/api/v1/nodes", ({"metadata": {"name": f"node-{number}"}} for number in range(size - 1)))
    await _advance(run, 0)
    async with run.timed("simulate a DaemonSet on N Nodes", size):
        await run.client.create(path, [builtin.workload(run.random, "agent", "DaemonSet")])
        await run.client.until(Call("GET", f"{path}/agent"), lambda now: now["status"].get("numberAvailable") == size)


async def _start(run: Runner, resource: str, workload: JsonObject) -> None:
    await run.client.create(f"{APPS}/{resource}", [workload])
    await run.client.until(Call("GET", f"{APPS}/{resource}/{workload['metadata']['name']}"), _is_rolled_out)


async def _advance(run: Runner, seconds: int) -> None:
    await run.client.call(Call("POST", "/crdkit/clock/advance", {"seconds": seconds}))


def _is_rolled_out(workload: JsonObject) -> bool:
    status = workload["status"]
    counts = {status.get(field) for field in ("replicas", "updatedReplicas", "availableReplicas")}
    is_current: bool = status.get("observedGeneration") == workload["metadata"]["generation"]
    return is_current and counts == {workload["spec"]["replicas"]}
