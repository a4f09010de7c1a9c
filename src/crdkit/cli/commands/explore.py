"""``crdkit explore``: find the histories after which an operator's objects differ from a fresh install."""

from __future__ import annotations

import asyncio
import os
import signal
import sys
from collections.abc import Iterator, Sequence
from contextlib import closing
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click
from click.core import ParameterSource

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cli import options, reporting
from crdkit.simulation.supervision.command import forwarded_signals

if TYPE_CHECKING:
    from crdkit.explore.explorer import Finding
    from crdkit.explore.report import Report
    from crdkit.explore.run import Context
    from crdkit.explore.scenario import Scenario

# ruff: noqa: PLC0415 (the package is imported late, to keep --help fast)

DEFAULT_PATIENCE: Final = 75.0
"""Longer than the 60 seconds for which kopf waits after an error."""
_KINDS: Final = ("reference", "edits", "drift", "faults", "upgrade")
_NOT_REPLAYED: Final = ("paths", "only", "budget", "html", "output", "baseline", "write_baseline")
_SECONDS: Final = click.FloatRange(0, min_open=True)


@click.command(
    cls=options.WrapperCommand,
    epilog=options.examples(
        "explore --exec 'controller:*=bin/manager' config/default config/samples",
        "explore scenario.yaml --only edits -- kopf run -A operator.py",
    ),
)
@click.argument("paths", nargs=-1, required=True, metavar="PATH...")
@click.option(
    "--only",
    multiple=True,
    metavar="KIND",
    help=f"Try only one kind of history ({', '.join(_KINDS)}), or one that a report names. Repeatable.",
)
@options.programs
@click.option(
    "--previous", multiple=True, metavar="PATH", help="The manifests to upgrade from. Needs --previous-program."
)
@click.option(
    "--previous-program",
    multiple=True,
    metavar="[IMAGE=]COMMAND",
    help="The program of the release to upgrade from: IMAGE=COMMAND with --exec, and otherwise a command.",
)
@click.option("--budget", type=_SECONDS, default=600, show_default=True, help="Start new runs for this many seconds.")
@click.option(
    "--patience",
    type=_SECONDS,
    default=DEFAULT_PATIENCE,
    show_default=True,
    help="Seconds that the operator may take to recover. It must exceed its back-off.",
)
@click.option("-j", "--jobs", type=click.IntRange(1), help="Runs at a time.  [default: twice the CPUs]")
@click.option("--html", type=options.FILE, help="Also write the report, with timelines, to this file.")
@options.simulation_rules
@reporting.baseline_options
@options.output("json", "junit")
@options.kube_version
def explore(*, budget: float, html: Path | None, baseline: reporting.BaselineFiles, output: str, **values: Any) -> None:
    """Find the edits, deletions, faults and upgrades after which an operator's objects differ from a fresh install.

    The operator runs many times on a temporary, simulated cluster: in its own pods with --exec, or else as COMMAND.
    PATH is a scenario file, or the manifests, kustomizations or charts with the operator and sample custom resources.

    Exits with 0 if nothing was found, 1 on findings, and 2 if the operator could not be explored.
    """
    from crdkit.explore.scenario import ExploreError

    if os.name != "posix":
        raise click.ClickException("crdkit explore needs Linux or macOS; on Windows, use WSL")
    for number in forwarded_signals():
        signal.signal(number, signal.default_int_handler)
    try:
        report, internal_errors = _explore(_context(**values), budget, baseline)
    except ExploreError as error:
        reporting.fail(str(error))
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)  # click's status, 1, would mean findings.
    _print(report, output, html)
    if internal_errors:
        reporting.fail(f"the results are incomplete because of an internal error: {internal_errors[0]}")
    if not report.findings and (reason := report.why_unchecked()):
        reporting.fail(reason)
    sys.exit(1 if report.findings else 0)


