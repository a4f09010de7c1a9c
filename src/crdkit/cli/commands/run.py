"""``crdkit run``: run any command against a temporary server."""

from __future__ import annotations

import os
import re
import tempfile
import time
from collections.abc import Sequence
from contextlib import nullcontext
from dataclasses import replace
from functools import partial
from itertools import takewhile
from pathlib import Path
from typing import TYPE_CHECKING, Final, override

import click

from crdkit.apimachinery.meta.status import failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver import process
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.run import Address, Server
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse.documents import Document, Input, objects
from crdkit.checkers.manifests.path_order import in_path_order
from crdkit.checkers.report import escaping, formats
from crdkit.checkers.report.findings import Report, Severity
from crdkit.checkers.report.unchecked import Reason
from crdkit.checkers.validate.applier import Applier
from crdkit.cli import inputs, options, project_release, reporting, serving
from crdkit.cli.server_options import TEMPORARY_DATA_DIR, server_options, usage_errors
from crdkit.isolation.cover import advice_without_requests, python_site_variables
from crdkit.isolation.discovery import remove_discovery_file
from crdkit.isolation.plan import SERVICE_ACCOUNT
from crdkit.isolation.python_site.sitecustomize import write_service_account
from crdkit.options.declarations import EntryPoint, Options
from crdkit.simulation.programs.options import resolve_programs
from crdkit.simulation.supervision.command import run_in_foreground
from crdkit.simulation.supervision.isolation import isolated
from crdkit.simulation.supervision.specs import Mount
from crdkit.system import SYSTEM
from crdkit.testing.backend import wait_for_programs
from crdkit.testing.errors import NotReady, Rejected
from crdkit.testing.installation.installer import Installer
from crdkit.testing.traces import TITLE, endpoint, files, summary
from crdkit.testing.traces.live import Capture, LiveSection
from crdkit.testing.traces.reading import parse

if TYPE_CHECKING:
    from crdkit.apiserver.local_webhooks import LocalWebhooks
    from crdkit.apiserver.settings import Settings
    from crdkit.simulation.simulation import Simulation
    from crdkit.testing.envtest.kind.installation import StandIn

_PLAIN_ARGUMENT: Final = re.compile(r"[a-z.][a-z0-9./_-]{0,40}")
_NOT_STARTED: Final = (126, 127)
"""The exit statuses of a command that could not be started, or of a script that could not start one."""


@click.command(
    cls=options.WrapperCommand,
    common="--simulate --exec --kube-version --trace-file",
    epilog=options.examples(
        "run config/crd -- pytest",
        "run --simulate -- helm install web ./chart",
        "run --exec 'example.com/operator:*=bin/manager' config/default -- make test-e2e",
        "run --local-webhooks 9443 config/default -- make run",
        "run --in-cluster config/crd -- ./operator",
    ),
)
@click.argument("paths", nargs=-1, type=options.SOURCE, metavar="[PATH]...")
@click.option(
    "--in-cluster/--no-in-cluster",
    default=None,
    help="Give COMMAND the environment variables and ServiceAccount files that it would have in a pod. Needs Linux "
    "user namespaces. By default, in-cluster configuration works only through Python's load_incluster_config().",
)
@click.option(
    "--fake-kind",
    is_flag=True,
    help="Give COMMAND a replacement for the kind program, which uses a simulated cluster on this server.",
)
@project_release.followed
@server_options(EntryPoint.RUN, data_dir=TEMPORARY_DATA_DIR, kube_version=project_release.OPTION)
@inputs.read_options
@reporting.input_errors()
def run(
    *,
    paths: tuple[str, ...],
    reading: ReadOptions,
    in_cluster: bool | None,
    fake_kind: bool,
    flags: Options,
    kube_version: KubeVersion,
    command: Sequence[str],
) -> None:
    """Start a temporary API server, apply the manifests in each PATH, and run COMMAND with KUBECONFIG set.

    COMMAND does not find your own clusters, unless you set the variable CRDKIT_ALLOW_REAL_CLUSTER to 1.

    When COMMAND ends, the server and every process that COMMAND started are stopped. If it has failed, crdkit prints
    what the server saw.

    The exit status is that of COMMAND. It is 2 if a manifest cannot be applied, a hook fails or a program cannot
    become ready, and 1 if COMMAND succeeds although no container has matched any --exec.
    """
    if flags["exec"]:
        reporting.require_unix("--exec")
        with usage_errors():
            resolve_programs(flags)  # reports a missing program before any chart is rendered
    if fake_kind:
        reporting.require_unix("--fake-kind")
    if in_cluster and not SYSTEM.has_namespaces:
        reporting.fail("--in-cluster needs Linux or WSL")
    if not command:
        raise click.UsageError("expected a command after --, as in: crdkit run config/crd -- pytest")
    trace_file = Path(flags["trace_file"]).absolute() if flags["trace_file"] else None
    # An argument with other characters, or one after an option, can be a password.
    title = " ".join([Path(command[0]).name, *takewhile(_PLAIN_ARGUMENT.fullmatch, command[1:3])])
    manifests = _read(paths, reading)
    console = serving.create_console(flags["ui_port"]) if flags["ui"] else None

    async def job(simulation: Simulation | None, kind: StandIn | None, server: Server, address: Address) -> int:
        section = LiveSection(server, settings, simulation, title, first_number=0)
        if trace_file:
            await _remove_earlier_logs(section, trace_file)
        if kind:
            await kind.install(address.kubeconfig)
        await serving.prepare_local_webhooks(server, settings)
        if not await _prepare(server, simulation, manifests, settings.local_webhooks):
            if simulation and simulation.programs:  # Without programs, the findings above say it all.
                _explain(section, await section.capture(has_failed=True), trace_file)
            return reporting.EXIT_CANNOT_RUN
        async with console.serve(server, address) if console else nullcontext():
            if console:
                _report(serving.introduction(address, settings, console))
            status = await _run_command(command, address, in_cluster, settings)
        return await _conclude(section, simulation, trace_file, status)

    with serving.configured(flags, kube_version, temporary=True) as settings:
        simulation = serving.simulation_of(settings)
        kind = _kind_stand_in(settings) if fake_kind else None
        traced = serving.with_trace(kind.settings if kind else settings, _report)
        status = process.run_job(replace(traced, trace_title=title), partial(job, simulation, kind))
    if status is None:
        raise click.Abort
    reporting.exit_with(status)


