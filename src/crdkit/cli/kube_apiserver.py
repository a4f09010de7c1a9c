"""The program that envtest starts as ``kube-apiserver``. It translates the flags and runs ``crdkit serve``."""

import sys
from collections.abc import Sequence
from contextlib import ExitStack
from tempfile import TemporaryDirectory

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cli import standard_streams
from crdkit.cli.commands.serve import serve
from crdkit.testing.envtest import apiserver_flags, etcd, flag_aliases
from crdkit.testing.envtest.stand_in import HELP, StandIn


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
    try:
        flags = apiserver_flags.parse(suite_arguments, kube)
        if flags.get("help") or flags.get("version") == "true":
            sys.stdout.write(f"{HELP}\n" if flags.get("help") else f"Kubernetes {kube.git_version}\n")
            return
        served = flag_aliases.emulated_version(flags.get("emulated-version", []), kube, stand_in.report)
        apiserver_flags.check(flags, kube)
        overridden = {option.partition("=")[0] for option in user_options}
        translated = list(apiserver_flags.translate(flags, kube, served, overridden))
    except ValueError as error:
        raise click.ClickException(str(error)) from error
    if served != kube:
        stand_in.report(f"serving Kubernetes {served.release} from --emulated-version")
    with ExitStack() as cleanup:
        options = [*_with_storage(translated, flags["etcd-servers"], cleanup), *user_options]
        if trace_file := stand_in.trace_file():
            options.append(f"--trace-file={trace_file}")
        defaults = {"kube_version": served}
        serve.main(
            options, prog_name="kube-apiserver", standalone_mode=False, obj=stand_in.report, default_map=defaults
        )


def _with_storage(options: list[str], etcd_servers: list[str], cleanup: ExitStack) -> list[str]:
    """Add the options for the suite's etcd. Its stand-in has neither keys nor TLS, so the options for those go."""
    try:
        directory = etcd.find_data_directory(etcd_servers[0])
    except (OSError, ValueError) as error:
        raise click.ClickException(f"cannot reach etcd at {etcd_servers[0]}: {error}") from error
    if directory is not None:
        others = [option for option in options if not option.startswith("--etcd-")]
        return [f"--data-dir={directory}", "--unsafe-no-fsync", *others]
    temporary = cleanup.enter_context(TemporaryDirectory(prefix="crdkit-"))
    return [f"--data-dir={temporary}", f"--etcd-endpoints={','.join(etcd_servers)}", *options]


if __name__ == "__main__":
    with standard_streams.guarded():
        main(sys.argv[1:])
