"""``crdkit lint``: check CRDs for errors and likely mistakes."""

from __future__ import annotations

import click

from crdkit.cli import options, reporting
from crdkit.meta.version import KubeVersion
from crdkit.offline.lint import linter
from crdkit.offline.validate.validator import Settings


@click.command(epilog=options.examples("lint config/crd --without no-description"))
@options.inputs
@click.option("--without", multiple=True, metavar="RULE", help="Disable a rule. Repeatable.")
@click.option("--errors-only", is_flag=True, help="Report only errors for which the API server would reject a CRD.")
@click.option("--list-rules", is_flag=True, help="List the rules with their rationale and fix, and exit.")
@options.kube_version
@options.output("json", "junit", "github")
def lint(
    *,
    paths: tuple[str, ...],
    filenames: tuple[str, ...],
    without: tuple[str, ...],
    errors_only: bool,
    list_rules: bool,
    kube_version: KubeVersion,
    output: str,
) -> None:
    """Check CRDs for errors that the API server would report, and for likely mistakes that it would accept.

    Each PATH is a YAML or JSON file, a directory (read recursively), a glob pattern, or - for standard input.
    Objects other than CRDs are skipped.

    Exits with 0 if there are no findings, 1 if there are any, and 2 if the check could not run.
    """
    known = {rule.id: rule for rule in linter.RULES}
    if list_rules:
        click.echo("\n".join(f"{rule.id}\n    why: {rule.why}\n    fix: {rule.fix}" for rule in known.values()))
        return
    if unknown := [name for name in without if name not in known]:
        reporting.fail(f"unknown rule {unknown[0]}; see --list-rules")
    with reporting.progress() as progress:
        inputs = reporting.read([*paths, *filenames], progress)
        progress.begin("Checking", len(inputs))
        report = linter.lint(
            inputs, Settings(kube_version), without=without, errors_only=errors_only, advance=progress.advance
        )
    reporting.finish(report, output, failed=bool(report.findings))
