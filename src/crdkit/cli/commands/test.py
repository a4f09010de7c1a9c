"""``crdkit test``: run YAML test cases against CRDs."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import click

from crdkit.cli import config, options, reporting
from crdkit.meta.version import KubeVersion
from crdkit.offline.crd_tests.file_format import SUFFIXES
from crdkit.offline.crd_tests.runner import Runner
from crdkit.offline.manifests import documents
from crdkit.offline.report import formats


@click.command(epilog=options.examples("test", "test backups.test.yaml --min-coverage 100", "test tests -o junit"))
@click.argument("paths", nargs=-1, type=options.SOURCE, metavar="[PATH]...")
@click.option(
    "--min-coverage",
    type=click.IntRange(0, 100),
    default=0,
    metavar="PERCENT",
    help="Fail unless this share of the CEL rules is seen both to pass and to fail.",
)
@options.exclude
@options.kube_version
@options.output("json", "junit", "github")
@config.option
@reporting.input_errors()
def test(
    *, paths: Sequence[str], min_coverage: int, exclude: Sequence[str], kube_version: KubeVersion, output: str
) -> None:
    """Run YAML test cases against CRDs without a server, and report the CEL rules that they do not cover.

    Directories, by default the current one, are searched for *.test.yaml files. The exit status is 1 if a case or a
    file has an error, and 2 if there are no cases.
    """
    files = [file for path in paths or ["."] for file in _find_files(path)]
    with reporting.progress() as bar:
        inputs, runner = reporting.read(files, bar, exclude), Runner(kube_version, bar.advance)
        bar.begin("Testing")
        runner.run(inputs, min_coverage)
    if not (runner.report.checked or runner.report.has_errors):
        reporting.fail("no test cases found")
    if rendered := formats.render(runner.report, formats.Output(output)):
        click.echo(rendered)
    click.echo(runner.summary(), err=True)
    raise SystemExit(1 if runner.report.has_errors else 0)


def _find_files(path: str) -> list[str]:
    """Return the test files under ``path``, or ``[path]`` if it is not a directory.

    Exits with an error if a directory has no test files.
    """
    if not Path(path).is_dir():
        return [path]
    try:
        files = [file for file in documents.expand_paths([path]) if file.endswith(SUFFIXES)]
    except documents.NoInput:
        files = []
    return files or reporting.fail(f"no *.test.yaml files in {path}")
