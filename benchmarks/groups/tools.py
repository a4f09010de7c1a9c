"""The commands that work on CRDs without a server."""

import json
from pathlib import Path
from typing import Final

from benchmarks.bench import Bench
from benchmarks.inputs import custom, words
from crdkit.apimachinery.meta.types import JsonObject

_ON_CRDS: Final = ("lint", "cost", "generate sample", "generate sample --full", "generate schema")
_LOAD: Final = "import crdkit, pathlib, sys; crdkit.load(pathlib.Path(sys.argv[1]))"


def measure(bench: Bench) -> None:
    """Measure each command once, with an empty cache."""
    random = bench.random()
    for size in bench.sizes(30):
        crds = [custom.crd(random, kind, custom.LARGE if kind % 10 == 2 else custom.TYPICAL) for kind in range(size)]
        path = bench.write(f"crds-{size}.yaml", crds)
        for command in _ON_CRDS:
            bench.time(f"{command} of N CRDs", size, ["crdkit", *command.split(), path])
        bench.time("diff of N unchanged CRDs", size, ["crdkit", "diff", path, path])
    for size in bench.sizes(100):
        _diff(bench, size)
    two_versions = bench.write("versions.yaml", [custom.with_second_version(custom.crd(random, 0))])
    for size in bench.sizes(500):
        _on_objects(bench, size, two_versions)
    for size in bench.sizes(500):
        path = bench.write(f"versions-{size}.yaml", [custom.with_second_version(custom.crd(random, 0, size))])
        bench.time("versions test of a CRD with N fields", size, ["crdkit", "versions", "test", path])
    for size in bench.sizes(custom.LARGE):
        path = bench.write(f"load-{size}.yaml", [custom.crd(random, 0, size)])
        bench.time("crdkit.load of a CRD with N fields", size, ["python", "-c", _LOAD, path])
    for size in bench.sizes(10):
        path = bench.write(f"v1beta1-{size}.yaml", [_as_v1beta1(custom.crd(random, kind)) for kind in range(size)])
        bench.time("versions upgrade-v1beta1 of N CRDs", size, ["crdkit", "versions", "upgrade-v1beta1", path])
    for size in bench.sizes(50_000):
        _on_long_files(bench, size)


def _diff(bench: Bench, size: int) -> None:
    crd = custom.crd(bench.random(), 0, bench.scaled(custom.LARGE))
    old = bench.write(f"old-{size}.yaml", [crd])
    for schema in _plain_strings(custom.spec_schema(crd))[:size]:
        schema["maxLength"] = 63
    command = ["crdkit", "diff", str(old), str(bench.write(f"new-{size}.yaml", [crd]))]
    bench.time("diff of a large CRD with N breaking changes", size, command, statuses=(1,))


def _plain_strings(schema: JsonObject) -> list[JsonObject]:
    if schema.keys() == {"description", "type"} and schema["type"] == "string":
        return [schema]
    children = schema.get("items", schema).get("properties", {}).values()
    return [found for child in children for found in _plain_strings(child)]


def _on_objects(bench: Bench, size: int, crd: Path) -> None:
    random = bench.random()
    parcels = [custom.parcel(random, 0, number) for number in range(size)]
    cases = [{"name": obj["metadata"]["name"], "object": obj} for obj in parcels]
    path = bench.write(f"cases-{size}.test.yaml", [{"crd": crd.name, "cases": cases}])
    bench.time("test with N cases", size, ["crdkit", "test", path])
    path = bench.write(f"parcels-{size}.yaml", parcels)
    bench.time("versions convert of N objects", size, ["crdkit", "versions", "convert", crd, path, "--to=v2"])


def _on_long_files(bench: Bench, size: int) -> None:
    random = bench.random()
    names = bench.write(f"names-{size}.json", json.dumps([words.field_name(random) for _ in range(size)]))
    bench.time("cel on a list of N items", size, ["crdkit", "cel", "self.all(name, name != '')", "--self", names])
    lines = "".join(
        json.dumps(_audit_event(words.noun(random), random.choice(("v1", "v2")))) + "\n" for _ in range(size)
    )
    log = bench.write(f"audit-{size}.jsonl", lines)
    command = ["crdkit", "versions", "clients", custom.name(0), f"--audit-log-path={log}"]
    bench.time("versions clients in a log of N requests", size, command)


def _audit_event(user: str, version: str) -> JsonObject:
    resource, _, group = custom.name(0).partition(".")
    return {
        "apiVersion": "audit.k8s.io/v1",
        "kind": "Event",
        "stage": "ResponseComplete",
        "verb": "get",
        "user": {"username": user},
        "userAgent": f"{user}/v1.0.0 (linux/amd64)",
        "objectRef": {"apiGroup": group, "apiVersion": version, "resource": resource},
        "responseStatus": {"code": 200},
        "requestReceivedTimestamp": "2031-01-01T00:00:00.000000Z",
        "stageTimestamp": "2031-01-01T00:00:00.000000Z",
    }


def _as_v1beta1(crd: JsonObject) -> JsonObject:
    spec = dict(crd["spec"])
    (version,) = spec.pop("versions")
    spec |= {"version": version["name"], "validation": version["schema"], "preserveUnknownFields": False}
    return crd | {"apiVersion": "apiextensions.k8s.io/v1beta1", "spec": spec}