def _context(  # noqa: PLR0913 (one parameter per option)
    *,
    paths: tuple[str, ...],
    command: list[str],
    only: tuple[str, ...],
    commands: tuple[str, ...],
    routes: tuple[str, ...],
    previous: tuple[str, ...],
    previous_program: tuple[str, ...],
    patience: float,
    jobs: int | None,
    simulation_rules: Path | None,
    kube_version: KubeVersion,
) -> Context:
    from crdkit.explore import cluster, run, scenario, state, upgrade
    from crdkit.simulation.programs.options import Programs
    from crdkit.simulation.supervision.network import isolation_error

    if bool(command) == bool(commands):
        raise click.UsageError("give either --exec, or the command that starts the operator after --")
    if unknown := [each for each in only if each.partition(":")[0] not in _KINDS]:
        raise click.UsageError(f"--only {unknown[0]}: expected one of {', '.join(_KINDS)}")
    if not previous_program and (previous or any(each.startswith("upgrade") for each in only)):
        raise click.UsageError("an upgrade needs --previous-program")
    if command and previous_program[1:]:
        raise click.UsageError("without --exec, --previous-program can be given only once")
    options.parsed("--exec", lambda each: Programs.parse(each, routes), commands + previous_program * bool(commands))
    loaded, old = scenario.load(paths, kube_version), None
    if commands and (loaded.service_account or loaded.in_cluster):
        raise click.UsageError("with --exec, the pods decide what serviceAccount and inCluster would; remove those")
    release = scenario.Release(loaded.setup, command)
    if previous_program:
        manifests = scenario.previous_setup(loaded, previous, kube_version) if previous else loaded.setup
        if command:
            old = scenario.Release(manifests, ["/bin/sh", "-c", f"exec {previous_program[0]}"])
        else:
            old, rules = upgrade.previous_pods(manifests, release, previous_program)
            commands += tuple(rules)
    is_isolated = not asyncio.run(isolation_error())
    settings = cluster.Settings(kube_version, commands, routes, simulation_rules, is_isolated)
    jobs = jobs or (2 * (os.cpu_count() or 1) if is_isolated or command else 1)  # Pods have fixed ports.
    return run.Context(loaded, release, settings, patience, state.Masks(loaded.ignore), old, jobs, only)


def _explore(context: Context, budget: float, baseline: reporting.BaselineFiles) -> tuple[Report, list[str]]:
    """Return the report, and the internal errors that have left it incomplete."""
    from crdkit.explore import explorer, report

    with reporting.progress() as progress, closing(explorer.Explorer(context, progress)) as runs:
        runs.learn()
        reporting.warn(report.describe_references(context))
        results = runs.explore(runs.plan(), budget)
        runs.confirm(results)
    groups = explorer.group(results)
    findings = _unaccepted([each for each in groups if each.is_confirmed], context.scenario, baseline)
    unconfirmed = [each for each in groups if not each.is_confirmed]
    return report.Report(context, list(_arguments()), results, findings, unconfirmed), runs.internal_errors


def _arguments() -> Iterator[str]:
    """Yield the arguments that a replay needs."""
    context = click.get_current_context()
    yield from context.params["paths"]
    for option in (each for each in context.command.params if each.name and each.name not in _NOT_REPLAYED):
        if context.get_parameter_source(option.name or "") is ParameterSource.COMMANDLINE:
            given = context.params[option.name or ""]
            for value in given if option.multiple else [given]:
                yield from (option.opts[-1], f"{value:g}" if isinstance(value, float) else str(value))


def _unaccepted(findings: Sequence[Finding], scenario: Scenario, baseline: reporting.BaselineFiles) -> list[Finding]:
    """Return the findings without the results whose differences the baseline accepts."""
    from crdkit.explore.report import baseline_entries

    entries = {id(result): baseline_entries(scenario, result) for finding in findings for result in finding.results}
    distinct = list(dict.fromkeys(entry for group in entries.values() for entry in group))
    accepted = dict(zip(distinct, baseline.accepted(distinct), strict=True))
    new = ([it for it in finding.results if not all(map(accepted.get, entries[id(it)]))] for finding in findings)
    return [finding._replace(results=results) for finding, results in zip(findings, new, strict=True) if results]


def _print(report: Report, output: str, html: Path | None) -> None:
    if rendered := {"text": report.text, "json": report.json, "junit": report.junit}[output]():
        click.echo(rendered)
    reporting.warn(report.summary())
    if html:
        try:
            html.write_text(report.html(), encoding="utf-8")
        except OSError as error:
            reporting.fail(f"{html}: {error.strerror}")
