"""Finds out from owners and modes whether other users can change a directory."""

import grp
import os
import pwd
import stat
from pathlib import Path
from typing import Final

_UNMAPPED: Final = 65534
"""The owner that Linux shows for a user who has no ID in this user namespace."""


def is_shared(directory: Path) -> bool:
    """Return whether another user could write in a directory, or put another one in its place."""
    try:
        real = Path(os.path.realpath(directory))
        above_home = Path(os.path.realpath(os.path.expanduser("~"))).parents  # noqa: PTH111 (it never fails)
        for parent in {*directory.absolute().parents, *real.parents}:
            # In a user namespace, root cannot be told from others. Whoever owns these can replace any file of the user.
            owners = (0, _UNMAPPED) if parent in above_home else (0,)
            if _others_can_write(parent, owners, tolerates_sticky=True):
                return True
        paths = [directory, real]
        if directory.stat().st_mode & (stat.S_IXGRP | stat.S_IXOTH):
            paths += directory.rglob("*")
        return any(map(_others_can_write, paths))
    except OSError:
        return True


def _others_can_write(path: Path, owners: tuple[int, ...] = (0,), *, tolerates_sticky: bool = False) -> bool:
    """Return whether a user apart from ``owners`` can change a file. With the sticky bit, they can only add."""
    status = path.lstat()
    if status.st_uid not in (*owners, os.geteuid()):
        return True
    if stat.S_ISLNK(status.st_mode) or (tolerates_sticky and status.st_mode & stat.S_ISVTX):
        return False
    if status.st_mode & stat.S_IWGRP and not _is_private_group(status.st_gid):
        return True
    return bool(status.st_mode & stat.S_IWOTH)


def _is_private_group(number: int) -> bool:
    """Return whether a group is the user's own, to which many systems give write access by default."""
    try:
        user = pwd.getpwuid(os.geteuid()).pw_name
        group = grp.getgrgid(number)
    except KeyError:
        return False
    return group.gr_name == user and set(group.gr_mem) <= {user}
