"""``crdkit serve``: run the API server."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shlex
import tempfile
from collections.abc import AsyncIterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.directories import ADMIN_TOKEN
from crdkit.cli import options, serving
from crdkit.cli.server_options import server_options
from crdkit.options.declarations import EntryPoint, Options
from crdkit.system import SYSTEM, own_files, streams

if TYPE_CHECKING:
    from crdkit.apiserver.run import Address, Server
    from crdkit.apiserver.settings import Settings
    from crdkit.console.run import Console

_ENVTEST_SHUTDOWN_SECONDS: Final = 2
"""A pending request must not delay shutdown: envtest fails a suite whose server takes 20 seconds to stop."""
_READY_FILE: Final = re.compile(
    rb'\A\{"url":"[^"]*","token":"[^"]*","kubeconfig":"[^"]*"(?:,"console":"[^"]*")?\}\s*\Z'
)
_EXAMPLES: Final = options.examples(
    "serve",
    "serve --memory --port 0 --ready-file server.json",
    "serve --tls-cert-file tls.crt --tls-private-key-file tls.key",
)


@click.command(
    cls=options.Command, common="--port --memory --data-dir --simulate --kube-version --ui", epilog=_EXAMPLES
)
@options.output("json")
@click.option(
    "--ready-file", type=options.OUTPUT_FILE, help="Write the JSON output to this file when the server is ready."
)
@server_options(EntryPoint.SERVE)
def serve(*, flags: Options, kube_version: KubeVersion, output: str, ready_file: Path | None) -> None:
    """Run a Kubernetes API server for kubectl and operators, with CRDs and the built-in kinds.

    With -o json, it prints its URL, token and kubeconfig path as one line when it is ready.
    """
    report = click.get_current_context().obj  # Only the stand-in for kube-apiserver sets that.
    is_envtest = bool(report)
    if ready_file is not None:
        _check_ready_file(ready_file)
    with contextlib.ExitStack() as cleanup, serving.configured(flags, kube_version) as configured:
        from crdkit.apiserver.process import run  # noqa: PLC0415 (the certificate is generated meanwhile)

        settings = configured
        if is_envtest:
            settings = replace(settings, shutdown_timeout=_ENVTEST_SHUTDOWN_SECONDS, trace_is_part=True)
        console = serving.create_console(flags["ui_port"]) if flags["ui"] else None
        describe = serving.introduction if is_envtest else _banner  # Under envtest, this goes to a test's log.

        def announce(address: Address) -> None:
            line = _details(address, console)
            if output == "json":
                click.echo(line)
            else:
                click.echo(describe(address, settings, console), err=_has_data_on_standard_output(flags, ready_file))
            if is_envtest and console:  # envtest discards the output above.
                report(f"Console: {console.sign_in_url()}")
            if ready_file is not None:
                content = f"{line}\n".encode()
                own_files.write_output(ready_file, content, _READY_FILE)
                cleanup.callback(_remove_ready_file, ready_file, content)

        has_trace = console or is_envtest or flags["trace_file"]
        traced = serving.with_trace(settings, report) if has_trace else settings
        run(traced, announce, partial(_beside_server, settings, console))


@contextlib.asynccontextmanager
async def _beside_server(
    settings: Settings, console: Console | None, server: Server, address: Address
) -> AsyncIterator[None]:
    await serving.prepare_local_webhooks(server, settings)
    async with console.serve(server, address) if console else contextlib.nullcontext():
        yield


def _has_data_on_standard_output(flags: Options, ready_file: Path | None) -> bool:
    """Return whether standard output gets lines of JSON, among which a message for people would be out of place."""
    paths = (flags["audit_log_path"], flags["trace_file"], ready_file)
    return any(streams.named_descriptor(Path(path)) == 1 for path in paths if path)


def _check_ready_file(path: Path) -> None:
    if not (path.parent.is_dir() or streams.is_stream(path)):
        raise click.BadParameter(f"directory {path.parent} does not exist", param_hint="--ready-file")
    try:
        own_files.check_output(path, _READY_FILE)
    except OSError as error:
        raise click.BadParameter(f"{path}: {error.strerror}", param_hint="--ready-file") from error


def _remove_ready_file(path: Path, content: bytes) -> None:
    """Delete the ready file, unless another server has replaced it."""
    with contextlib.suppress(OSError):
        if path.is_file() and not streams.is_stream(path) and path.read_bytes() == content:
            own_files.remove(path, _READY_FILE)


def _details(address: Address, console: Console | None) -> str:
    """Return what a client needs to know about the server, as one line of JSON."""
    details = {"url": address.url, "token": address.token, "kubeconfig": str(address.kubeconfig)}
    if console:
        details["console"] = console.sign_in_url()
    return json.dumps(details, separators=(",", ":"))


def _banner(address: Address, settings: Settings, console: Console | None) -> str:
    if settings.certificate or "AlwaysAllow" in settings.options["authorization_mode"]:
        next_steps = f"""  {SYSTEM.export_command("KUBECONFIG", address.kubeconfig)}
  kubectl apply -f your-crd.yaml
  kubectl get crds"""
    else:
        token_file = shlex.quote(str(settings.directory / ADMIN_TOKEN))
        next_steps = f"""  curl -H "Authorization: Bearer $(cat {token_file})" {address.url}/apis
kubectl sends no token over plain HTTP, so it needs --authorization-mode AlwaysAllow."""
    if local := settings.local_webhooks:
        # Without GOTMPDIR, a `go run` that is stopped would leave its build in the data directory.
        next_steps += f"""

Webhooks are called on port {local.port}. To start your manager with their certificate:
  {SYSTEM.export_command("KUBECONFIG", address.kubeconfig)}
  {SYSTEM.export_command(SYSTEM.temporary_variable, local.temporary)}
  {SYSTEM.export_command("GOTMPDIR", os.environ.get("GOTMPDIR") or tempfile.gettempdir())}
  kubectl apply -k config/default
  make run"""
    return f"""{serving.introduction(address, settings, console)}
Kubeconfig: {address.kubeconfig}

Try this in another terminal:
{next_steps}

Press Ctrl-C to stop.
"""
