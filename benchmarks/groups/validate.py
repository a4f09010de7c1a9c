"""``crdkit validate``, beside kubeconform."""

import json
from contextlib import closing
from itertools import batched
from pathlib import Path
from typing import Final

from benchmarks.bench import Bench, Command
from benchmarks.inputs import builtin, custom, files, schemas
from benchmarks.servers.launch import Crdkit
from scripts.support.client import Client

_CRDS: Final = 20
_COMMIT: Final = "-c user.name=a -c user.email=a@example.com commit --quiet --message=base"


def measure(bench: Bench) -> None:
    """Measure with an empty cache, unless the row says otherwise. All objects are valid, unless it says so."""
    random = bench.random()
    crds = bench.directory / "crds"
    for kind in range(kinds := bench.scaled(_CRDS)):
        bench.write(crds / f"{kind}.yaml", [custom.crd(random, kind, custom.TYPICAL if kind % 4 else custom.LARGE)])
    peer = _kubeconform(bench, crds)

    def validate(name: str, size: int, path: Path, *options: str | Path, times: int = 1) -> None:
        bench.time(name, size, ["crdkit", "validate", path, *options], peer=peer and [*peer, path], times=times)

    for size in bench.sizes(10):
        path = bench.write(f"few-{size}.yaml", [builtin.workload(random, f"app-{number}") for number in range(size)])
        validate("validate one file with N Deployments", size, path, times=3)
    for size in bench.sizes(10_000):
        path = bench.write(f"built-in-{size}.yaml", builtin.applications(random, size))
        validate("validate N built-in objects", size, path)
    for size in bench.sizes(1000):
        for number, obj in enumerate(builtin.applications(random, size)):
            bench.write(f"files-{size}/{number // 50}/{number}.yaml", [obj])
        validate("validate N files", size, bench.directory / f"files-{size}")
        parcels = [custom.parcel(random, number % kinds, number) for number in range(size)]
        validate("validate N custom resources", size, bench.write(f"custom-{size}.yaml", parcels), "--crds", crds)
    for size in bench.sizes(300):
        invalid = [builtin.workload(random, f"app-{number}", replicas=-1) for number in range(size)]
        command: Command = ["crdkit", "validate", bench.write(f"invalid-{size}.yaml", invalid)]
        bench.time("validate N invalid Deployments", size, command, statuses=(1,))
    if bench.has("helm", "kubectl", "git"):
        for size in bench.sizes(10):
            _repository(bench, size)


def _kubeconform(bench: Bench, crds: Path) -> Command:
    """Write the schemas for kubeconform, and return its command. It is empty if there is no kubeconform."""
    if not bench.peers.kubeconform:
        return []
    directory = bench.directory / "schemas"
    with closing(Crdkit(bench, "--memory")) as server, closing(Client(server.url, server.token)) as client:
        openapi = client.request("GET", "/openapi/v2").body
    kinds = {obj["kind"] for obj in builtin.applications(bench.random(), 20)}
    for name, schema in schemas.for_kubeconform(openapi, kinds):
        bench.write(directory / name, json.dumps(schema))
    bench.run(["crdkit", "generate", "schema", crds, "--output-dir", directory])
    return [bench.peers.kubeconform, "-strict", "-schema-location", f"{directory}/{schemas.LOCATION}"]


def _repository(bench: Bench, size: int) -> None:
    """Measure a repository that has as many charts as kustomizations, each with one application."""
    root = bench.new_directory()
    for number, objects in enumerate(batched(builtin.applications(bench.random(), 18 * size), 18, strict=True)):
        for name, text in files.chart(objects[:9]).items():
            bench.write(root / f"charts/{number}" / name, text)
        bench.write(root / f"apps/{number}/objects.yaml", objects[9:])
        bench.write(root / f"apps/{number}/kustomization.yaml", "namePrefix: a-\nresources: [objects.yaml]\n")
    for arguments in ("init --quiet", "add --all", _COMMIT):
        bench.run(["git", *arguments.split()], cwd=root)
    bench.write(root / "charts/0/values.yaml", "revision: second\n")
    name, cache = "validate N charts and N kustomizations", str(bench.new_directory())
    for turn in ("first", "again"):
        finished = bench.run(["crdkit", "validate", "."], cwd=root, XDG_CACHE_HOME=cache)
        bench.record(f"{name}, {turn}", size, finished.cpu)
    bench.record(
        f"{name} against a commit", size, bench.run(["crdkit", "validate", ".", "--against=HEAD"], cwd=root).cpu
    )
