"""Distinguishes a path that leads to nothing from one that cannot be looked up.

`Path.exists` and its relatives return False for both. A program that skips missing files would then skip one in a
directory that it may not enter, and go on with other settings or fewer inputs than the user has given.
"""

import errno
import glob
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

_ABSENT: Final = frozenset([errno.ENOENT, errno.ENOTDIR, errno.ELOOP, errno.ENAMETOOLONG, errno.EINVAL])
"""The errors of a path that leads to nothing. The last is for a name that Windows does not allow."""


def problem(path: Path) -> str:
    """Return why it is unknown what a path leads to, such as ``Permission denied``, or else the empty string."""
    try:
        path.stat()
    except OSError as error:
        return "" if error.errno in _ABSENT else error.strerror or str(error)
    except ValueError:  # No name has a null byte.
        return ""
    return ""


def closed_directories(pattern: str, root: Path = Path(), *, recursive: bool = False) -> Iterator[str]:
    """Yield the directories in which `glob.glob` may miss matches of a pattern, since it may not look into them."""
    parts = Path(pattern).parts
    for index, part in enumerate(parts):
        is_listed = glob.has_magic(part) or "**" in parts[index - 1 : index]
        for name in glob.iglob(f"{Path(*parts[:index])}{os.sep}", root_dir=root, recursive=recursive):  # noqa: PTH207
            if not os.access(root / name, os.X_OK | (os.R_OK if is_listed else 0)):
                yield str(Path(name))


def may_exist(path: Path) -> bool:
    """Return whether a path exists or cannot be looked up. In the second case, reading it reports the cause."""
    return path.exists() or bool(problem(path))


def may_be_file(path: Path) -> bool:
    """Return whether a path is a regular file or cannot be looked up, in which case reading it reports the cause."""
    return path.is_file() or bool(problem(path))
