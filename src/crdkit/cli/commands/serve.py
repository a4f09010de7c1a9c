"""``crdkit serve``: run the API server."""

from __future__ import annotations

# ruff: noqa: PLC0415 (the certificate is generated while the server is imported)
import contextlib
import errno
import gc
import json
import shlex
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, Final

import click

from crdkit.cli import options, shell
from crdkit.cli.cluster_flags import cluster_flags
from crdkit.cli.etcd import etcd_options
from crdkit.server.directories import ADMIN_TOKEN, CERTIFICATES, default_data_directory, write_private
from crdkit.server.malloc import tune_malloc

if TYPE_CHECKING:
    from crdkit.console.run import Console
    from crdkit.server.http.tls import ServingCertificate
    from crdkit.server.run import Address
    from crdkit.server.settings import Settings

_EXAMPLES: Final = options.examples(
    "serve",
    "serve --memory --port 0 --ready-file server.json",
    "serve --tls-cert-file tls.crt --tls-private-key-file tls.key",
)


@click.command(epilog=_EXAMPLES)
@click.option("--host", default="127.0.0.1", show_default=True, help="Address to listen on.")
@click.option(
    "--port", default=6443, show_default=True, type=click.IntRange(0, 65535), help="Port; 0 picks a free one."
)
@click.option("--http", is_flag=True, help="Serve without TLS. kubectl and client-go send no token over plain HTTP.")
@click.option(
    "--tls-cert-file",
    type=options.INPUT_FILE,
    help="PEM serving certificate, followed by its CA certificates.  [default: generated in the data directory]",
)
@click.option(
    "--tls-private-key-file", type=options.INPUT_FILE, help="Unencrypted PEM private key for --tls-cert-file."
)
@options.data_dir
@click.option("--memory", is_flag=True, help="Store objects in memory only; they are lost on exit.")
@click.option(
    "--unsafe-no-fsync", is_flag=True, help="Do not flush writes to disk. A power failure can corrupt the data."
)
@etcd_options
@click.option("--etcd-shared", is_flag=True, help="Share etcd with a real cluster, and leave compaction to it.")
@click.option(
    "--event-ttl",
    default="1h",
    show_default=True,
    metavar="DURATION",
    help="How long to keep an Event after its last write, such as 30m; 0 keeps Events forever.",
)
@click.option(
    "--token-file", type=options.INPUT_FILE, help='CSV file of additional users: token,user,uid,"group1,group2".'
)
@click.option(
    "--client-ca-file",
    type=options.INPUT_FILE,
    help="CA bundle for verifying client certificates. CN is the user name and O lists the groups.",
)
@click.option(
    "--authorization-mode",
    default="RBAC",
    show_default=True,
    type=click.Choice(["RBAC", "AlwaysAllow"]),
    help="How requests are authorized.",
)
@options.kube_version
@click.option(
    "--controllers/--no-controllers",
    default=None,
    help="Run controllers such as garbage collection and namespace deletion.  [default: on, except with --etcd-shared]",
)
@click.option(
    "--publish-root-ca/--no-publish-root-ca",
    default=True,
    show_default=True,
    help="Keep the ConfigMap kube-root-ca.crt in every namespace, if controllers run.",
)
@click.option("--simulate", is_flag=True, help="Give workloads pods and make them ready, without running containers.")
@cluster_flags
@options.services
@click.option(
    "--conversion-batch-size",
    default=1,
    show_default=True,
    type=click.IntRange(1, 10_000),
    help="Number of objects per conversion webhook call. kube-apiserver sends one.",
)
@click.option(
    "--shutdown-timeout",
    default=30,
    show_default=True,
    type=click.IntRange(0),
    metavar="SECONDS",
    help="How long requests may take to finish after SIGTERM.",
)
@click.option(
    "--fault-injection", is_flag=True, help="For tests: let administrators inject faults and read recorded requests."
)
@click.option("--ui", is_flag=True, help="Also serve the web console. It listens on loopback only, whatever --host is.")
@click.option("--ui-port", type=click.IntRange(0, 65535), help="Port of the web console.  [default: a free one]")
@click.option("--access-log", is_flag=True, help="Log each request to standard error.")
@click.option("--audit-log-path", type=options.FILE, help="Write an audit log, which `crdkit versions` can read.")
@click.option(
    "--runtime-config",
    multiple=True,
    metavar="GROUP/VERSION=BOOL",
    help="Enable or disable an optional built-in API, such as storagemigration.k8s.io/v1beta1.",
)
@click.option("--ready-file", type=options.FILE, help="Write the --json output to this file when the server is ready.")
@click.option("--json", "as_json", is_flag=True, help="Print the URL, token and kubeconfig path as one line of JSON.")
def serve(*, ready_file: Path | None, as_json: bool, **values: Any) -> None:
    """Run a Kubernetes API server for CRDs and custom resources."""
    gc.disable()  # imports create no garbage; `run` enables collection again
    flags = SimpleNamespace(**values)
    with _removing(ready_file), _reporting_errors(f"{flags.host}:{flags.port}"):
        _check_combinations(flags)
        settings = _settings(flags)
        from crdkit.server.process import run

        console = _create_console(flags.ui_port or 0) if flags.ui else None
        run(
            settings,
            lambda address: _announce(address, settings, console, ready_file, as_json=as_json),
            console.serve if console else None,
        )


