"""Reads and writes the files of test vectors, in which Kubernetes versions with the same result share it."""

import json
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, Final

from scripts.compat import releases
from scripts.support import ROOT
from scripts.vectors import conformance

Vector = dict[str, Any]
Result = dict[str, Any]
DATA: Final = ROOT / "tests/vectors/data"
CONFORMANCE_RESULTS: Final = DATA / "conformance.jsonl"
"""Has only IDs and results, because the expressions belong to another project."""
PART: Final = "cel-vectors"
"""The name of the vectors among the parts of a recording."""


def recorded_versions() -> list[str]:
    """Return the Kubernetes versions from which the vectors were recorded, oldest first."""
    return sorted(kube for kube, parts in releases.read().items() if PART in parts)


def read(path: Path) -> list[Vector]:
    """Return the vectors of a file as they are stored."""
    return [json.loads(line) for line in path.read_bytes().splitlines()]


def write(path: Path, vectors: Iterable[Vector]) -> None:
    """Replace the vectors of a file."""
    path.write_bytes("".join(json.dumps(vector, ensure_ascii=False) + "\n" for vector in vectors).encode())


def load(path: Path) -> Iterator[Vector]:
    """Yield the vectors of a file with all their inputs, including those that are stored elsewhere."""
    shared = json.loads((path.parent / "shared.json").read_bytes())
    expressions = conformance.expressions() if path.resolve() == CONFORMANCE_RESULTS else {}
    for vector in read(path):
        if expressions:
            vector.update(mode="expr", expr=expressions[vector["id"]])
        for part in ("schema", "self", "oldSelf"):
            if (name := vector.pop(f"{part}Ref", None)) is not None:
                vector[part] = shared[name]
        yield vector


def expected_result(vector: Vector, kube: str) -> Result | None:
    """Return the result of one of the recorded versions, or None if the vector was added after that recording."""
    return vector.get(kube, vector.get("want"))


def with_results(vector: Vector, results: Mapping[str, Result | None]) -> Vector:
    """Return a vector that has the newest version's result as ``want``, and each different one under its version."""
    newest = results[max(kube for kube, result in results.items() if result)]
    inputs = {name: value for name, value in vector.items() if name not in {"want", *results}}
    return inputs | {"want": newest} | {kube: results[kube] for kube in sorted(results) if results[kube] != newest}
