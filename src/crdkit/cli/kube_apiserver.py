"""The program that envtest starts as ``kube-apiserver``. It translates the flags and runs ``crdkit serve``."""

import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from tempfile import TemporaryDirectory

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cli import standard_streams
from crdkit.cli.commands.serve import serve
from crdkit.options.declarations import OPTIONS
from crdkit.options.syntax import split_lists
from crdkit.testing.envtest import apiserver_flags, etcd, flag_aliases, go_flags
from crdkit.testing.envtest.stand_in import StandIn


def main(arguments: Sequence[str]) -> None:
    """Run crdkit in the role of envtest's kube-apiserver, until SIGTERM.

    ``arguments`` are the Kubernetes version, the user's ``crdkit serve`` options, ``--``, and the test suite's
    kube-apiserver flags.
    """
    stand_in = StandIn("kube-apiserver")
    kube = KubeVersion.parse(arguments[0], lambda _: None)  # crdkit envtest has already printed the warning.
    separator = arguments.index("--")
    try:
        _serve(kube, arguments[1:separator], arguments[separator + 1 :], stand_in)
    except click.ClickException as error:
        stand_in.report(f"error: {error.format_message()}")
        sys.exit(error.exit_code)


def _serve(kube: KubeVersion, user_options: Sequence[str], suite_arguments: Sequence[str], stand_in: StandIn) -> None:
    flags, positional = go_flags.parse(suite_arguments)
    if any(positional):
        raise click.UsageError(f"unexpected arguments: {' '.join(positional)}")

    def ignore(flag: str) -> None:
        stand_in.report(f"ignoring unsupported flag {flag}")

    etcd_servers = split_lists(flags.pop("etcd-servers", []))
    try:
        served = flag_aliases.emulated_version(flags.pop("emulated-version", []), kube, stand_in.report)
        translated = list(apiserver_flags.translate(flags, ignore))
    except ValueError as error:
        raise click.ClickException(str(error)) from error
    if served != kube:
        stand_in.report(f"serving Kubernetes {served.release} from --emulated-version")
    with ExitStack() as cleanup:
        suite_options = [*_storage_options(etcd_servers, cleanup), *translated]
        options = [*_usable_options(suite_options, user_options, stand_in), *user_options]
        if trace_file := stand_in.trace_file():
            options.append(f"--trace-file={trace_file}")
        defaults = {"kube_version": served}
        serve.main(
            options, prog_name="kube-apiserver", standalone_mode=False, obj=stand_in.report, default_map=defaults
        )


def _usable_options(suite_options: Sequence[str], user_options: Sequence[str], stand_in: StandIn) -> Iterator[str]:
    """Yield the suite's options, but report and drop each that needs a missing one. kube-apiserver ignores those."""
    needs = {option.flag: [OPTIONS[name].flag for name in option.needs] for option in OPTIONS.values()}
    present = {argument.partition("=")[0] for argument in (*suite_options, *user_options)}
    for argument in suite_options:
        if missing := [flag for flag in needs[argument.partition("=")[0]] if flag not in present]:
            stand_in.report(f"ignoring {argument}, which has no effect without {missing[0]}")
        else:
            yield argument


def _storage_options(etcd_servers: list[str], cleanup: ExitStack) -> list[str]:
    if not etcd_servers:
        raise click.UsageError("--etcd-servers must be specified")
    try:
        directory = etcd.find_data_directory(etcd_servers[0])
    except (OSError, ValueError) as error:
        raise click.ClickException(f"cannot reach etcd at {etcd_servers[0]}: {error}") from error
    if directory is not None:
        return [f"--data-dir={directory}", "--unsafe-no-fsync"]
    temporary = cleanup.enter_context(TemporaryDirectory(prefix="crdkit-"))
    return [f"--data-dir={temporary}", f"--etcd-endpoints={','.join(etcd_servers)}"]


if __name__ == "__main__":
    with standard_streams.guarded():
        main(sys.argv[1:])
