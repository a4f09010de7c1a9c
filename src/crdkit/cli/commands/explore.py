"""``crdkit explore``: find the histories after which an operator's objects differ from a fresh install."""

from __future__ import annotations

import signal
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click

from crdkit.apimachinery.meta.paths import MalformedPath
from crdkit.checkers.report import formats
from crdkit.checkers.report.baseline import Baseline
from crdkit.checkers.report.findings import FailOn, Finding, Severity
from crdkit.cli import inputs, options, reporting
from crdkit.explore.traces import CHECKS

if TYPE_CHECKING:
    from crdkit.explore.report.report import ExplorationReport
    from crdkit.explore.traces.trace import Exploration
    from crdkit.explore.verdicts.evaluator import Evaluator

# ruff: noqa: PLC0415 (the package is imported late, to keep --help fast)

_REPORTING: Final = ("fail_on", "html", "write_scenarios", "save", "output", "baseline", "write_baseline")
_NOT_REPLAYED: Final = (*_REPORTING, "only", "alternative", "time_limit")
_WITH_LOAD: Final = (*_REPORTING, "load", "ignore", "no_exemption")
_INTERRUPTED: Final = 128 + signal.SIGINT


@click.command(
    cls=options.WrapperCommand,
    epilog=options.examples(
        "explore --exec 'controller:*=bin/manager' config/default config/samples",
        "explore scenario.yaml --only edits --save traces.gz -- kopf run -A operator.py",
        "explore --load traces.gz --write-baseline accepted.json",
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
    "--alternative",
    type=options.COUNT,
    metavar="N",
    help="If samples have the same name, explore only this alternative. By default, all are explored, one at a time.",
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
@click.option(
    "--html",
    type=options.FILE,
    help="Also write the report, with timelines, to this file. An alternative adds its number to the name.",
)
@click.option(
    "--write-scenarios",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="DIRECTORY",
    help="Also write a scenario for each finding, which fails until the operator is fixed.",
)
@click.option("--save", type=options.FILE, help="Also write the traces of all runs to this file.")
@click.option("--load", type=options.FILE, help="Evaluate the traces in a file from --save, and run nothing.")
@reporting.report_options(fail_on=Severity.ERROR)
@options.kube_version
@options.gates
@options.declared("simulation_rules")
@inputs.read_options_without_jobs
def explore(  # noqa: PLR0913 (one parameter per option)
    *,
    ignore: tuple[str, ...],
    no_exemption: tuple[str, ...],
    fail_on: FailOn,
    html: Path | None,
    write_scenarios: Path | None,
    save: Path | None,
    load: Path | None,
    baseline: reporting.BaselineFiles,
    output: str,
    **values: Any,
) -> None:
    """Report what an operator does after edits, names, neighbors, deletions, faults and upgrades.

    This command is experimental: it rests on heuristics, and any minor release can change it.

    The operator runs many times, each time on a temporary, simulated cluster. Give the command that starts it as
    COMMAND, or use --exec to run it in place of the container in its own manifests.

    Each PATH is a manifest, kustomization or chart that has the operator's CRDs and sample custom resources. PATH can
    also be a scenario file.

    An error is something that one run shows by itself, such as a crash or a write that is rejected for good. Anything
    else, such as a difference from a fresh install or a stack trace, is a warning. Accept the intended ones with
    --write-baseline, and guard against new ones with --baseline and --fail-on warning.

    Exits with 1 if a finding reaches the --fail-on severity or leaves nothing to explore, 2 if the setup cannot work,
    and otherwise 0.
    """
    if not load:
        reporting.require_unix("explore")
    from crdkit.explore.report.report import combined
    from crdkit.explore.scenario import ExploreError
    from crdkit.explore.verdicts.evaluator import Evaluator
    from crdkit.explore.verdicts.exemptions import NAMES

    for name in no_exemption:
        if name not in NAMES:
            raise click.UsageError(f"--no-exemption {name}: expected one of {', '.join(NAMES)}")
    for path in filter(None, (html, save, baseline.write)):
        if not path.absolute().parent.is_dir():  # This is better found before the runs than after them.
            reporting.fail(f"{path}: No such file or directory")
    try:
        if load:
            evaluators = [Evaluator(saved, list(ignore), frozenset(no_exemption)) for saved in _load(load)]
            is_interrupted = False
        else:
            from crdkit.cli.exploration import RunOptions, explore_alternatives

            given = RunOptions(**values, replayed=list(_replayed_options()))
            evaluators, is_interrupted = explore_alternatives(given, list(ignore), frozenset(no_exemption), baseline)
        if save:
            _save([evaluator.exploration for evaluator in evaluators], save)
        reports = _reports(evaluators, baseline, fail_on)
    except (ExploreError, MalformedPath) as error:
        reporting.fail(str(error))
    except KeyboardInterrupt:
        sys.exit(_INTERRUPTED)  # click's status, 1, would mean findings.
    _print(reports, output, fail_on)
    for report in reports:
        _write_files(report, html, write_scenarios)
    if is_interrupted:
        sys.exit(_INTERRUPTED)
    _exit_if_incomplete(reports, evaluators)
    reporting.exit_for(combined(reports), fail_on, "no history could be tried")


def _load(path: Path) -> list[Exploration]:
    from crdkit.explore.traces import archive

    context = click.get_current_context()
    if context.params["paths"] or context.params["command"]:
        raise click.UsageError("--load runs nothing, so it takes no PATH or COMMAND")
    for option in context.command.params:
        is_given = context.get_parameter_source(str(option.name)) is click.core.ParameterSource.COMMANDLINE
        if is_given and isinstance(option, click.Option) and option.name not in _WITH_LOAD:
            raise click.UsageError(f"--load runs nothing, so {option.opts[-1]} has no effect with it")
    try:
        return archive.load(path)
    except OSError as error:
        reporting.fail(f"{path}: {error.strerror}")
    except ValueError as error:
        reporting.fail(f"{path}: {error}")


def _save(explorations: list[Exploration], path: Path) -> None:
    from crdkit.explore.traces import archive

    try:
        archive.save(explorations, path)
    except OSError as error:
        reporting.warn(f"crdkit: warning: the traces were not saved: {path}: {error.strerror}")


def _reports(
    evaluators: Sequence[Evaluator], baseline: reporting.BaselineFiles, fail_on: FailOn
) -> list[ExplorationReport]:
    """Return the report for each alternative. A new baseline gets the entries of all."""
    from crdkit.explore.report.report import ExplorationReport

    entries: list[Finding] = []

    def load(found: Sequence[Finding]) -> Baseline | None:
        entries.extend(found)
        return baseline.load(entries)

    return [ExplorationReport(evaluator, load, fail_on_unchecked=fail_on.unchecked) for evaluator in evaluators]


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


def _print(reports: Sequence[ExplorationReport], output: str, fail_on: FailOn) -> None:
    from crdkit.explore.report import structured, text
    from crdkit.explore.report.report import combined

    if output == "json":
        reporting.write(structured.to_json(reports))
    elif output != "text":
        if rendered := formats.render(combined(reports), formats.Output(output), fail_on.severity):
            reporting.write(rendered)
    elif rendered := "\n\n".join(filter(None, map(text.render, reports))):
        reporting.write(f"\n{rendered}\n")
    if not reports[0].exploration.only:  # With fewer histories, entries for the others would match nothing.
        for entry in sorted(set.intersection(*(set(report.ignore.unused()) for report in reports))):
            reporting.warn(f"crdkit: warning: nothing was ignored by {entry!r}")
    reporting.write(text.summary(*reports), err=True)
    if names := list(dict.fromkeys(error.subject.name for report in reports for error in report.unchecked_errors)):
        reporting.warn(f"crdkit: not checked: {formats.abbreviate(names)}")


def _write_files(report: ExplorationReport, html: Path | None, directory: Path | None) -> None:
    """Write the page, and the scenarios into a ``directory``. The page of an alternative has its number in its name."""
    from crdkit.explore.report import page, scenarios

    try:
        if html and report.exploration.alternative:
            html = html.with_stem(f"{html.stem}-{report.exploration.alternative}")
        if html:
            html.write_text(page.render(report), encoding="utf-8")
        if directory:
            for path in scenarios.write(report, directory):
                reporting.warn(f"Wrote {path}")
    except OSError as error:
        reporting.fail(f"{error.filename}: {error.strerror}")


def _exit_if_incomplete(reports: Sequence[ExplorationReport], evaluators: Sequence[Evaluator]) -> None:
    """Exit with a message if an alternative was not checked."""
    from crdkit.explore.report import text

    if errors := [error for evaluator in evaluators for error in evaluator.internal_errors]:
        reporting.fail(f"the results are incomplete because of an internal error: {errors[0]}")
    has_errors = any(finding.severity is Severity.ERROR for report in reports for finding in report.findings)
    if broken := [report for report in reports if report.reference.is_broken]:
        reporting.write(
            "\n".join(text.describe_problems(report.reference, report.exploration) for report in broken), err=True
        )
        is_finding = has_errors or any(report.findings and not report.reference.problems for report in broken)
        sys.exit(1 if is_finding else reporting.EXIT_CANNOT_RUN)
    for report in reports:
        if not has_errors and (reason := report.why_unchecked()):
            reporting.fail(report.exploration.qualified(reason))
    if not has_errors and (omitted := reports[-1].exploration.omitted_alternatives):
        reporting.fail(f"not checked: {omitted[0]}")
