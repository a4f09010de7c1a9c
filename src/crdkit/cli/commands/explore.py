"""``crdkit explore``: find the histories after which an operator's objects differ from a fresh install."""

from __future__ import annotations

import os
import signal
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click

from crdkit.apimachinery.meta.paths import MalformedPath
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.checkers.report import formats
from crdkit.checkers.report.baseline import check_replaceable, kept_entries
from crdkit.checkers.report.findings import FailOn, Severity
from crdkit.cli import inputs, options, project_release, reporting
from crdkit.explore.transcripts import CHECKS

if TYPE_CHECKING:
    from crdkit.explore.report.report import ExplorationReport

# ruff: noqa: PLC0415 (the package is imported late, to keep --help fast)

_NOT_REPLAYED: Final = ("fail_on", "output", "baseline", "write_baseline", "only", "time_limit")
_INTERRUPTED: Final = 128 + signal.SIGINT


@click.command(
    cls=options.WrapperCommand,
    common="--only --exec --time-limit --baseline",
    epilog=options.examples(
        "explore --exec 'controller:*=bin/manager' config/default config/samples",
        "explore scenario.yaml --only edits -- kopf run -A operator.py",
        "explore crd.yaml sample.yaml --write-baseline accepted.json -- ./operator",
    ),
)
@click.argument("paths", nargs=-1, type=options.SOURCE, metavar="PATH...")
@click.option(
    "--only",
    multiple=True,
    metavar="CHECK",
    help=f"Run only this check ({', '.join(CHECKS)}). To repeat a single history (such as one edit), give "
    "its name from a report. Repeatable.",
)
@click.option(
    "--ignore",
    multiple=True,
    metavar="PATTERN",
    help="Ignore differences in an object (OBJECT) or in one of its fields ('OBJECT: FIELD'). To skip a history, give "
    "its name from a report. Repeatable.",
)
@click.option(
    "--no-exemption",
    multiple=True,
    metavar="NAME",
    help="Turn off an exemption, which is a built-in rule that treats some differences as noise. Reports name the "
    "exemptions that were used. Repeatable.",
)
@options.declared("exec", "commands", callback=None)  # Each cluster parses these values.
@options.declared("exec_allow", "routes", callback=None)
@click.option(
    "--upgrade-from",
    multiple=True,
    type=options.SOURCE,
    metavar="PATH",
    help="The manifests of the installed release, to upgrade from. Needs --upgrade-from-program. Repeatable.",
)
@click.option(
    "--upgrade-from-program",
    multiple=True,
    metavar="[IMAGE=]COMMAND",
    help="The program of the release to upgrade from: IMAGE=COMMAND with --exec, and otherwise a command.",
)
@click.option(
    "--time-limit",
    type=options.DURATION,
    default="10m",
    show_default=True,
    help="Start no new history after this time, and exit within 30 seconds.",
)
@click.option(
    "--recovery-timeout",
    type=options.DURATION,
    default="75s",  # kopf waits 60 seconds after an error.
    show_default=True,
    help="How long the operator may take to recover. This must exceed its back-off.",
)
@click.option(
    "-j", "--jobs", "runs", type=options.COUNT, metavar="N", help="Number of runs at a time.  [default: 2 to 4 per CPU]"
)
@reporting.report_options(fail_on=Severity.ERROR)
@project_release.followed
@options.declared("kube_version", **project_release.OPTION)
@options.gates
@options.declared("simulation_rules")
@inputs.read_options_without_jobs
def explore(
    *,
    ignore: tuple[str, ...],
    no_exemption: tuple[str, ...],
    fail_on: FailOn,
    baseline: reporting.BaselineFiles,
    output: str,
    **values: Any,
) -> None:
    """Report what an operator does after edits, names, neighbors, deletions, faults and upgrades (experimental).

    This command is experimental: it rests on heuristics, and any release can change it.

    The operator runs many times, each time on a temporary, simulated cluster. Give the command that starts it as
    COMMAND, or use --exec to run it in place of the container in its own manifests.

    Each PATH is a manifest, kustomization or chart that has the operator's CRDs and sample custom resources. PATH can
    also be a scenario file.

    An error is something that one run shows by itself, such as a crash or a write that is rejected for good. Anything
    else, such as a difference from a fresh install or a stack trace, is a warning. Accept the intended ones with
    --write-baseline, and guard against new ones with --baseline and --fail-on warning. Each finding gives the command
    that shows its run in a browser.

    Exits with 1 if a finding reaches the --fail-on severity or leaves nothing to explore, 2 if the setup cannot work
    or the result cannot be trusted (as when --only selects no history), and otherwise 0.
    """
    reporting.require_unix("explore")
    try:
        report = _explore(values, list(ignore), frozenset(no_exemption), baseline, fail_on)
    except KeyboardInterrupt:
        sys.exit(_INTERRUPTED)  # click's status, 1, would mean findings.
    trace_line = _save_trace(report)
    _print(report, output, fail_on)
    if report.exploration.is_interrupted:
        sys.exit(_INTERRUPTED)
    if values["command"] and (report.reference.is_broken or report.common().fails_at(fail_on.severity)):
        _explain_isolation(report)
    _exit_if_incomplete(report, trace_line)
    reporting.exit_for(report.common(), fail_on, "no history could be tried")


