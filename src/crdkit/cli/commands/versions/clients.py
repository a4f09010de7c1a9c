"""``crdkit versions clients``: show which clients use each version of a CRD."""

from dataclasses import asdict
from pathlib import Path
from typing import Final

import click

from crdkit.apiserver.observability.version_usage import VersionUsage, read_audit_log, summarize_usage
from crdkit.checkers.report import escaping
from crdkit.checkers.report.formats import counted
from crdkit.cli import options, reporting

_HEADER: Final = ("VERSION", "REQUESTS", "LAST", "USER", "AGENT")


@click.command(
    cls=options.Command,
    common="--audit-log-path --output",
    epilog=options.examples("versions clients crontabs.example.com --audit-log-path audit.log"),
)
@click.argument("name", metavar="NAME")
@click.option(
    "--audit-log-path",
    "log",
    required=True,
    type=options.INPUT_FILE,
    help="Audit log written by `crdkit serve --audit-log-path`.",
)
@options.output("json")
def clients(*, name: str, log: Path, output: str) -> None:
    """Show which clients requested each version of the CRD NAME (PLURAL.GROUP), based on an audit log.

    Exits with 2 if the file contains no audit events.
    """
    plural, dot, group = name.partition(".")
    if not dot:
        raise click.BadParameter(f'expected PLURAL.GROUP, got "{name}"', param_hint="NAME")
    usages, events, unreadable = summarize_usage(read_audit_log(log), group, plural)
    if not events:
        reporting.fail(f"{log} contains no audit events")
    if unreadable:
        reporting.warn(f"{log}: {counted(unreadable, 'line')} could not be read.")
    if output == "json":
        reporting.write(escaping.json([asdict(usage) for usage in usages]))
    elif usages:
        for line in _table(usages):
            reporting.echo(line)
    else:
        reporting.warn(f"{log} contains no requests for {name}.")


def _table(usages: list[VersionUsage]) -> list[str]:
    rows = [
        _HEADER,
        *(
            (usage.version, str(usage.requests), usage.last[:19], usage.user or "-", usage.agent or "-")
            for usage in usages
        ),
    ]
    widths = [max(len(row[column]) for row in rows) for column in range(len(_HEADER))]
    return ["  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip() for row in rows]
