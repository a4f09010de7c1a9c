"""``crdkit run``: run any command against a temporary server."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Sequence
from pathlib import Path

import click

from crdkit.cli import inputs, options, reporting, serving
from crdkit.cli.server_options import ServerFlags, temporary_server_options
from crdkit.manifests.documents import Input
from crdkit.manifests.options import ReadOptions
from crdkit.offline.applier import Applier
from crdkit.offline.dry_run.write import FieldValidation
from crdkit.report import formats
from crdkit.report.findings import Severity
from crdkit.server import process
from crdkit.server.run import Address, Server
from crdkit.supervision.command import Command, forwarded_signals
from crdkit.supervision.environment import client_environment
from crdkit.supervision.python_site.sitecustomize import write_service_account


@click.command(
    cls=options.WrapperCommand,
    epilog=options.examples(
        "run config/crd -- pytest",
        "run --simulate -- helm install web ./chart --wait",
        "run --in-cluster config/crd -- ./operator",
    ),
)
@click.argument("paths", nargs=-1, type=options.SOURCE, metavar="[MANIFESTS]...")
@click.option(
    "--in-cluster/--no-in-cluster",
    default=None,
    help="Give COMMAND a pod's variables and ServiceAccount files. Needs Linux user namespaces.  "
    "[default: only Python's load_incluster_config() works]",
)
@click.option("--kind", is_flag=True, help="Put a stand-in for kind on COMMAND's PATH. Implies --simulate.")
@temporary_server_options
@inputs.read_options
@reporting.input_errors()
def run(
    *,
    paths: tuple[str, ...],
    reading: ReadOptions,
    in_cluster: bool | None,
    kind: bool,
    flags: ServerFlags,
    command: Sequence[str],
) -> None:
    """Start a temporary API server, apply MANIFESTS, and run COMMAND with KUBECONFIG set.

    The exit status is that of COMMAND, or 2 if a manifest cannot be applied. When COMMAND ends, the server and every
    process that COMMAND started are stopped.

    The network and storage options in `crdkit serve --help` also work here.
    """
    if os.name != "posix":
        raise click.ClickException("crdkit run needs Linux or macOS; on Windows, use WSL")
    if not command:
        raise click.UsageError("expected a command after --, as in: crdkit run config/crd -- pytest")
    if in_cluster and flags.http:
        raise click.UsageError("--in-cluster cannot be used with --http")
    flags.simulate |= kind
    manifests = _read(paths, reading) if paths else ()

    async def job(server: Server, address: Address) -> int:
        if kind:
            from crdkit.envtest.kind import install  # noqa: PLC0415 (it imports the simulation)

            await install(server.registry, address.kubeconfig)
        if manifests and not await _apply(server, manifests):
            return reporting.EXIT_CANNOT_RUN
        with _start(command, address.kubeconfig, in_cluster, is_temporary=not flags.data_dir) as child:
            # The server keeps running after a signal, so that the command can clean up.
            for number in forwarded_signals():
                asyncio.get_running_loop().add_signal_handler(number, child.forward, number)
            status = await asyncio.to_thread(child.wait)
        if server.simulation and server.simulation.running:
            for gap in await server.simulation.running.gaps():
                reporting.warn(f"crdkit run: warning: {gap}")
        return status

    with serving.configured(flags, temporary=True) as settings:
        status = process.run_job(settings, job)
    if status is None:
        raise click.Abort
    raise SystemExit(status)


def _read(paths: Sequence[str], reading: ReadOptions) -> Sequence[Input]:
    with reporting.progress() as progress:
        manifests = inputs.load(paths, reading, progress)
    reporting.warn_about(manifests)
    if manifests.warnings or not manifests.inputs:
        reporting.fail("the input is incomplete" if manifests.warnings else "the input contains no objects")
    return manifests.distinct()


async def _apply(server: Server, manifests: Sequence[Input]) -> bool:
    """Apply the manifests, report their problems, and return whether every object was stored."""
    report, _ = await Applier(server.registry, FieldValidation.STRICT, webhooks=True).apply(manifests)
    if report.findings:
        click.echo(formats.render(report, formats.Output.TEXT), err=True)
    if report.skip_reasons or any(finding.severity is Severity.ERROR for finding in report.findings):
        reporting.warn("crdkit: not all manifests could be applied, so the command was not run")
        return False
    return True


def _start(command: Sequence[str], kubeconfig: Path, in_cluster: bool | None, *, is_temporary: bool) -> Command:
    environment = client_environment(kubeconfig, kubeconfig.with_name("cache"), patch_python=in_cluster is None)
    files, variables = (in_cluster and write_service_account(str(kubeconfig))) or ("", {})
    temporary = kubeconfig.parent if is_temporary else None
    return Command(command, environment | variables, temporary=temporary, service_account=files)
