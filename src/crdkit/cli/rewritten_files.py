"""Prints or writes the new content of manifest files, for the commands that have ``--in-place``."""

import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import click

from crdkit.cli import reporting
from crdkit.system import own_files

in_place_option: Final = click.option(
    "--in-place", is_flag=True, help="Modify the files instead of printing the result."
)


def write(file: Path, data: bytes, paths: Sequence[str]) -> None:
    """Replace a file that was found through one of the ``paths`` on the command line. Raises `OSError`.

    Exit if a file in one of those directories is really outside all of them.
    """
    is_below = any(file.is_relative_to(path) for path in paths)
    if is_below and not any(file.resolve().is_relative_to(Path(path).resolve()) for path in paths):
        reporting.fail(f"cannot write {file}: a link leads to it, which crdkit does not follow")
    own_files.write(file, data, own_files.ANY, own_files.PUBLIC)


def print_data(data: bytes, *, is_first: bool) -> None:
    """Print the content of a file as the next part of a YAML stream."""
    if not is_first and not data.startswith(b"---"):
        sys.stdout.buffer.write(b"---\n")
    sys.stdout.buffer.write(data if data.endswith(b"\n") else data + b"\n")
    sys.stdout.buffer.flush()
