"""The two ways to rewrite a CRD's objects in its storage version."""

from functools import partial
from typing import Final

from benchmarks.bench import Bench
from benchmarks.inputs import custom
from benchmarks.servers import helpers
from benchmarks.servers.client import JSON_PATCH, Call
from benchmarks.servers.runner import Runner, alone
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject

_MIGRATIONS: Final = "/apis/storagemigration.k8s.io/v1/storageversionmigrations"
_CRD: Final = f"{custom.CRDS}/{custom.name(0)}"


def measure(bench: Bench) -> None:
    """Migrate to v2 with the command, and back with the API. The webhook's time does not count."""
    with helpers.running("webhook", bench.new_directory()) as webhook:
        for size in bench.sizes(1000):
            alone(bench, partial(_workload, size, None))
            alone(bench, partial(_workload, size, webhook.client_config()))


async def _workload(size: int, webhook: JsonObject | None, run: Runner) -> None:
    crd = custom.with_second_version(custom.crd(run.random, 0))
    await run.install([custom.with_webhook(crd, webhook) if webhook else crd])
    await run.client.create(custom.collection(0), (custom.parcel(run.random, 0, number) for number in range(size)))
    objects = "N objects through a webhook" if webhook else "N objects"

    await _store_in(run, 1)
    async with run.timed(f"migrate-storage of {objects}: the server", size):
        finished = await run.run_program(["crdkit", "versions", "migrate-storage", custom.name(0)])
    run.bench.record(f"migrate-storage of {objects}: the command", size, finished.cpu)
    await _check_stored_versions(run, "v2")

    await _store_in(run, 0)
    resource, _, group = custom.name(0).partition(".")
    migration = {"metadata": {"name": "back"}, "spec": {"resource": {"group": group, "resource": resource}}}
    async with run.timed(f"a StorageVersionMigration of {objects}", size):
        await run.client.create(_MIGRATIONS, [migration])
        get = Call("GET", f"{_MIGRATIONS}/back")
        await run.client.until(get, lambda current: is_true(current, "Succeeded") or is_true(current, "Failed"))
    await _check_stored_versions(run, "v1")


async def _store_in(run: Runner, index: int) -> None:
    patch = [{"op": "replace", "path": f"/spec/versions/{each}/storage", "value": each == index} for each in (0, 1)]
    await run.client.call(Call("PATCH", _CRD, patch, JSON_PATCH))


async def _check_stored_versions(run: Runner, expected: str) -> None:
    stored = (await run.client.call(Call("GET", _CRD)))["status"]["storedVersions"]
    if stored != [expected]:
        raise RuntimeError(f"the migration to {expected} has left the stored versions {stored}")
