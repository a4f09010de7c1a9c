"""``crdkit serve``: run the API server."""

from __future__ import annotations

import contextlib
import json
import shlex
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.directories import ADMIN_TOKEN, write_private
from crdkit.cli import options, serving
from crdkit.cli.server_options import server_options
from crdkit.options.declarations import EntryPoint, Options
from crdkit.system import SYSTEM

if TYPE_CHECKING:
    from crdkit.apiserver.run import Address
    from crdkit.apiserver.settings import Settings
    from crdkit.console.run import Console

_ENVTEST_SHUTDOWN_SECONDS: Final = 2
"""A pending request must not delay shutdown: envtest fails a suite whose server takes 20 seconds to stop."""
_EXAMPLES: Final = options.examples(
    "serve",
    "serve --memory --port 0 --ready-file server.json",
    "serve --tls-cert-file tls.crt --tls-private-key-file tls.key",
)


@click.command(cls=options.Command, epilog=_EXAMPLES)
@options.output("json")
@click.option("--ready-file", type=options.FILE, help="Write the JSON output to this file when the server is ready.")
@server_options(EntryPoint.SERVE)
def serve(*, flags: Options, kube_version: KubeVersion, output: str, ready_file: Path | None) -> None:
    """Run a Kubernetes API server for kubectl and operators, with CRDs and the built-in kinds.

    With -o json, it prints its URL, token and kubeconfig path as one line when it is ready.
    """
    report = click.get_current_context().obj  # Only the stand-in for kube-apiserver sets that.
    is_envtest = bool(report)
    with _removing(ready_file), serving.configured(flags, kube_version) as configured:
        from crdkit.apiserver.process import run  # noqa: PLC0415 (the certificate is generated meanwhile)

        settings = configured
        if is_envtest:
            settings = replace(settings, shutdown_timeout=_ENVTEST_SHUTDOWN_SECONDS, trace_is_draft=True)
        console = serving.create_console(flags["ui_port"]) if flags["ui"] else None
        describe = serving.introduction if is_envtest else _banner  # Under envtest, this goes to a test's log.
        run(
            serving.with_trace(settings, report) if console or (is_envtest and flags["trace_file"]) else settings,
            lambda address: _announce(
                address, console, ready_file, None if output == "json" else describe(address, settings, console)
            ),
            console.serve if console else None,
        )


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


def _announce(address: Address, console: Console | None, ready_file: Path | None, text: str | None) -> None:
    """Print ``text``, or else the server's details as JSON, and write those details to the ``--ready-file``."""
    details = {"url": address.url, "token": address.token, "kubeconfig": str(address.kubeconfig)}
    if console:
        details["console"] = console.sign_in_url()
    line = json.dumps(details, separators=(",", ":"))
    click.echo(text or line)
    if ready_file is not None:
        write_private(ready_file, f"{line}\n".encode())


def _banner(address: Address, settings: Settings, console: Console | None) -> str:
    if settings.certificate or not settings.rbac:
        next_steps = f"""  {SYSTEM.export_command("KUBECONFIG", address.kubeconfig)}
  kubectl apply -f your-crd.yaml
  kubectl get crds"""
    else:
        token_file = shlex.quote(str(settings.directory / ADMIN_TOKEN))
        next_steps = f"""  curl -H "Authorization: Bearer $(cat {token_file})" {address.url}/apis
kubectl sends no token over plain HTTP, so it needs --authorization-mode AlwaysAllow."""
    return f"""{serving.introduction(address, settings, console)}
Kubeconfig: {address.kubeconfig}

Try this in another terminal:
{next_steps}

Press Ctrl-C to stop.
"""
