"""Run each benchmark briefly to check that it works. The results are not compared with their goals."""

import asyncio
import xml.etree.ElementTree as ET

import pytest

from benchmarks import __main__ as command
from benchmarks import conversion, gateway, programs, releases, simulation, startup, tools
from benchmarks.compare import report
from benchmarks.compare.__main__ import compare, parse_arguments
from scripts.support.shared_data import SHARED
from tests.support.programs import needs_helm, needs_kustomize
from tests.support.requirements import Requirement

pytestmark = pytest.mark.slow

SECONDS = 0.01


def test_test_server_benchmark():
    assert all(row.value > 0 for row in tools.measure_test_server(SECONDS))


def test_conversion_benchmark():
    assert [row.value > 0 for row in conversion.measure(SECONDS)] == [True] * 8


@Requirement.MODULE_DATA.skip_unless(gateway.available())
def test_gateway_api_benchmark():
    assert all(row.value > 0 for row in gateway.measure(SECONDS))


@Requirement.SHARED_DATA.skip_unless((SHARED / "crds").is_dir())
def test_reset_benchmark():
    assert [row.value > 0 for row in tools.measure_reset(SECONDS, count=1)] == [True, True]


def test_skipped_benchmark_is_reported(monkeypatch, tmp_path, capsys):
    monkeypatch.setattr(gateway, "CRD_DIRECTORY", tmp_path / "none")
    monkeypatch.setattr("sys.argv", ["benchmarks", "gateway"])
    command.main()
    assert " ".join(capsys.readouterr().out.split()) == "gateway skipped: make tools downloads the Gateway API CRDs"


def test_validate_benchmark():
    (row,) = tools.measure_validate(SECONDS, objects=2)
    assert row.value > 0


@needs_helm
@needs_kustomize
def test_releases_benchmark():
    assert [row.value > 0 for row in releases.measure(SECONDS, count=1, rounds=1)] == [True, True, True]


def test_simulation_benchmark():
    assert all(row.value > 0 for row in simulation.measure(SECONDS, large=5))


@needs_helm
def test_exec_benchmark():
    assert [row.value > 0 for row in programs.measure(SECONDS)] == [True, True, True]


def test_startup_benchmark():
    names = [row.name for row in startup.measure(SECONDS)]
    assert names == [
        "start until ready",
        "CRD to first object",
        "memory when idle",
        "import crdkit",
        "import the server",
    ]


@pytest.mark.parametrize(("workload", "last_row"), [("operator", "JSON patch"), ("growth", "OpenAPI v2, again")])
def test_workload_runs_to_its_end(workload, last_row, capsys):
    asyncio.run(compare(parse_arguments([workload, "--crds", "2", "--objects", "4"])))
    output = capsys.readouterr().out
    assert f"| {last_row} |" in output
    assert ", on an empty server |" in output


def test_chart_bars_are_proportional():
    svg = ET.fromstring(report.chart({"get": 4.0, "create": 2.0}, "a & b"))
    _, get, create = (bar.attrib["width"] for bar in svg.findall("{*}rect"))
    assert int(get) == 2 * int(create)
