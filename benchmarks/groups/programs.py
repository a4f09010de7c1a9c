"""The features that run an operator: ``--exec`` and ``explore``.

These rows have wall time, which includes the operator's own, since their processes are not all children of the command.
"""

import shlex
import sys
from typing import Final

from benchmarks.bench import Bench
from benchmarks.inputs import words
from benchmarks.results import WALL
from scripts.support import ROOT
from scripts.support.etcd import free_ports

_SHIRTS: Final = ROOT / "examples/shirt-operator"
_WEBSITES: Final = ROOT / "examples/kopf-operator"
_KOPF: Final = (sys.executable, "-m", "kopf", "run", "--standalone", "--all-namespaces", "website_operator.py")


def measure(bench: Bench) -> None:
    """Run the example operators, with the Python of the benchmark."""
    for size in bench.sizes(10):
        _explore(bench, size)
    if bench.has("helm"):
        for size in bench.sizes(100):
            _exec(bench, size)


def _explore(bench: Bench, size: int) -> None:
    random = bench.random()
    websites = [
        {
            "apiVersion": "example.com/v1",
            "kind": "Website",
            "metadata": {"name": f"site-{number}"},
            "spec": {"image": words.noun(random)},
        }
        for number in range(size)
    ]
    path = bench.write(f"websites-{size}.yaml", websites)
    scenario = bench.write(
        f"scenario-{size}.yaml", [{"setup": [str(_WEBSITES / "crd.yaml")], "steps": [{"apply": str(path)}]}]
    )
    finished = bench.run(["crdkit", "explore", scenario, "--only=reference", "--", *_KOPF], cwd=_WEBSITES)
    bench.record("explore's references with N custom resources", size, finished.wall, WALL)


def _exec(bench: Bench, size: int) -> None:
    shirt = {"apiVersion": "shop.example.com/v1", "kind": "Shirt", "spec": {"color": "blue"}}
    path = bench.write(f"shirts-{size}.yaml", [shirt | {"metadata": {"name": f"s{number}"}} for number in range(size)])
    program = shlex.join([sys.executable, "shirt_operator.py"])
    (port,) = free_ports(1)  # Without user namespaces, the pod uses the machine's ports.
    options = (f"--exec=example.com/shirt-operator:*={program}", f"--helm-option=--set=port={port}")
    finished = bench.run(["crdkit", "run", *options, "chart", path, "--", "true"], cwd=_SHIRTS)
    bench.record("run --exec with a chart and N objects for its webhook", size, finished.wall, WALL)
