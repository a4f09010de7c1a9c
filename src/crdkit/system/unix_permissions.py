"""Finds out from owners and modes whether other users can change a directory."""

import grp
import os
import pwd
import stat
from pathlib import Path


def is_shared(directory: Path) -> bool:
    """Return whether another user could write in a directory, or put another one in its place."""
    try:
        real = Path(os.path.realpath(directory))
        for parent in {*directory.absolute().parents, *real.parents}:
            if _others_can_write(parent, tolerates_sticky=True):
                return True
        paths = [directory, real]
        if directory.stat().st_mode & (stat.S_IXGRP | stat.S_IXOTH):
            paths += directory.rglob("*")
        return any(map(_others_can_write, paths))
    except OSError:
        return True


def _others_can_write(path: Path, *, tolerates_sticky: bool = False) -> bool:
    """Return whether a user other than root can change a file. With the sticky bit, as on /tmp, they can only add."""
    status = path.lstat()
    if status.st_uid not in (0, os.geteuid()):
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