def _create_console(port: int) -> Console:
    from crdkit.cli import web_console

    return web_console.create(port, "--ui-port")


def _check_combinations(flags: SimpleNamespace) -> None:
    if flags.memory and flags.etcd:
        raise click.UsageError("--memory and --etcd-endpoints are mutually exclusive")
    if flags.ui_port is not None and not flags.ui:
        raise click.UsageError("--ui-port needs --ui")
    if flags.etcd_shared and not flags.etcd:
        raise click.UsageError("--etcd-shared needs --etcd-endpoints")
    if flags.simulate and flags.etcd_shared:
        raise click.UsageError("--simulate cannot be used with --etcd-shared")
    if bool(flags.tls_cert_file) != bool(flags.tls_private_key_file):
        raise click.UsageError("--tls-cert-file and --tls-private-key-file must be used together")
    if flags.http and (flags.tls_cert_file or flags.client_ca_file):
        raise click.UsageError("--http cannot be used with --tls-cert-file or --client-ca-file")


def _settings(flags: SimpleNamespace) -> Settings:
    # --memory has its own default directory, so that it does not overwrite the kubeconfig of a persistent server.
    directory = (flags.data_dir or default_data_directory() / ("memory" if flags.memory else "")).absolute()
    shared_directory = bool(flags.memory or flags.etcd) and not _try_lock(directory)
    certificate = _certificate(flags, directory)  # first, so that it is generated during the imports below
    from crdkit.auth.authentication import TokenFileError, read_token_file
    from crdkit.resources.admission_plugins.plugins import PluginNameError, check_plugin_names
    from crdkit.scheme.runtime_config import RuntimeConfig
    from crdkit.server.settings import Settings
    from crdkit.webhooks.services import ServiceResolver

    try:
        tokens = read_token_file(flags.token_file) if flags.token_file else {}
        check_plugin_names(flags.cluster)
    except (TokenFileError, PluginNameError) as error:
        raise click.ClickException(str(error)) from error
    return Settings(
        directory=directory,
        shared_directory=shared_directory,
        host=flags.host,
        port=flags.port,
        certificate=certificate,
        client_ca_file=flags.client_ca_file,
        tokens=tokens,
        rbac=flags.authorization_mode == "RBAC",
        in_memory=flags.memory,
        fsync=not flags.unsafe_no_fsync,
        etcd=replace(flags.etcd, compacts=not flags.etcd_shared) if flags.etcd else None,
        event_ttl=_event_ttl(flags.event_ttl),
        kube=flags.kube_version,
        apis=options.parsed("--runtime-config", RuntimeConfig.parse, flags.runtime_config),
        controllers=not flags.etcd_shared if flags.controllers is None else flags.controllers,
        simulate=flags.simulate,
        publish_root_ca=flags.publish_root_ca,
        services=options.parsed("--service-resolver", ServiceResolver.parse, flags.services),
        conversion_batch_size=flags.conversion_batch_size,
        cluster=flags.cluster,
        shutdown_timeout=flags.shutdown_timeout,
        fault_injection=flags.fault_injection,
        access_log=flags.access_log,
        audit_log=flags.audit_log_path,
    )


