"""The program that envtest starts as ``kube-apiserver``. It translates the flags and runs ``crdkit serve``."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from contextlib import ExitStack
from tempfile import TemporaryDirectory
from typing import Final

import click

from crdkit.cli.commands.serve import serve
from crdkit.testing.envtest import apiserver_flags, etcd, go_flags
from crdkit.testing.envtest.stand_in import OLDER_SUITE, StandIn

SHUTDOWN_TIMEOUT_SECONDS: Final = 2
"""A pending request must not delay shutdown: envtest fails a suite whose server takes 20 seconds to stop."""


def main(arguments: Sequence[str]) -> None:
    """Run crdkit in the role of envtest's kube-apiserver, until SIGTERM.

    ``arguments`` are the user's ``crdkit serve`` options, then ``--``, then the test suite's kube-apiserver flags.
    """
    stand_in = StandIn("kube-apiserver")
    separator = arguments.index("--")
    try:
        _serve(arguments[:separator], arguments[separator + 1 :], stand_in)
    except click.ClickException as error:
        stand_in.report(f"error: {error.format_message()}")
        sys.exit(error.exit_code)


def _serve(user_options: Sequence[str], suite_arguments: Sequence[str], stand_in: StandIn) -> None:
    flags, positional = go_flags.parse(suite_arguments)
    if any(positional):
        raise click.UsageError(f"unexpected arguments: {' '.join(positional)}")

    def ignore(flag: str) -> None:
        stand_in.report(f"ignoring unsupported flag {flag}")

    if OLDER_SUITE in user_options:
        apiserver_flags.drop_removed(flags, ignore)
    with ExitStack() as cleanup:
        options = [
            f"--shutdown-timeout={SHUTDOWN_TIMEOUT_SECONDS}s",
            *_storage_options(go_flags.split_lists(flags.pop("etcd-servers", [])), cleanup),
            *apiserver_flags.translate(flags, ignore),
            *(option for option in user_options if option != OLDER_SUITE),
        ]
        serve.main(options, prog_name="kube-apiserver", standalone_mode=False, obj=stand_in.report)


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
    main(sys.argv[1:])
