"""``crdkit ui``: open the web console on a temporary server."""

from __future__ import annotations

import threading
import webbrowser

import click

from crdkit.apiserver import process
from crdkit.apiserver.run import Address
from crdkit.apiserver.settings import Settings
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report import formats
from crdkit.cli import inputs, options, reporting, serving
from crdkit.cli.server_options import CONSOLE_OPTIONS, ServerFlags, temporary_server_options
from crdkit.console.run import Console
from crdkit.console.watched_files import WatchedFiles
from crdkit.system import SYSTEM


@click.command(
    cls=options.Command,
    described={*options.COMMON, "--data-dir"},
    epilog=options.examples("ui config/crd config/samples", "ui cluster:", "ui --no-browser --ui-port 8080"),
)
@click.argument("paths", nargs=-1, type=options.SOURCE, metavar="[PATH]...")
@serving.ui_port
@click.option("--no-browser", is_flag=True, help="Print the console's link without opening it.")
@temporary_server_options(CONSOLE_OPTIONS)
@inputs.read_options
@reporting.input_errors()
def ui(
    *, paths: tuple[str, ...], reading: ReadOptions, ui_port: int | None, no_browser: bool, flags: ServerFlags
) -> None:
    """Start a temporary API server with the given manifests, and open its web console.

    Each PATH is a YAML or JSON file, a directory (read recursively), a glob pattern, a URL, - for standard input, or
    cluster:[CONTEXT] for a cluster's CRDs. Objects that cannot be applied are reported, and the console opens anyway.
    Files are applied again when they are saved.
    """
    found = _read(paths, reading) if paths else None
    console = serving.create_console(ui_port, found)
    if found:
        click.echo(f"Applying {formats.counted(len(found.manifests.distinct()), 'object')}...", err=True)

    def on_ready(address: Address) -> None:
        _announce(console, address, settings)
        if not no_browser:  # Some browsers do not return until they are closed.
            threading.Thread(target=webbrowser.open, args=(console.sign_in_url(),), daemon=True).start()

    with serving.configured(flags, temporary=True) as settings:
        process.run(serving.with_trace(settings), on_ready, console.serve)


def _read(paths: tuple[str, ...], reading: ReadOptions) -> WatchedFiles:
    with reporting.progress() as progress:
        files = WatchedFiles(paths, reading, progress)
    reporting.warn_about(files.manifests)
    if not files.manifests.inputs:
        reporting.fail("the input contains no objects")
    return files


def _announce(console: Console, address: Address, settings: Settings) -> None:
    report = console.report
    if report.findings:
        click.echo(formats.render(report, formats.Output.TEXT) + "\n", err=True)
    if total := len({*report.checked, *(finding.subject for finding in report.findings)}):
        click.echo(f"Applied {len(report.objects)} of {formats.counted(total, 'object')}.")
    click.echo(f"""{serving.introduction(address, settings, console)}
For kubectl or an operator:
  {SYSTEM.export_command("KUBECONFIG", address.kubeconfig)}

Press Ctrl-C to stop.""")
