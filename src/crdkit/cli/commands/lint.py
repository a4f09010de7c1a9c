"""``crdkit lint``: check CRDs for errors and likely mistakes."""

from dataclasses import replace

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.lint import linter
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report.findings import FailOn, Severity
from crdkit.cli import inputs, options, reporting


@click.command(
    cls=options.Command,
    common="--style --ignore-rule --list-rules --fail-on --output",
    epilog=options.examples("lint config/crd", "lint config/crd --style --ignore-rule no-description"),
)
@options.inputs
@click.option("--style", is_flag=True, help="Also run the style rules, which report notes.")
@click.option("--only-rule", multiple=True, metavar="RULE", help="Run only this rule. Repeatable.")
@click.option("--ignore-rule", multiple=True, metavar="RULE", help="Do not run this rule. Repeatable.")
@click.option("--list-rules", is_flag=True, help="List the rules with their rationale and fix, and exit.")
@options.kube_version
@reporting.report_options(fail_on=Severity.WARNING)
@options.verbose
@inputs.read_options
@reporting.input_errors()
def lint(  # noqa: PLR0913 (one parameter per option)
    *,
    paths: tuple[str, ...],
    reading: ReadOptions,
    style: bool,
    only_rule: tuple[str, ...],
    ignore_rule: tuple[str, ...],
    list_rules: bool,
    kube_version: KubeVersion,
    fail_on: FailOn,
    output: str,
    verbose: bool,
    baseline: reporting.BaselineFiles,
) -> None:
    """Check CRDs for errors that the API server would report, and for likely mistakes that it would accept.

    The rules for likely mistakes are experimental: they are heuristics, and any release can change their
    findings.

    Each PATH is read as by crdkit validate, which renders kustomizations and Helm charts.
    Objects other than CRDs are skipped.

    Exits with 1 if a finding reaches the --fail-on severity, 2 if nothing could be checked, and otherwise 0.
    """
    if list_rules:
        others = options.on_command_line().keys() - {"list_rules", "config", "no_config"}
        options.reject_unused("cannot be used with --list-rules", *others)
        for rule in linter.RULES:
            reporting.echo(f"{rule.id} ({rule.severity})")
            reporting.echo(f"    why: {rule.why}")
            reporting.echo(f"    fix: {rule.fix}")
        return
    if only_rule:
        options.warn_unused("with --only-rule", "style")
    enabled = _enabled_rules(only_rule, ignore_rule, style=style)
    with reporting.progress() as progress:
        manifests = inputs.load(paths, replace(reading, fail_on_unchecked=fail_on.unchecked), progress)
        found = manifests.distinct()
        progress.begin("Checking", len(found))
        report = linter.lint(
            found, kube_version, enabled=enabled, advance=progress.advance, limit=reporting.within_limits
        )
    manifests.add_to(report)
    unchecked = set(report.unchecked_errors())
    # The server's errors cannot be accepted, since no rule runs on a CRD that it rejects.
    baseline.apply(report, eligible=lambda finding: finding.rule or finding in unchecked)
    reporting.finish(report, output, fail_on, verbose=verbose)


def _enabled_rules(only: tuple[str, ...], ignored: tuple[str, ...], *, style: bool) -> frozenset[str]:
    known = {rule.id for rule in linter.RULES}
    if unknown := {*only, *ignored} - known:
        reporting.fail(f"unknown rule {min(unknown)}; see --list-rules")
    return frozenset(only or (known if style else linter.DEFAULT_RULES)).difference(ignored)