def _event_ttl(value: str) -> float:
    from crdkit.gocompat import duration

    with contextlib.suppress(duration.DurationError):
        if (nanoseconds := duration.parse(value)) >= 0:
            return nanoseconds / 1e9
    raise click.BadParameter(f"expected a duration such as 90s, 30m or 1h, got {value!r}", param_hint="--event-ttl")


def _try_lock(directory: Path) -> bool:
    """Lock the data directory until the command ends. Return False if another server holds the lock."""
    from crdkit.storage.errors import DirectoryInUse
    from crdkit.storage.lock import DirectoryLock

    directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    try:
        click.get_current_context().call_on_close(DirectoryLock(directory).release)
    except DirectoryInUse:
        return False
    except OSError as error:
        raise OSError(error.errno, error.strerror, error.filename or str(directory)) from error
    return True


def _certificate(flags: SimpleNamespace, directory: Path) -> ServingCertificate | None:
    from crdkit.server.http.tls import GeneratedCertificate, ProvidedCertificate

    if flags.http:
        return None
    if flags.tls_cert_file:
        return ProvidedCertificate(flags.tls_cert_file, flags.tls_private_key_file)
    certificate = GeneratedCertificate(directory / CERTIFICATES, flags.host)
    tune_malloc()  # before the next line starts a thread
    certificate.prepare()
    return certificate


@contextlib.contextmanager
def _removing(ready_file: Path | None) -> Iterator[None]:
    """Delete the ``--ready-file`` before and after a ``with`` block, so that it never describes a stopped server."""
    if ready_file is None:
        yield
        return
    if not ready_file.parent.is_dir():
        raise click.BadParameter(f"directory {ready_file.parent} does not exist", param_hint="--ready-file")
    try:
        ready_file.unlink(missing_ok=True)
    except OSError as error:
        raise click.BadParameter(f"{ready_file}: {error.strerror}", param_hint="--ready-file") from error
    try:
        yield
    finally:
        with contextlib.suppress(OSError):
            ready_file.unlink()


@contextlib.contextmanager
def _reporting_errors(host_port: str) -> Iterator[None]:
    """Turn storage and system errors into one-line messages."""
    from crdkit.storage.errors import DirectoryInUse, StorageError

    try:
        yield
    except DirectoryInUse as error:
        raise click.ClickException(f"{error}; choose another with --data-dir") from error
    except StorageError as error:
        raise click.ClickException(str(error)) from error
    except OSError as error:
        if error.filename:
            message = f"cannot serve: {error.filename}: {error.strerror}"
        elif error.errno == errno.EADDRINUSE:
            message = f"cannot serve on {host_port}: the address is in use; choose another with --port (0 for any)"
        else:
            message = f"cannot serve on {host_port}: {error.strerror or error}"
        raise click.ClickException(message) from error


def _announce(
    address: Address, settings: Settings, console: Console | None, ready_file: Path | None, *, as_json: bool
) -> None:
    details = {"url": address.url, "token": address.token, "kubeconfig": str(address.kubeconfig)}
    if console:
        details["console"] = console.sign_in_url()
    line = json.dumps(details, separators=(",", ":"))
    click.echo(line if as_json else _banner(address, settings, console))
    if ready_file is not None:
        write_private(ready_file, f"{line}\n".encode())


def _banner(address: Address, settings: Settings, console: Console | None) -> str:
    sign_in = ""
    if console:
        from crdkit.cli import web_console

        sign_in = web_console.instructions(console, settings.directory)
    if settings.certificate or not settings.rbac:
        next_steps = f"""  {shell.export("KUBECONFIG", address.kubeconfig)}
  kubectl apply -f your-crd.yaml
  kubectl get crds"""
    else:
        token_file = shlex.quote(str(settings.directory / ADMIN_TOKEN))
        next_steps = f"""  curl -H "Authorization: Bearer $(cat {token_file})" {address.url}/apis
kubectl sends no token over plain HTTP, so it needs --authorization-mode AlwaysAllow."""
    storage = "memory" if settings.in_memory else settings.etcd or settings.directory
    return f"""Serving Kubernetes {settings.kube} on {address.url}, storing objects in {storage}.

{sign_in}Kubeconfig: {address.kubeconfig}

Try this in another terminal:
{next_steps}

Press Ctrl-C to stop.
"""
