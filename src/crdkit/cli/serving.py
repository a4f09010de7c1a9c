"""Start-up code that the commands which run a server share."""

# ruff: noqa: PLC0415 (the certificate is generated while the server is imported)
from __future__ import annotations

import contextlib
import errno
import gc
import os
import tempfile
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final, cast

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.directories import ADMIN_TOKEN, CERTIFICATES, NoHomeDirectory, default_data_directory
from crdkit.apiserver.storage.etcd.settings import EtcdSettings
from crdkit.apiserver.trace.entries import AnyEntry, Category, Note
from crdkit.options.declarations import Options
from crdkit.options.values import InvalidOption
from crdkit.system import SYSTEM

if TYPE_CHECKING:
    from crdkit.apiserver.conversion.responder import Responder
    from crdkit.apiserver.http.tls import ServingCertificate
    from crdkit.apiserver.run import Address, Server
    from crdkit.apiserver.settings import Settings
    from crdkit.console.run import Console
    from crdkit.console.watched_files import WatchedFiles
    from crdkit.simulation.components import SimulatedComponents
    from crdkit.simulation.simulation import Simulation

DEFAULT_PORT: Final = 6443
_MAX_REPORTED: Final = 10


@contextlib.contextmanager
def configured(flags: Options, kube: KubeVersion, *, temporary: bool = False) -> Iterator[Settings]:
    """Provide the settings for the server that a ``with`` block runs, and report its errors in one line.

    Unless the options say otherwise, a ``temporary`` server takes a free port and leaves no objects or files behind.
    """
    gc.disable()  # Imports create no garbage, and the server enables collection again.
    if flags["port"] is None:
        flags["port"] = 0 if temporary else DEFAULT_PORT
    if flags["local_webhooks"] and flags["local_webhooks"] in (flags["port"], flags["ui_port"]):
        raise click.BadParameter("crdkit itself would listen on that port", param_hint="--local-webhooks")
    with _reporting_errors(f"{flags['host']}:{flags['port']}"):
        if not flags["data_dir"] and (temporary or (flags["memory"] and not _has_default_directory())):
            flags["memory"] = True
            directory = temporary_directory()
        else:
            directory = _locked_directory(flags)
        with _settings(flags, kube, directory.absolute()) as settings:
            yield settings


def _has_default_directory() -> bool:
    """Return whether a server that stores objects in memory can keep its other files in the user's data directory."""
    try:
        directory = default_data_directory() / "memory"
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    except OSError:
        return False
    return os.access(directory, os.W_OK)


@contextlib.contextmanager
def _settings(flags: Options, kube: KubeVersion, directory: Path) -> Iterator[Settings]:
    """Provide the settings for a server that keeps its files in ``directory``, and report invalid names and tokens."""
    certificate = _certificate(flags, directory)  # first, so that it is generated during the imports below
    from crdkit.apiserver.auth.authentication import TokenFileError
    from crdkit.apiserver.controllers.garbage_collection.collector import REACTION_SECONDS
    from crdkit.apiserver.local_webhooks import LocalWebhooks
    from crdkit.apiserver.resources.admission_plugins.plugins import PluginNameError, check_plugin_names
    from crdkit.apiserver.settings import Settings

    try:
        check_plugin_names(flags, kube)
        yield Settings(
            options=flags,
            directory=directory,
            certificate=certificate,
            kube=kube,
            components=_simulated_components(flags) if flags["simulate"] else None,
            local_webhooks=LocalWebhooks(flags["local_webhooks"], directory) if flags["local_webhooks"] else None,
            conversion=_responder(flags["using"]) if flags["using"] else None,
            collection_delay=REACTION_SECONDS,
        )
    except (TokenFileError, PluginNameError) as error:
        raise click.ClickException(str(error)) from error
    except InvalidOption as error:
        raise click.BadParameter(error.reason, param_hint=error.option.flag) from error


def _responder(reference: str) -> Responder:
    from crdkit.apiserver.conversion.responder import Responder
    from crdkit.cli.conversion import import_function

    return Responder(import_function(reference))


def _simulated_components(flags: Options) -> SimulatedComponents:
    from crdkit.simulation.components import SimulatedComponents

    return SimulatedComponents(flags)


def temporary_directory() -> Path:
    """Return a new private directory, which is deleted when the current command ends."""
    return Path(click.get_current_context().with_resource(tempfile.TemporaryDirectory(prefix="crdkit-")))


