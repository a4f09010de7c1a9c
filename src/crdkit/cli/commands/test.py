"""``crdkit test``: run YAML test cases against CRDs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import click

from crdkit.checkers.crd_tests.file_format import SUFFIXES
from crdkit.checkers.crd_tests.runner import Runner
from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report import formats
from crdkit.cli import inputs, options, reporting


@click.command(
    cls=options.Command,
    epilog=options.examples("test", "test backups.test.yaml --min-coverage 100", "test tests -o junit"),
)
@click.argument("paths", nargs=-1, type=options.SOURCE, metavar="[PATH]...")
@click.option(
    "--min-coverage",
    type=options.PERCENT,
    default=0,
    metavar="PERCENT",
    help="Fail if fewer CEL rules are covered. A rule is covered if it passes in one case and fails in another.",
)
@options.kube_version
@options.gates
@options.output("json", "junit", "github")
@inputs.read_options
@reporting.input_errors()
def test(*, paths: Sequence[str], min_coverage: int, reading: ReadOptions, output: str, **_: object) -> None:
    """Run YAML test cases against CRDs without a server, and report the CEL rules that they do not cover.

    Directories, by default the current one, are searched for *.test.yaml files. The exit status is 1 if a case or a
    file has an error, and 2 if there are no cases.
    """
    suites = [file for path in paths or ["."] for file in _find_files(path, reading)]
    with reporting.progress() as bar:
        found, runner = inputs.load(suites, replace(reading, substitute=()), bar).inputs, Runner(reading, bar.advance)
        bar.begin("Testing")
        runner.run(found, min_coverage)
    if not (runner.report.checked or runner.report.has_errors):
        reporting.fail("no test cases found")
    if rendered := formats.render(runner.report, formats.Output(output)):
        reporting.write(rendered)
    reporting.warn(runner.summary())
    raise SystemExit(1 if runner.report.has_errors else 0)


def _find_files(path: str, reading: ReadOptions) -> list[str]:
    """Return the test files under ``path``, or ``[path]`` if it is not a directory.

    Exits with an error if a directory has no test files.
    """
    if not Path(path).is_dir():
        return files.expand_paths([path]) if set(path) & set("*?[") and ":" not in path else [path]
    found = [file for file in files.Listing([path], reading.exclusions).found.values() if file.endswith(SUFFIXES)]
    return found or reporting.fail(f"no *.test.yaml files in {path}")
