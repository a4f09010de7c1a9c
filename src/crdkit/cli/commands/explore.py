"""``crdkit explore``: find an operator's crash and retry bugs."""

from __future__ import annotations

import os
import signal
import sys
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from crdkit.cli import options, reporting
from crdkit.meta.version import DEFAULT, KubeVersion
from crdkit.supervision.command import forwarded_signals

if TYPE_CHECKING:
    from crdkit.explore.explorer import Finding
    from crdkit.explore.scenario import Scenario

DEFAULT_PATIENCE: Final = 75.0
"""Longer than the 60 seconds for which kopf waits after an error."""
_SECONDS: Final = click.FloatRange(0, min_open=True)


@click.command(
    cls=options.WrapperCommand,
    epilog=options.examples(
        "explore scenario.yaml -- kopf run -A operator.py", "explore config/crd config/samples -- bin/manager"
    ),
)
@click.argument("paths", nargs=-1, required=True, metavar="PATH...")
@click.option("--budget", type=_SECONDS, default=600, show_default=True, help="Try new faults for this many seconds.")
@click.option(
    "--patience",
    type=_SECONDS,
    default=DEFAULT_PATIENCE,
    show_default=True,
    help="Seconds that the operator may take to recover. It must exceed its back-off.",
)
@click.option("-j", "--jobs", type=click.IntRange(1), help="Runs at a time.  [default: twice the number of CPUs]")
@click.option("--only", metavar="RUN", help="Make only this run, as named in a report.")
@click.option("--html", type=options.FILE, help="Also write the report, with timelines, to this file.")
@options.simulation_rules
@reporting.baseline_options
@options.output("json", "junit")
@options.kube_version
def explore(  # noqa: PLR0913 (one parameter per option)
    *,
    paths: tuple[str, ...],
    command: list[str],
    budget: float,
    patience: float,
    jobs: int | None,
    only: str | None,
    html: Path | None,
    simulation_rules: Path | None,
    baseline: reporting.BaselineFiles,
    output: str,
    kube_version: KubeVersion,
) -> None:
    """Find the bugs that an operator shows when it is killed, a write fails or a response is lost.

    COMMAND starts the operator. It runs many times against a temporary, simulated cluster, with one fault each time,
    and the objects are compared with those of undisturbed runs. PATH is a scenario file, or manifests with CRDs and
    custom resources to apply and then delete.

    Exits with 0 if nothing was found, 1 on findings, and 2 if the operator could not be explored.
    """
    from crdkit.explore import explorer, report, run, scenario, state  # noqa: PLC0415 (keeps --help fast)

    if os.name != "posix":
        raise click.ClickException("crdkit explore needs Linux or macOS; on Windows, use WSL")
    if not command:
        raise click.UsageError("give the command that starts the operator after --")
    for number in forwarded_signals():
        signal.signal(number, signal.default_int_handler)
    try:
        loaded = scenario.load(paths, kube_version)
        loaded.rules = simulation_rules
        context = run.Context(loaded, command, patience, state.Masks(loaded.ignore))
        with (
            reporting.progress() as progress,
            closing(explorer.Explorer(context, kube_version, jobs or 2 * (os.cpu_count() or 1), progress)) as runs,
        ):
            planned = [each for each in runs.learn() if only in (None, each.id)]
            reporting.warn(report.describe_references(context, runs.references[0]))
            if not planned:
                reporting.fail(f"the undisturbed runs made no write that matches --only {only}")
            results = runs.explore(planned, budget)
            findings = _unaccepted(runs.group(results), loaded, baseline)
            runs.rerun(findings)
    except scenario.ExploreError as error:
        reporting.fail(str(error))
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)  # click's status, 1, would mean findings.
    arguments = [*paths, *(() if patience == DEFAULT_PATIENCE else ("--patience", f"{patience:g}"))]
    arguments += [] if kube_version == DEFAULT else ["--kube-version", str(kube_version)]
    arguments += ["--simulation-rules", str(simulation_rules)] if simulation_rules else []
    outcome = report.Report(context, arguments + ["--jobs", "1"] * (jobs == 1), runs.references[0], results, findings)
    if rendered := {"text": outcome.text, "json": outcome.json, "junit": outcome.junit}[output]():
        click.echo(rendered)
    reporting.warn(outcome.summary())
    if html:
        try:
            html.write_text(outcome.html(), encoding="utf-8")
        except OSError as error:
            reporting.fail(f"{html}: {error.strerror}")
    if not findings and all(result.inconclusive for result in results):
        reporting.fail("nothing was checked")
    sys.exit(1 if findings else 0)


def _unaccepted(findings: Sequence[Finding], scenario: Scenario, baseline: reporting.BaselineFiles) -> list[Finding]:
    """Return the findings that have a difference which the baseline does not accept."""
    from crdkit.explore.report import baseline_entries  # noqa: PLC0415

    entries = [[it for run in finding.results for it in baseline_entries(scenario, run)] for finding in findings]
    distinct = list(dict.fromkeys(entry for group in entries for entry in group))
    is_accepted = dict(zip(distinct, baseline.accepted(distinct), strict=True))
    return [finding for finding, group in zip(findings, entries, strict=True) if not all(map(is_accepted.get, group))]
