"""The pytest plugin and its fixture."""

from pathlib import Path
from statistics import median
from typing import Final

from benchmarks import installation
from benchmarks.bench import Bench
from benchmarks.inputs import builtin, custom

_PYTEST: Final = ("pytest", "--quiet", "-p", "no:cacheprovider")
_SUITE: Final = """
import pytest

@pytest.mark.parametrize("number", range({count}))
def test_it(apiserver, number):
    {body}
"""
_CREATE_AND_WAIT: Final = """apiserver.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "app"}})
    apiserver.wait_for("ConfigMap", "app")"""
_APPLY_FILE: Final = """apiserver.apply("objects.yaml")
    apiserver.wait_until_idle()"""


def measure(bench: Bench) -> None:
    """Measure whole runs of pytest. After the first row, pytest has cached the modules that it rewrites."""
    for size in bench.sizes(10):
        _new_environment(bench, size)
    unrelated = bench.write("unrelated/test_it.py", "def test_it(): pass\n")
    name = "pytest on a test without the fixture, beside -p no:crdkit"
    bench.time(name, 0, [*_PYTEST, unrelated], peer=[*_PYTEST, "-p", "no:crdkit", unrelated], times=3)
    random = bench.random()
    for size in bench.sizes(100):
        bench.time("pytest with N tests", size, [*_PYTEST, _suite(bench, size, _CREATE_AND_WAIT)])
    for size in bench.sizes(50):
        suite = _suite(bench, bench.scaled(40), _CREATE_AND_WAIT)
        for kind in range(size):
            bench.write(suite / f"crds/{kind}.yaml", [custom.crd(random, kind, bench.scaled(custom.LARGE))])
        bench.write(suite / "pytest.ini", "[pytest]\ncrdkit_crds = crds\n")
        bench.time("pytest with 40 tests and N large CRDs", size, [*_PYTEST, suite])
    for size in bench.sizes(200):
        suite = _suite(bench, 3, _APPLY_FILE)
        bench.write(suite / "objects.yaml", builtin.applications(random, size))
        bench.record("pytest with 3 tests that apply N objects", size, bench.run(_PYTEST, cwd=suite).cpu)


def _new_environment(bench: Bench, size: int) -> None:
    suite = _suite(bench, size, "pass")
    samples: dict[str, list[float]] = {"plain": [], "rewrite": []}
    for _ in range(bench.scaled(2)):
        for mode, times in samples.items():
            installation.forget_rewritten_modules(bench.programs)
            times.append(bench.run([*_PYTEST, f"--assert={mode}", suite]).cpu)
    name = "pytest with N tests in a new environment, beside --assert=plain"
    for mode, times in samples.items():
        bench.record(name, size, median(times), is_peer=mode == "plain")


def _suite(bench: Bench, count: int, body: str) -> Path:
    return bench.write(bench.new_directory() / "test_it.py", _SUITE.format(count=count, body=body)).parent