def _report(message: str) -> None:
    reporting.write(f"crdkit run: {message}", err=True)


async def _remove_earlier_logs(section: LiveSection, trace_file: Path) -> None:
    """Delete the logs of an earlier trace once the server has replaced that, and keep them if it cannot."""
    await section.wait_for_file()
    if section.has_file:
        files.remove_logs(trace_file)


def _kind_stand_in(settings: Settings) -> StandIn:
    from crdkit.testing.envtest.kind.installation import StandIn  # noqa: PLC0415 (start-up time)

    settings.directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    directory = tempfile.TemporaryDirectory(prefix="kind-", dir=settings.directory)
    return StandIn(settings, Path(click.get_current_context().with_resource(directory)))


def _read(paths: Sequence[str], reading: ReadOptions) -> Sequence[Input]:
    if not paths:
        options.reject_unused("needs a PATH", *inputs.PARAMETERS)
        return ()
    with reporting.progress() as progress:
        manifests = inputs.load(paths, reading, progress)
    reporting.warn_about(manifests)
    if manifests.warnings or not manifests.inputs:
        reporting.fail("the input is incomplete" if manifests.warnings else "the input contains no objects")
    return in_path_order(manifests.inputs, paths)


async def _conclude(section: LiveSection, simulation: Simulation | None, trace_file: Path | None, status: int) -> int:
    """Report what the server saw if the command has failed, or else only the caveats. Return the exit status."""
    if status != 0:
        capture = await section.capture(has_failed=True)
        if status not in _NOT_STARTED or capture.summarize().topics:
            _explain(section, capture, trace_file)
        if 0 < status < _NOT_STARTED[0] and (advice := advice_without_requests()) and not await section.has_requests():
            _report(advice)
        return status
    lines = summary.render_caveats(await section.caveats())
    if trace_file and simulation and simulation.programs:
        capture = await section.capture()
        section.close_file_with(capture)
        lines += files.save_logs(files.log_directory(trace_file), capture.logs)
    for line in lines:
        _report(line)
    if simulation and simulation.programs and not simulation.has_matched_program():
        reporting.warn("crdkit run: no container had an image that --exec names, so none of the programs was run")
        return 1
    return status


