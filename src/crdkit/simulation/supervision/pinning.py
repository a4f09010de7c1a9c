"""Pins a file, so that a program cannot replace it with a symbolic link between a check and its use.

crdkit sets up a container while other containers write to the same volumes. See CVE-2021-30465.
"""

import contextlib
import os
import sys
from collections.abc import Iterator
from pathlib import Path


@contextlib.contextmanager
def pinned(path: Path, within: Path | None = None) -> Iterator[Path]:
    """Yield a path that leads to the same file during the whole block. Raises `OSError` or `ValueError`.

    Symbolic links must end below the directory ``within``. Without that, there must be none.
    """
    with contextlib.ExitStack() as cleanup:
        if sys.platform == "linux":
            descriptor = os.open(path, os.O_PATH)
            cleanup.callback(os.close, descriptor)
            stable = Path(f"/proc/self/fd/{descriptor}")
            location = stable.readlink()
        else:  # Programs are not isolated here, so they gain nothing from a race.
            stable = path.resolve(strict=True)
            location = stable
        if within is None and location != path:
            raise ValueError(f"{path.name!r} is behind a symbolic link in a volume")
        if within is not None and not location.is_relative_to(within):
            raise ValueError(f"the path {path.name!r} leads out of its volume")
        yield stable


def create_directories(path: Path, mode: int | None = None, within: Path | None = None) -> None:
    """Create a directory and its parents where they are missing. ``within`` and the exceptions are as in `pinned`."""
    missing = []
    while not os.path.lexists(path):
        missing.append(path)
        path = path.parent
    for directory in reversed(missing):
        with pinned(directory.parent, within) as parent:
            (parent / directory.name).mkdir(exist_ok=True)  # Another container may be creating it too.
        if mode is not None:
            with pinned(directory, within) as created:
                created.chmod(mode)
