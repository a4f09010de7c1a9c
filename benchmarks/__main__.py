"""Run the benchmarks and print each result next to its goal."""

import argparse
import json
from collections.abc import Callable, Iterator
from dataclasses import asdict
from pathlib import Path
from typing import Final

from benchmarks import conversion, exploration, gateway, programs, releases, simulation, startup, summary, tools
from benchmarks.results import Row, Skipped

BENCHMARKS: Final[dict[str, Callable[[float], Iterator[Row]]]] = {
    "startup": startup.measure,
    "gateway": gateway.measure,
    "conversion": conversion.measure,
    "validate": tools.measure_validate,
    "crds": tools.measure_crd_library,
    "releases": releases.measure,
    "testing": tools.measure_test_server,
    "reset": tools.measure_reset,
    "summary": summary.measure,
    "simulation": simulation.measure,
    "exec": programs.measure,
    "explore": exploration.measure,
}


def main() -> None:
    """Run the benchmarks selected on the command line."""
    options = _parse_arguments()
    rows = []
    for name in options.only:
        rows += _run(name, options.seconds)
    if options.json:
        options.json.write_text(json.dumps([asdict(row) for row in rows], indent=1))


def _run(name: str, seconds: float) -> list[Row]:
    """Run one benchmark, printing each row as it is measured, and return the rows."""
    rows: list[Row] = []
    try:
        for row in BENCHMARKS[name](seconds):
            if not rows:
                print(f"\n{name:42}{'result':>14} {'':9}{'goal':>9}")
            print(_format_row(row), flush=True)
            rows.append(row)
    except Skipped as reason:
        print(f"\n{name:42}skipped: {reason}", flush=True)
    return rows


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m benchmarks", description=__doc__)
    parser.add_argument("only", nargs="*", default=list(BENCHMARKS), help=f"benchmarks to run: {', '.join(BENCHMARKS)}")
    parser.add_argument("--seconds", type=float, default=3.0, help="how long to measure each row (default: 3)")
    parser.add_argument("--json", type=Path, help="also write the results to this file")
    options = parser.parse_args()
    if unknown := set(options.only) - BENCHMARKS.keys():
        parser.error(f"no such benchmark: {', '.join(sorted(unknown))}")
    return options


def _format_row(row: Row) -> str:
    value, goal = map(_format_number, (row.value, row.goal))
    return f"{row.name:42}{value:>14} {row.unit:9}{goal:>9}"


def _format_number(value: float | None) -> str:
    return "" if value is None else f"{value:,.0f}" if value >= 1000 else f"{value:.3g}"


if __name__ == "__main__":
    main()
