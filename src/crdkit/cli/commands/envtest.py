"""``crdkit envtest``: run an operator's tests with crdkit in place of kube-apiserver and etcd."""

import functools
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, Final

import click

from crdkit.apiserver.directories import default_cache_directory
from crdkit.cli import options, project_release, reporting, server_options
from crdkit.options.declarations import OPTIONS, EntryPoint, options_of
from crdkit.options.syntax import output_path

_OWN_FLAGS: Final = ("--path", "--allow-unused")


@click.command(
    cls=options.WrapperCommand,
    common="--path --simulate --controllers --kube-version",
    epilog=options.examples(
        "envtest -- go test ./...",
        "envtest --kube-version 1.34 --controllers -- make test",
        "envtest --simulate -- go test ./...",
        "envtest --kube-version 1.34.1 -- mvn test",
        "envtest --path",
    ),
)
@click.option(
    "--path",
    "print_path",
    is_flag=True,
    help="Print a directory for KUBEBUILDER_ASSETS or KUBE_API_TEST_DIR, and exit. Its file env has the variables "
    "for an IDE.",
)
@click.option("--allow-unused", is_flag=True, help="Do not fail if COMMAND never starts an API server.")
@server_options.separate_options(
    EntryPoint.ENVTEST,
    kube_version={
        "type": str,
        "metavar": "VERSION",
        "default": None,
        "help": "Kubernetes version to emulate, such as 1.34 or 1.34.1, in any form that setup-envtest accepts.  "
        f"{project_release.DEFAULT_HELP}",
    },
    controllers={"help": f"{OPTIONS['controllers'].help}  [default: off as in envtest, except with --simulate]"},
)
def envtest(
    *,
    print_path: bool,
    allow_unused: bool,
    kube_version: str | None,
    controllers: bool | None,
    command: Sequence[str],
    **values: Any,
) -> None:
    """Run envtest or fabric8 kube-api-test suites with crdkit in place of kube-apiserver and etcd.

    The server options apply to every server that the tests start. The exit status is that of COMMAND, or 1
    if it succeeds without starting crdkit. After a failure, crdkit prints what the servers saw.

    COMMAND does not find your own clusters, unless you set the variable CRDKIT_ALLOW_REAL_CLUSTER to 1.
    """
    reporting.require_unix("envtest")
    from crdkit.testing.envtest import assets, ide, runner  # noqa: PLC0415 (needs fcntl)

    if print_path == bool(command):
        raise click.UsageError("expected either --path or a command after --, as in: crdkit envtest -- go test ./...")
    if print_path:
        options.reject_unused("needs a command", "trace_file", "allow_unused")
    simulates = bool(values["simulate"] or values["simulation_rules"])
    has_controllers = simulates if controllers is None else controllers
    _check_own_options(values | {"kube_version": None, "controllers": has_controllers})
    given = [argument for argument in click.get_current_context().meta["arguments"] if argument not in _OWN_FLAGS]
    version = project_release.find(kube_version, command)
    project_release.announce(version.text, version.source)
    arguments = list(_server_arguments(given))
    if controllers is None:
        arguments.append("--controllers" if simulates else "--no-controllers")
    stand_ins = assets.Assets(version.text, arguments)
    try:
        if print_path:
            directory = stand_ins.install(default_cache_directory() / "envtest")
            ide.write_variables(directory)
            click.echo(directory)
        else:
            report = functools.partial(reporting.write, err=True)
            trace_file = values["trace_file"] and values["trace_file"].absolute()
            status = runner.run(command, stand_ins, report, allow_unused=allow_unused, trace_file=trace_file)
            reporting.exit_with(status)
    except OSError as error:
        raise click.ClickException(f"{error.filename}: {error.strerror}" if error.filename else str(error)) from error


def _check_own_options(values: dict[str, Any]) -> None:
    """Validate the options that kube-apiserver does not have. The others may need a flag that the suite passes."""
    own = [option for option in options_of(EntryPoint.ENVTEST) if EntryPoint.KUBE_APISERVER not in option.where]
    server_options.take(values, [option.name for option in own])


def _server_arguments(arguments: Sequence[str]) -> Iterator[str]:
    """Yield the arguments for the servers, without ``--kube-version`` and ``--trace-file``.

    File names are made absolute, since Go runs each package's tests in its own directory.
    """
    names = {option.flag: option.syntax.path for option in OPTIONS.values() if option.syntax.path}
    remaining = iter(arguments)
    for argument in remaining:
        name, equals, value = argument.partition("=")
        if name in ("--kube-version", "--trace-file"):
            if not equals:
                next(remaining)
        elif name in names:
            to_path = output_path if names[name] == "output" else Path
            yield f"{name}={to_path(value if equals else next(remaining)).absolute()}"
        else:
            yield argument
