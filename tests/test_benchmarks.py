"""Run each benchmark briefly to check that it works. The results are not compared with their goals."""

from __future__ import annotations

import asyncio
import shutil
import xml.etree.ElementTree as ET

import pytest

from benchmarks import __main__ as command
from benchmarks import conversion, expressions, gateway, load, requests, simulation, stages, startup, tools
from benchmarks.compare import report
from benchmarks.compare.__main__ import compare, parse_arguments

SECONDS = 0.01


@pytest.mark.parametrize(
    "measure", [stages.measure_stages, stages.measure_compiling, stages.measure_storage, tools.measure_test_server]
)
def test_in_process_benchmarks(measure):
    assert all(row.value > 0 for row in measure(SECONDS))


def test_compares_expressions_with_the_engines_that_are_installed():
    names = [row.name for row in expressions.measure(SECONDS)]
    assert names[0] == "an expression (geometric mean)"


def test_compares_thirty_expressions():
    assert len(set(expressions.EXPRESSIONS)) == 30


@pytest.mark.skipif(not gateway.available(), reason="the Gateway API CRDs are not available")
def test_gateway_api_benchmark():
    assert all(row.value > 0 for row in gateway.measure(SECONDS))


@pytest.mark.skipif(not gateway.available(), reason="the public CRDs are not available")
def test_reset_benchmark():
    assert [row.value > 0 for row in tools.measure_reset(SECONDS, count=1)] == [True, True]


def test_skipped_benchmark_is_reported(monkeypatch, tmp_path, capsys):
    monkeypatch.setattr(gateway, "CRD_DIRECTORY", tmp_path / "none")
    monkeypatch.setattr("sys.argv", ["benchmarks", "gateway"])
    command.main()
    assert " ".join(capsys.readouterr().out.split()) == "gateway skipped: the Gateway API CRDs are not available"


def test_validate_benchmark():
    (row,) = tools.measure_validate(SECONDS, objects=2)
    assert row.value > 0


def test_simulation_benchmark():
    assert all(row.value > 0 for row in simulation.measure(SECONDS, large=5))


def test_startup_benchmark():
    names = [row.name for row in startup.measure(SECONDS)]
    assert names == [
        "start until ready",
        "CRD to first object",
        "memory when idle",
        "import crdkit",
        "import the server",
    ]


def test_request_benchmarks():
    rows = {row.name: row for row in requests.measure(0.1, seeds=8)}
    assert [*rows] == [*requests.SCENARIOS, "watch fan-out", "memory after load"]
    assert all(row.value > 0 for row in rows.values())


@pytest.mark.parametrize(("workload", "last_row"), [("operator", "JSON patch"), ("growth", "OpenAPI v2, again")])
def test_workload_runs_to_its_end(workload, last_row, capsys):
    asyncio.run(compare(parse_arguments([workload, "--crds", "2", "--objects", "4"])))
    assert f"| {last_row} |" in capsys.readouterr().out


def test_chart_bars_are_proportional():
    svg = ET.fromstring(report.chart({"get": 4.0, "create": 2.0}, "a & b"))
    _, get, create = (bar.attrib["width"] for bar in svg.findall("{*}rect"))
    assert int(get) == 2 * int(create)


def test_conversion_benchmark():
    unbatched, batched, cached = conversion.measure(SECONDS, objects=8)
    assert [unbatched.name, batched.name] == ["list of 8, converted 1 per call", "list of 8, converted 100 per call"]
    assert cached.value > 0


@pytest.mark.skipif(not shutil.which("wrk"), reason="wrk is not installed")
def test_wrk_generates_load():
    with load.bare_server() as bare:
        assert load.calibrate(bare, 1) > 0
