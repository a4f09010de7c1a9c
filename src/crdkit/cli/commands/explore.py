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

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report import formats
from crdkit.cli import inputs, options, reporting
from crdkit.simulation.supervision.command import forwarded_signals

if TYPE_CHECKING:
    from crdkit.explore.explorer import Finding
    from crdkit.explore.report import Report
    from crdkit.explore.run import Context
    from crdkit.explore.scenario import Scenario

# ruff: noqa: PLC0415 (the package is imported late, to keep --help fast)

_CHECKS: Final = ("reference", "edits", "drift", "faults", "upgrade")
_NOT_REPLAYED: Final = ("only", "time_limit", "fail_on", "html", "output", "baseline", "write_baseline")


@click.command(
    cls=options.WrapperCommand,
    described={*options.COMMON, "--simulation-rules"},
    epilog=options.examples(
        "explore --exec 'controller:*=bin/manager' config/default config/samples",
        "explore scenario.yaml --only edits -- kopf run -A operator.py",
    ),
)
@click.argument("paths", nargs=-1, required=True, type=options.SOURCE, metavar="PATH...")
@click.option(
    "--only",
    multiple=True,
    metavar="CHECK",
    help=f"Run only this check ({', '.join(_CHECKS)}), or one history that a report names. Repeatable.",
)
@options.programs
@click.option(
    "--against",
    multiple=True,
    type=options.SOURCE,
    metavar="PATH",
    help="The manifests of the installed release, to upgrade from. Needs --against-program. Repeatable.",
)
@click.option(
    "--against-program",
    multiple=True,
    metavar="[IMAGE=]COMMAND",
    help="The program of the release to upgrade from: IMAGE=COMMAND with --exec, and otherwise a command.",
)
@click.option(
    "--time-limit", type=options.Duration(), default="10m", show_default=True, help="How long to start new runs."
)
@click.option(
    "--recovery-timeout",
    type=options.Duration(),
    default="75s",  # kopf waits 60 seconds after an error.
    show_default=True,
    help="How long the operator may take to recover. This must exceed its back-off.",
)
@options.fail_on("error", default="error", unchecked="on a history that was not tried or is inconclusive")
@click.option(
    "-j", "--jobs", "runs", type=click.IntRange(1), metavar="N", help="Runs at a time.  [default: twice the CPUs]"
)
@click.option("--html", type=options.FILE, help="Also write the report, with timelines, to this file.")
@reporting.baseline_options
@options.output("json", "junit")
@options.section(options.CLUSTER, options.kube_version, options.gates, options.simulation_rules)
@inputs.read_options_without_jobs
def explore(
    *,
    time_limit: float,
    fail_on: options.FailOn,
    html: Path | None,
    baseline: reporting.BaselineFiles,
    output: str,
    **values: Any,
) -> None:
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
        report, internal_errors = _explore(_context(**values), time_limit, baseline)
    except ExploreError as error:
        reporting.fail(str(error))
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)  # click's status, 1, would mean findings.
    _print(report, output, html)
    if internal_errors:
        reporting.fail(f"the results are incomplete because of an internal error: {internal_errors[0]}")
    if not report.findings and (reason := report.why_unchecked()):
        reporting.fail(reason)
    if fail_on.unchecked and (unchecked := report.unchecked()):
        reporting.warn(f"crdkit: not checked: {formats.abbreviate([result.history.id for result in unchecked])}")
        sys.exit(1)
    sys.exit(1 if report.findings else 0)


def _context(  # noqa: PLR0913 (one parameter per option)
    *,
    paths: tuple[str, ...],
    reading: ReadOptions,
    command: list[str],
    only: tuple[str, ...],
    commands: tuple[str, ...],
    routes: tuple[str, ...],
    against: tuple[str, ...],
    against_program: tuple[str, ...],
    recovery_timeout: float,
    runs: int | None,
    simulation_rules: Path | None,
    kube_version: KubeVersion,
) -> Context:
    from crdkit.explore import cluster, run, scenario, state, upgrade
    from crdkit.simulation.programs.options import parse_commands, resolve_commands
    from crdkit.simulation.supervision.runtime import isolation_error

    if bool(command) == bool(commands):
        raise click.UsageError("give either --exec, or the command that starts the operator after --")
    if unknown := [name for name in only if name.partition(":")[0] not in _CHECKS]:
        raise click.UsageError(f"--only {unknown[0]}: expected one of {', '.join(_CHECKS)}")
    if not against_program and (against or any(name.startswith("upgrade") for name in only)):
        raise click.UsageError("an upgrade needs --against-program")
    if command and len(against_program) > 1:
        raise click.UsageError("without --exec, --against-program can be given only once")
    options.parse_programs(commands, routes)  # Each cluster parses these again, but a mistake is a usage error.
    if commands:
        options.parsed("--against-program", lambda given: resolve_commands(parse_commands(given)), against_program)
    loaded = scenario.load(paths, reading)
    if commands and (loaded.service_account or loaded.in_cluster):
        raise click.UsageError("with --exec, the pods decide what serviceAccount and inCluster would; remove those")
    release = scenario.Release(loaded.setup, command)
    previous = None
    if against_program:
        manifests = scenario.previous_setup(loaded, against, reading) if against else loaded.setup
        if command:
            previous = scenario.Release(manifests, ["/bin/sh", "-c", f"exec {against_program[0]}"])
        else:
            previous, rules = upgrade.previous_pods(manifests, release, against_program)
            commands += tuple(rules)
    is_isolated = not asyncio.run(isolation_error())
    settings = cluster.Settings(kube_version, commands, routes, simulation_rules, is_isolated)
    runs = runs or (2 * (os.cpu_count() or 1) if is_isolated or command else 1)  # Pods have fixed ports.
    return run.Context(loaded, release, settings, recovery_timeout, state.Masks(loaded.ignore), previous, runs, only)


def _explore(context: Context, time_limit: float, baseline: reporting.BaselineFiles) -> tuple[Report, list[str]]:
    """Return the report, and the internal errors that have left it incomplete."""
    from crdkit.explore import explorer, report

    with reporting.progress() as progress, closing(explorer.Explorer(context, progress)) as runs:
        runs.learn()
        reporting.warn(report.describe_references(context))
        results = runs.explore(runs.plan(), time_limit)
        runs.confirm(results)
    groups = explorer.group(results)
    findings = _unaccepted([each for each in groups if each.is_confirmed], context.scenario, baseline)
    unconfirmed = [each for each in groups if not each.is_confirmed]
    return report.Report(context, list(_arguments()), results, findings, unconfirmed), runs.internal_errors


def _arguments() -> Iterator[str]:
    """Yield the arguments that a replay needs."""
    context = click.get_current_context()
    yield from context.params["paths"]
    # The parser returns the values as the user wrote them, and the options in the order in which they were given.
    values, _, given = context.command.make_parser(context).parse_args(list(context.meta["arguments"]))
    for option in dict.fromkeys(given):
        if not isinstance(option, click.Option) or option.name in _NOT_REPLAYED:
            continue
        value = values[str(option.name)]
        if option.is_flag:
            yield option.opts[-1] if value else option.secondary_opts[-1]
        else:
            for item in value if option.multiple else [value]:
                yield from (option.opts[-1], item)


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