def _explain(section: LiveSection, capture: Capture, trace_file: Path | None) -> None:
    """Print the summary unless tests have printed theirs, and save the logs and the trace.

    The server itself writes the trace to ``trace_file``.
    """
    section.close_file_with(capture)
    path = trace_file or files.default_path(time.time(), os.getpid())
    try:
        if not trace_file:
            files.append(path, capture.lines)
        elif not section.has_file:
            files.replace(path, capture.lines)
        directory = files.log_directory(path)
        footer = files.save_logs(directory, capture.logs) or files.log_location(directory, capture.logs)
        footer.append(files.location(path))
    except OSError as error:
        footer = [files.failure(path, error)]
    sections = parse(capture.lines)
    if endpoint.was_asked(sections):
        for line in footer:
            _report(escaping.terminal(line))
    else:
        _report("\n".join([TITLE, *summary.render(summary.summarize(sections), footer)]))


async def _prepare(
    server: Server, simulation: Simulation | None, manifests: Sequence[Input], local: LocalWebhooks | None
) -> bool:
    """Install the manifests. Return whether the command can run, after reporting why if it cannot."""
    if local:
        local.is_expected = False  # A --data-dir may have the webhook configurations already.
    try:
        await _install(server, simulation, manifests)
    except Rejected as error:
        if str(error):
            _warn(str(error))
        reporting.warn("crdkit: not all manifests could be applied, so the command was not run")
        return False
    except NotReady as error:
        _warn(f"the programs cannot become ready, so the command was not run:\n{error}")
        return False
    finally:
        if local:
            local.is_expected = True
        if simulation:
            for line in simulation.setup_warnings:
                _warn(f"warning: {line}")
    return True


class _Installer(Installer):
    """Prints the findings about the manifests, and stops after a step with an error."""

    def __init__(self, registry: Registry, simulation: Simulation | None) -> None:
        super().__init__(registry, simulation)
        self.applier = Applier(registry, FieldValidation.STRICT, webhooks=True)

    @override
    async def send(self, documents: Sequence[Document]) -> list[JsonObject]:
        report, _ = await self.applier.send([Input(document.file, document) for document in documents])
        _check(report)
        return list(report.objects.values())

    @override
    def announce(self, message: str) -> None:
        _warn(message)


async def _install(server: Server, simulation: Simulation | None, manifests: Sequence[Input]) -> None:
    """Install the manifests, print their findings, and wait for the programs. Raises `Rejected` or `NotReady`."""
    installer = _Installer(server.registry, simulation)
    syntax_errors, _ = await installer.applier.send(
        [item for item in manifests if not isinstance(item.document, Document)]
    )
    _check(syntax_errors)
    if simulation and simulation.programs:
        simulation.has_new_programs = True  # A --data-dir may have their pods already.
    await installer.install(installer.steps(list(objects(manifests))))
    if simulation and simulation.programs:
        await wait_for_programs(simulation)


def _warn(message: str) -> None:
    reporting.warn(f"crdkit run: {message}")


def _check(report: Report) -> None:
    """Print the findings about some manifests. Raises `Rejected`, without a message, unless all were applied."""
    if report.findings:
        reporting.write(formats.render(report, formats.Output.TEXT), err=True)
    if any(cause.reason is Reason.NO_CRD for cause in report.skip_reasons.values()):
        reporting.warn("crdkit: name the missing CRDs as more manifests, or leave the objects out with --exclude")
    if report.skip_reasons or any(finding.severity is Severity.ERROR for finding in report.findings):
        raise Rejected(failure(400, "BadRequest", ""))


async def _run_command(command: Sequence[str], address: Address, in_cluster: bool | None, settings: Settings) -> int:
    kubeconfig = address.kubeconfig.absolute()
    environment = os.environ | (python_site_variables() if in_cluster is None else {})
    temporary = None if settings.options["data_dir"] else kubeconfig.parent
    if local := settings.local_webhooks:
        # A --data-dir would keep what the command leaves behind, such as the build of a `go run` that is stopped.
        temporary = temporary or serving.temporary_directory()
        environment[SYSTEM.temporary_variable] = str(local.copy_temporary(temporary / "tmp"))
    if in_cluster and (account := write_service_account(str(kubeconfig))):
        account_files, variables = account
        staging = Path(tempfile.mkdtemp(dir=kubeconfig.parent))
        command = isolated(staging, command, variables, [Mount(account_files, SERVICE_ACCOUNT)], inherits=True)
    remove_discovery_file(address.url)  # An earlier server may have had this port.
    return await run_in_foreground(command, environment, temporary=temporary, kubeconfig=str(kubeconfig))