def _explain_isolation(report: ExplorationReport) -> None:
    """Say how the hiding of the user's clusters may have made the operator's command fail."""
    from crdkit.isolation.cover import advice_without_requests
    from crdkit.simulation.supervision.command import print_home_note

    print_home_note()
    has_requests = any(step.requests for step in report.reference.shown_transcript.steps)
    if not has_requests and (advice := advice_without_requests()):
        reporting.warn(f"crdkit: {advice}")


def _check_baseline_path(path: Path) -> None:
    if not path.absolute().parent.is_dir():
        reporting.fail(f"{path}: No such file or directory")
    try:
        check_replaceable(path)
        kept_entries(path, lambda _: True)
    except (OSError, ValueError) as error:
        reporting.fail(f"{path}: {getattr(error, 'strerror', error)}")


def _explore(
    values: dict[str, Any],
    ignore: list[str],
    disabled: frozenset[str],
    baseline: reporting.BaselineFiles,
    fail_on: FailOn,
) -> ExplorationReport:
    from crdkit.cli import exploration
    from crdkit.explore.report.report import ExplorationReport
    from crdkit.explore.scenario import ExploreError
    from crdkit.explore.verdicts.exemptions import NAMES

    if unknown := disabled.difference(NAMES):
        raise click.UsageError(f"--no-exemption {min(unknown)}: expected one of {', '.join(NAMES)}")
    if baseline.write:  # Better before the runs than after them.
        _check_baseline_path(baseline.write)
    try:
        given = exploration.RunOptions(**values, replayed=list(_replayed_options()))
        evaluator = exploration.explore(given, ignore, disabled, baseline)
        return ExplorationReport(evaluator, baseline.load, fail_on_unchecked=fail_on.unchecked)
    except (ExploreError, MalformedPath) as error:
        reporting.fail(str(error))


def _save_trace(report: ExplorationReport) -> str:
    """Save the runs that the user may want to see, and return the line that says how to open the reference."""
    from crdkit.testing.traces import files

    if not (report.findings or report.reference.is_broken):
        return ""
    path = files.default_path(time.time(), os.getpid())
    if path == files.NOWHERE:
        reporting.warn(files.location(path))
        return ""
    try:
        report.save_trace(path)
    except OSError as error:
        reporting.warn(files.failure(path, error))
        return ""
    return files.location(path, "Reference")


def _replayed_options() -> Iterator[str]:
    """Yield the options that a replay needs."""
    context = click.get_current_context()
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


def _print(report: ExplorationReport, output: str, fail_on: FailOn) -> None:
    from crdkit.explore.report import structured, text

    if output == "json":
        reporting.write(structured.to_json(report))
    elif output != "text":
        if rendered := formats.render(report.common(), formats.Output(output), fail_on.severity):
            reporting.write(rendered)
    elif rendered := text.render(report):
        reporting.write(f"\n{rendered}\n")
    if not report.exploration.only:  # With fewer histories, entries for the others would match nothing.
        for entry in sorted(report.ignore.unused()):
            reporting.warn(f"crdkit: warning: nothing was ignored by {entry!r}")
    reporting.write(text.summary(report), err=True)
    if names := list(dict.fromkeys(error.subject.name for error in report.unchecked_errors)):
        reporting.warn(f"crdkit: not checked: {abbreviate(names)}")


def _exit_if_incomplete(report: ExplorationReport, trace_line: str) -> None:
    """Exit with a message if the fresh install does not work, or if what the user asked for was not checked."""
    from crdkit.explore.report import text

    if report.internal_errors:
        reporting.fail(f"the results are incomplete because of an internal error: {report.internal_errors[0]}")
    has_errors = any(finding.severity is Severity.ERROR for finding in report.findings)
    reference = report.reference
    if reference.is_broken:
        reporting.announce(text.describe_problems(reference))
        if trace_line:
            reporting.write(trace_line, err=True)
        is_of_operator = report.findings and not any(problem.is_of_setup for problem in reference.problems)
        sys.exit(1 if has_errors or is_of_operator else reporting.EXIT_CANNOT_RUN)
    if not has_errors and (reason := report.why_unchecked()):
        reporting.fail(reason)
