"""``crdkit ui``: open the web console on a temporary server, or on a trace."""

import math
import threading
import webbrowser
from functools import partial
from pathlib import Path
from typing import Final

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver import process
from crdkit.apiserver.run import Address
from crdkit.apiserver.settings import Settings
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report import formats
from crdkit.cli import inputs, options, reporting, serving
from crdkit.cli.server_options import TEMPORARY_DATA_DIR, server_options
from crdkit.console.run import Console
from crdkit.console.sessions import CODE_LIFETIME_SECONDS
from crdkit.console.viewer.viewer import Viewer, cut_off_notice, most_relevant, section_of_test
from crdkit.console.watched_files import WatchedFiles
from crdkit.options.declarations import EntryPoint, Options
from crdkit.system import SYSTEM
from crdkit.testing.traces import reading as traces

_TRACE_PARAMETERS: Final = ("paths", "test", "ui_port", "no_browser")


@click.command(
    cls=options.Command,
    common="--test --no-browser --kube-version --simulate",
    epilog=options.examples(
        "ui config/crd config/samples", "ui cluster:", "ui trace.jsonl", "ui --no-browser --ui-port 8080"
    ),
)
@click.argument("paths", nargs=-1, type=options.SOURCE, metavar="[PATH]...")
@click.option(
    "--test", metavar="TITLE", help="Open a trace on the test with this title, which is its node ID in pytest."
)
@options.declared("ui_port")
@click.option("--no-browser", is_flag=True, help="Print the console's link without opening it.")
@server_options(EntryPoint.UI, data_dir=TEMPORARY_DATA_DIR)
@inputs.read_options
@reporting.input_errors()
def ui(
    *,
    paths: tuple[str, ...],
    test: str | None,
    reading: ReadOptions,
    ui_port: int | None,
    no_browser: bool,
    flags: Options,
    kube_version: KubeVersion,
) -> None:
    """Start a temporary API server with the given manifests, and open its web console.

    Each PATH is a YAML or JSON file, a directory (read recursively), a glob pattern, a URL, - for standard input, or
    cluster:[CONTEXT] for a cluster's CRDs. Objects that cannot be applied are reported, and the console opens anyway.
    Files are applied again when they are saved.

    If PATH is the trace of a failed test, the console shows that instead, and no server is started.
    """
    if any(map(_is_meant_as_trace, paths)):
        _check_trace_usage(paths)
        _show_trace(Path(paths[0]), test, ui_port, no_browser=no_browser)
        return
    if test is not None:
        raise click.UsageError("--test applies only to a trace, and no PATH is one")
    if not paths:
        options.reject_unused("needs a PATH", *inputs.PARAMETERS)
    found = _read(paths, reading) if paths else None
    console = serving.create_console(ui_port, found)
    if found:
        click.echo(f"Applying {formats.counted(len(found.inputs), 'object')}...", err=True)

    def on_ready(address: Address) -> None:
        _announce(console, address, settings, len(found.inputs) if found else 0)
        if not no_browser:
            _open_browser(console)

    with serving.configured(flags, kube_version, temporary=True) as settings:
        serve = partial(console.serve, simulation=serving.simulation_of(settings))
        process.run(serving.with_trace(settings), on_ready, serve)


def _open_browser(console: Console) -> None:
    # The link appears in the process list. A private file that redirects to it would not, but a browser in a snap,
    # outside WSL or behind a remote editor could not open such a file.
    link = console.sign_in_url(is_exposed=True)
    # Some browsers do not return until they are closed.
    threading.Thread(target=webbrowser.open, args=(link,), daemon=True).start()


def _is_meant_as_trace(path: str) -> bool:
    """Return whether a file is a trace, or is named like one and so should get an error that says it is none."""
    return traces.is_trace(Path(path)) or (path.endswith(".jsonl") and Path(path).is_file())


def _check_trace_usage(paths: tuple[str, ...]) -> None:
    if len(paths) > 1:
        raise click.UsageError("a trace cannot be opened together with other paths")
    options.reject_unused("does not apply to a trace", *options.on_command_line().keys() - _TRACE_PARAMETERS)


def _show_trace(path: Path, test: str | None, ui_port: int | None, *, no_browser: bool) -> None:
    console = serving.create_console(ui_port)
    sections = _read_trace(path)
    initial = most_relevant(sections) if test is None else section_of_test(sections, test)
    if initial is None:
        reporting.fail(f"{path} has no test with the title {test}; without --test, the page lists all titles")
    viewer = Viewer(path.name, sections, initial)

    def on_ready() -> None:
        click.echo(f"""Console: {console.sign_in_url()}
  The link signs you in once, within {CODE_LIFETIME_SECONDS // 60} minutes.

Press Ctrl-C to stop.""")
        if not no_browser:
            _open_browser(console)

    console.show_trace(viewer, on_ready)


def _read_trace(path: Path) -> list[traces.Section]:
    try:
        with reporting.progress() as progress:
            progress.begin("Reading the trace, in MiB", math.ceil(path.stat().st_size / 2**20))
            sections = traces.read(path, progress.advance)
    except traces.InvalidTrace as error:
        reporting.fail(str(error))
    except OSError as error:
        reporting.fail(f"cannot read {path}: {error.strerror}")
    if not sections:
        reporting.fail(f"{path}: the trace is empty")
    if notice := cut_off_notice(sections):
        reporting.warn(f"{path}: warning: {notice}")
    return sections


def _read(paths: tuple[str, ...], reading: ReadOptions) -> WatchedFiles:
    with reporting.progress() as progress:
        files = WatchedFiles(paths, reading, progress)
    reporting.warn_about(files.manifests)
    inputs.warn_if_nothing_to_render(reading)
    if not files.manifests.inputs:
        reporting.fail("the input contains no objects")
    return files


def _announce(console: Console, address: Address, settings: Settings, total: int) -> None:
    report = console.report
    if report.findings:
        click.echo(formats.render(report, formats.Output.TEXT) + "\n", err=True)
    if total:
        click.echo(f"Applied {len(report.objects)} of {formats.counted(total, 'object')}.")
    click.echo(f"""{serving.introduction(address, settings, console)}
For kubectl or an operator:
  {SYSTEM.export_command("KUBECONFIG", address.kubeconfig)}

Press Ctrl-C to stop.""")
