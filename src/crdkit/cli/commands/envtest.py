"""``crdkit envtest``: run a Go or Java operator's tests with crdkit in place of kube-apiserver and etcd."""

from __future__ import annotations

import functools
import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

import click
from click.core import ParameterSource
from typing_extensions import override

from crdkit.cli import options
from crdkit.cli.commands.serve import serve
from crdkit.meta.version import DEFAULT
from crdkit.server.directories import default_cache_directory

_SET_BY_SUITE: Final = frozenset(
    {"host", "port", "http", "tls_cert_file", "tls_private_key_file", "client_ca_file", "data_dir", "etcd_endpoints"}
)


class _WrapperCommand(click.Command):
    """A click command that passes all arguments after ``--``, unparsed, to its function's ``command`` parameter."""

    ignore_unknown_options = True

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        separator = args.index("--") if "--" in args else len(args)
        ctx.params["command"] = args[separator + 1 :]
        return super().parse_args(ctx, args[:separator])


@click.command(
    cls=_WrapperCommand,
    epilog=options.examples(
        "envtest -- go test ./...",
        "envtest --kube-version 1.34 --controllers -- make test",
        "envtest --simulate -- go test ./...",
        "envtest --path",
    ),
)
@click.option("--path", "print_path", is_flag=True, help="Print a directory for KUBEBUILDER_ASSETS and exit.")
@click.option(
    "--kube-version",
    default=str(DEFAULT),
    show_default=True,
    metavar="VERSION",
    help="Kubernetes version to emulate, such as 1.34 or v1.34.3.",
)
@click.option("--controllers", is_flag=True, help="Run garbage collection and namespace deletion, which envtest lacks.")
@click.option("--simulate", is_flag=True, help="Give workloads pods and make them ready. Implies --controllers.")
@click.argument("server_options", nargs=-1, type=click.UNPROCESSED, metavar="[-- COMMAND...]")
def envtest(
    *,
    print_path: bool,
    kube_version: str,
    controllers: bool,
    simulate: bool,
    server_options: Sequence[str],
    command: Sequence[str],
) -> None:
    """Run envtest or fabric8 kube-api-test suites with crdkit in place of kube-apiserver and etcd.

    Options of `crdkit serve` are passed on to every server that the tests start. The exit status is that of COMMAND.
    """
    if os.name != "posix":
        raise click.ClickException("crdkit envtest needs Linux or macOS; on Windows, use WSL")
    from crdkit.envtest import assets, runner  # noqa: PLC0415 (needs fcntl)

    if print_path == bool(command):
        raise click.UsageError("expected either --path or a command after --, as in: crdkit envtest -- go test ./...")
    if simulate:
        server_options = ["--simulate", *server_options]
    parsed = _parse_server_options([f"--kube-version={kube_version}", *server_options])
    controller_option = "--controllers" if controllers or simulate else "--no-controllers"
    stand_ins = assets.Assets(kube_version, [controller_option, *_with_absolute_paths(server_options, parsed)])
    try:
        if print_path:
            click.echo(stand_ins.install(default_cache_directory() / "envtest"))
        else:
            raise SystemExit(runner.run(command, stand_ins, functools.partial(click.echo, err=True)))
    except OSError as error:
        raise click.ClickException(f"{error.filename}: {error.strerror}" if error.filename else str(error)) from error


def _parse_server_options(arguments: list[str]) -> click.Context:
    """Parse options as ``crdkit serve`` will, so that a mistake is reported before any test runs."""
    try:
        context = serve.make_context("serve", arguments)
    except click.UsageError as error:
        raise click.UsageError(error.format_message()) from error
    for option in serve.params:
        if option.name in _SET_BY_SUITE and context.get_parameter_source(option.name) is ParameterSource.COMMANDLINE:
            raise click.UsageError(f"{option.opts[0]} cannot be used here: the test suite chooses it for each server")
    return context


def _with_absolute_paths(arguments: Sequence[str], parsed: click.Context) -> Iterator[str]:
    """Yield the arguments with file names made absolute, since Go runs each package's tests in its own directory."""
    values = [item for value in parsed.params.values() for item in (value if isinstance(value, tuple) else [value])]
    for argument in arguments:
        name, equals, value = argument.partition("=") if argument.startswith("--") else ("", "", argument)
        yield f"{name}{equals}{Path(value).absolute()}" if value and Path(value) in values else argument
