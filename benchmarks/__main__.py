"""Measure the CPU time of crdkit's features beside their peers, and print a table with the worst ratio first."""

import argparse
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final

from benchmarks import chart, installation, peers, report, results
from benchmarks.bench import Bench
from benchmarks.groups import (
    admission,
    cleanup,
    crds,
    custom,
    fixture,
    lists,
    migration,
    operator,
    programs,
    proxy,
    rbac,
    simulation,
    starts,
    storage,
    tools,
    validate,
    writes,
)
from benchmarks.results import Measurement
from scripts.control_plane import modules

_MODULES: Final = (
    *(operator, lists, custom, crds, writes, admission, rbac, cleanup, proxy),
    *(migration, simulation, storage, starts, validate, tools, fixture, programs),
)
GROUPS: Final[dict[str, Callable[[Bench], None]]] = {
    module.__name__.rpartition(".")[2]: module.measure for module in _MODULES
}


def main(arguments: Sequence[str] | None = None) -> None:
    """Run the groups that the command line selects."""
    options = _parse(arguments)
    baseline = results.rows(results.load(options.baseline)) if options.baseline else []
    found = peers.Peers() if options.no_peers else peers.find(options.release, options.etcd, options.kubeconform)
    measurements: list[Measurement] = []
    with tempfile.TemporaryDirectory(prefix="crdkit-bench-") as directory:
        programs_directory = installation.create(Path(directory, "venv"), options.crdkit)
        for seed in range(options.seed, options.seed + options.runs):
            for group in options.groups or GROUPS:
                measurements += run_group(group, seed, options.scale, programs_directory, found)
                if options.json:  # After each group, so that a later failure loses nothing.
                    results.save(measurements, options.json)
    rows = results.rows(measurements)
    print(*report.table(rows, baseline), sep="\n")
    print(f"\nMedians of {options.runs} run(s) from seed {options.seed}. Peers: {found.describe()}.")
    if options.chart:
        options.chart.write_text(chart.draw(chart.advantages(rows), found.server_label))


def run_group(group: str, seed: int, scale: float, programs_directory: Path, found: peers.Peers) -> list[Measurement]:
    """Run a group once in a new directory, and report its duration on standard error."""
    start = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="crdkit-bench-") as directory:
        bench = Bench(group, seed, scale, Path(directory), programs_directory, found)
        GROUPS[group](bench)
    print(f"{group}, seed {seed}: {time.monotonic() - start:.0f} s", file=sys.stderr)
    return bench.measurements


def _parse(arguments: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m benchmarks", description=__doc__)
    add = parser.add_argument
    add("groups", nargs="*", choices=GROUPS, metavar="GROUP", help=f"run only these: {', '.join(GROUPS)}")
    add("--seed", type=int, default=1, help="the seed of the first run's inputs (default: 1)")
    add("--runs", type=int, default=1, help="print the medians of this many runs, each with the next seed")
    add("--scale", type=float, default=1.0, help="multiply the sizes of the inputs; targets apply only to 1")
    add("--crdkit", type=Path, help="measure the code of the installation that has this program")
    add("--release", type=modules.resolve, help="the real server's release (default: kube-apiserver on the PATH)")
    add("--etcd", type=Path, help="the real server's etcd (default: that of the release, or on the PATH)")
    add("--kubeconform", type=Path, help="the peer of validate (default: on the PATH)")
    add("--no-peers", action="store_true", help="run neither the real server nor kubeconform")
    add("--json", type=Path, help="also write the measurements to this file")
    add("--baseline", type=Path, help="compare with the measurements that --json wrote to this file")
    add("--chart", type=Path, help="draw the ratios of the group operator in this SVG file")
    options = parser.parse_args(arguments)
    if options.runs < 1 or options.scale <= 0:
        parser.error("--runs and --scale must be positive")
    if options.chart and (options.no_peers or "operator" not in (options.groups or GROUPS)):
        parser.error("--chart needs the group operator and the real server")
    return options


if __name__ == "__main__":
    main()
