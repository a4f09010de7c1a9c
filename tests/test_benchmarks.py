"""Run each group of the benchmark briefly, and check its table. No measured figure is compared with a target."""

import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from benchmarks import chart, installation, peers, report, results, targets
from benchmarks.__main__ import GROUPS, main, run_group
from benchmarks.bench import Bench
from benchmarks.inputs import builtin, custom
from benchmarks.results import CPU, Measurement

SCALE = 0.01


def measured(name, ours, peer=(), *, group="lists", sizes=(500, 5000), seed=1):
    sides = ((False, ours), (True, peer))
    return [
        Measurement(group, name, CPU, size, seed, is_peer, value)
        for is_peer, values in sides
        for size, value in zip(sizes, values, strict=False)
    ]


def table(measurements, baseline=()):
    return list(report.table(results.rows(measurements), results.rows(baseline)))[2:]


@pytest.fixture(scope="module")
def programs(tmp_path_factory):
    return installation.create(tmp_path_factory.mktemp("benchmark") / "venv")


@pytest.mark.slow
@pytest.mark.parametrize("group", GROUPS)
def test_group_runs_to_its_end(group, programs):
    rows = results.rows(run_group(group, 1, SCALE, programs, peers.Peers()))
    assert rows
    assert all(row.small or not row.large.size for row in rows if " N" in row.name)
    assert targets.TARGETS.get(group, {}).keys() <= {row.name for row in rows}


@pytest.mark.slow
def test_command_measures_another_installation_beside_a_baseline(programs, tmp_path, capsys):
    options = ["rbac", "--no-peers", f"--scale={SCALE}", f"--crdkit={programs / 'crdkit'}"]
    main([*options, "--runs=2", "--seed=7", f"--json={tmp_path / 'old.json'}"])
    assert {measurement.seed for measurement in results.load(tmp_path / "old.json")} == {7, 8}
    main([*options, f"--baseline={tmp_path / 'old.json'}"])
    assert "| Of baseline |" in capsys.readouterr().out


def test_worst_ratio_comes_first_and_misses_are_bold():
    measurements = [
        *measured("alone", (10, 130), group="tools"),
        *measured("fast", (10, 100), (40, 400)),
        *measured("list N pods by field, again", (20, 120), (10, 100)),
    ]
    assert table(measurements) == [
        "| lists | list N pods by field, again | 500 / 5,000 | 20 / 120 | 10 / 100 | 2.0 / 1.20 | 6.0 | **1** |",
        "| lists | fast | 500 / 5,000 | 10 / 100 | 40 / 400 | 0.25 / 0.25 | 10.0 | 1.5 |",
        "| tools | alone | 500 / 5,000 | 10 / 130 | - | - | **13.0** |  |",
    ]


def test_ratio_is_the_median_of_the_runs_ratios():
    runs = {1: (10, 10), 2: (20, 5), 3: (90, 30)}
    (row,) = results.rows(
        each for seed, (ours, peer) in runs.items() for each in measured("get", [ours], [peer], seed=seed)
    )
    assert row.large == (500, 20, 10, 3)


def test_growth_is_the_median_of_the_runs_growths():
    runs = {1: (10, 100), 2: (20, 300), 3: (30, 290)}  # The machine slows down during the second.
    (row,) = results.rows(each for seed, ours in runs.items() for each in measured("get", ours, seed=seed))
    assert row.growth == 10


@pytest.mark.parametrize(("cost", "cells"), [(400, "0.40 | 0.5 of baseline"), (600, "0.60 | **0.5 of baseline**")])
def test_target_can_refer_to_the_baseline(cost, cells):
    name, options = "simulate a Deployment of N pods", {"group": "simulation", "sizes": (100, 1000)}
    (line,) = table(measured(name, (60, cost), **options), measured(name, (100, 1000), **options))
    assert line.endswith(f"| {cells} |")


def test_inputs_depend_only_on_the_seed():
    def inputs(seed):
        random = Bench("", seed, 1, Path(), Path(), peers.Peers()).random()
        return custom.crd(random, 0), custom.parcel(random, 0, 0), builtin.applications(random, 9)

    assert inputs(1) == inputs(1)
    assert all(one != other for one, other in zip(inputs(1), inputs(2), strict=True))


@pytest.mark.slow
@pytest.mark.parametrize(("version", "is_used"), [("3.4.16", False), ("3.5.9", False), ("3.5.13", True)])
def test_old_etcd_is_no_peer(version, is_used, tmp_path, monkeypatch):
    for name, output in (("etcd", f"etcd Version: {version}"), ("kube-apiserver", "Kubernetes v1.34.3")):
        (tmp_path / name).write_text(f"#!/bin/sh\necho '{output}'\n")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert (peers.find(None, None, None).server is not None) == is_used


def test_chart_bars_are_proportional():
    rows = results.rows(
        [*measured("get", (1, 1), (4, 4), group="operator"), *measured("create", (1, 1), (2, 2), group="operator")]
    )
    svg = ET.fromstring(chart.draw(chart.advantages(rows), "a & b"))
    _, get, create = (bar.attrib["width"] for bar in svg.findall("{*}rect"))
    assert int(get) == 2 * int(create)
