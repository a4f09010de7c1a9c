"""``crdkit test``: run YAML test cases against CRDs."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import click

from crdkit.checkers.crd_tests.file_format import SUFFIXES
from crdkit.checkers.crd_tests.runner import Runner
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report import formats
from crdkit.checkers.report.findings import FailOn, Severity
from crdkit.cli import inputs, options, reporting


@click.command(
    cls=options.Command,
    common="--min-coverage --kube-version --output",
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
@reporting.report_options(fail_on=Severity.ERROR)
@inputs.read_options
@reporting.input_errors()
def test(
    *,
    paths: Sequence[str],
    min_coverage: int,
    reading: ReadOptions,
    fail_on: FailOn,
    output: str,
    baseline: reporting.BaselineFiles,
    **_: object,
) -> None:
    """Run YAML test cases against CRDs without a server, and report the CEL rules that they do not cover.

    Directories, by default the current one, are searched for *.test.yaml files. A failed case is an error, and a
    rule that is not covered is a warning.

    Exits with 1 if a finding reaches the --fail-on severity, 2 if there are no cases, and otherwise 0.
    """
    reading = replace(reading, fail_on_unchecked=fail_on.unchecked)
    if fail_on.unchecked and min_coverage < 100:
        options.warn_unused("with --fail-on unchecked, which requires that all rules are covered", "min_coverage")
    suites = [file for path in paths or ["."] for file in _find_files(path, reading)]
    with reporting.progress() as bar:
        # The test files are not rendered, but the inputs that they name may be.
        manifests = inputs.load(suites, replace(reading, substitute=()), bar, is_whole_input=False)
        runner = Runner(reading, bar.advance)
        bar.begin("Testing")
        runner.run(manifests.inputs, 100 if fail_on.unchecked else min_coverage)
    inputs.warn_if_nothing_to_render(reading)
    report = runner.report
    if not (report.checked or report.has_errors):
        reporting.fail("no test cases found")
    report.add_release(reading.kube)
    if fail_on.unchecked:
        manifests.add_to(report)
    baseline.apply(report)
    if rendered := formats.render(report, formats.Output(output), fail_on.severity):
        reporting.write(rendered)
    reporting.warn(runner.summary())
    reporting.exit_for(report, fail_on, "no test cases found")


def _find_files(path: str, reading: ReadOptions) -> list[str]:
    """Return the test files under ``path``, or ``[path]`` if it is not a directory.

    Exits with an error if a directory has no test files.
    """
    if not Path(path).is_dir():
        return files.expand_paths([path]) if set(path) & set("*?[") and ":" not in path else [path]
    found = [file for file in files.Listing([path], reading.exclusions).found.values() if file.endswith(SUFFIXES)]
    return found or reporting.fail(f"no *.test.yaml files in {path}")
