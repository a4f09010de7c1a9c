"""Start-up code that ``crdkit ui`` and ``crdkit serve --ui`` share."""

from __future__ import annotations

from pathlib import Path

import click

from crdkit.console.run import Console
from crdkit.console.sessions import CODE_LIFETIME_SECONDS
from crdkit.console.watched_files import WatchedFiles
from crdkit.server.directories import ADMIN_TOKEN


def create(port: int, port_option: str, files: WatchedFiles | None = None) -> Console:
    """Create the web console on ``port``, and close it when the current CLI command ends.

    If the port is unavailable, the error tells the user to pick another with ``port_option``, such as ``--port``.
    """
    try:
        console = Console(port, files)
    except OSError as error:
        message = f"cannot serve the console on port {port}: {error.strerror}; choose another with {port_option}"
        raise click.ClickException(message) from error
    click.get_current_context().call_on_close(console.close)
    return console


def instructions(console: Console, data_directory: Path) -> str:
    """Return the start-up message that tells the user how to sign in to the web console, with a one-time link."""
    return f"""Console: {console.sign_in_url()}
  The link signs you in once, within {CODE_LIFETIME_SECONDS // 60} minutes.
  After that, use the token in {data_directory / ADMIN_TOKEN}

"""