def _locked_directory(flags: Options) -> Path:
    """Return the data directory, which no other server can use until the command ends. Raises `DirectoryInUse`."""
    from crdkit.apiserver.storage.errors import DirectoryInUse
    from crdkit.apiserver.storage.lock import DirectoryLock

    # --memory has its own default, so that it can run beside a persistent server.
    directory = (flags["data_dir"] or default_data_directory() / ("memory" if flags["memory"] else "")).absolute()
    directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    try:
        click.get_current_context().call_on_close(DirectoryLock(directory).release)
    except DirectoryInUse:
        if flags["data_dir"] or not flags["memory"]:
            raise
        return temporary_directory()
    except OSError as error:
        raise OSError(error.errno, error.strerror, error.filename or str(directory)) from error
    return directory


def _certificate(flags: Options, directory: Path) -> ServingCertificate | None:
    from crdkit.apiserver.http.tls import GeneratedCertificate, ProvidedCertificate

    if flags["http"]:
        return None
    if flags["tls_cert_file"] and flags["tls_private_key_file"]:
        return ProvidedCertificate(Path(flags["tls_cert_file"]), Path(flags["tls_private_key_file"]))
    certificate = GeneratedCertificate(directory / CERTIFICATES, flags["host"])
    SYSTEM.tune_malloc()  # before the next line starts a thread
    certificate.prepare()
    return certificate


@contextlib.contextmanager
def _reporting_errors(host_port: str) -> Iterator[None]:
    """Turn storage and system errors into one-line messages."""
    from crdkit.apiserver.storage.errors import DirectoryInUse, StorageError

    try:
        yield
    except DirectoryInUse as error:
        raise click.ClickException(f"{error}; choose another with --data-dir") from error
    except (StorageError, NoHomeDirectory) as error:
        raise click.ClickException(str(error)) from error
    except OSError as error:
        if error.filename:
            message = f"cannot serve: {error.filename}: {error.strerror}"
        elif error.errno == errno.EADDRINUSE:
            message = f"cannot serve on {host_port}: the address is in use; choose another with --port (0 for any)"
        else:
            message = f"cannot serve on {host_port}: {error.strerror or error}"
        raise click.ClickException(message) from error


def with_trace(settings: Settings, report: Callable[[str], object] | None = None) -> Settings:
    """Return the settings with a trace. ``report`` gets a line at once for what a test would wait for in vain."""
    from crdkit.apiserver.trace.trace import Trace
    from crdkit.testing.traces.endpoint import SummaryHandler

    trace = Trace()
    if report is not None:
        trace.listeners.append(partial(_report_if_blocked, report, set()))
    return replace(settings, trace=trace, handlers=[partial(SummaryHandler, simulation_of(settings))])


def _report_if_blocked(report: Callable[[str], object], reported: set[str], entry: AnyEntry) -> None:
    if not isinstance(entry, Note) or entry.category is not Category.BLOCKED:
        return
    if entry.message not in reported and len(reported) < _MAX_REPORTED:
        from crdkit.cli import reporting  # It loads much of the checkers, which a plain server never needs.

        reported.add(entry.message)
        report(reporting.printable(f"warning: {entry.subject}: {entry.message}"))


def simulation_of(settings: Settings) -> Simulation | None:
    """Return the simulation of a server that `configured` has set up, or None if it simulates no cluster."""
    components = cast("SimulatedComponents | None", settings.components)
    return components.simulation if components else None


async def prepare_local_webhooks(server: Server, settings: Settings) -> None:
    """With ``--local-webhooks``, let a server accept the manifests that are written for cert-manager."""
    if settings.local_webhooks:
        from crdkit.cli import companion_crds

        await companion_crds.install(server.registry)


def create_console(port: int | None, files: WatchedFiles | None = None) -> Console:
    """Create the web console on ``port``, and close it when the current command ends."""
    from crdkit.console.run import Console

    try:
        console = Console(port or 0, files)
    except OSError as error:
        message = f"cannot serve the console on port {port}: {error.strerror}; choose another with --ui-port"
        raise click.ClickException(message) from error
    click.get_current_context().call_on_close(console.close)
    return console


def introduction(address: Address, settings: Settings, console: Console | None) -> str:
    """Return the start-up message that says where the server listens, and how to sign in to its console."""
    storage = (
        "memory" if settings.options["memory"] else EtcdSettings.from_options(settings.options) or settings.directory
    )
    text = f"Serving Kubernetes {settings.kube} on {address.url}, storing objects in {storage}.\n"
    if console is None:
        return text
    from crdkit.console.sessions import CODE_LIFETIME_SECONDS

    return f"""{text}
Console: {console.sign_in_url()}
  The link signs you in once, within {CODE_LIFETIME_SECONDS // 60} minutes.
  After that, use the token in {settings.directory / ADMIN_TOKEN}
"""
