"""Gives a container its user, through a user namespace in which that user stands for the one who runs crdkit.

The machine's files take the place of an image, so a program must be able to use them whatever its user is. In such a
namespace it can, and its capabilities have no effect on the machine. See user_namespaces(7).
"""

import contextlib
import os
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final, NamedTuple

assert sys.platform == "linux"

# ruff: noqa: E402 (for other platforms, mypy must stop before these imports)
from crdkit.simulation.supervision import messages
from crdkit.simulation.supervision.specs import CAPABILITIES, Identity
from crdkit.system import namespaces
from crdkit.system.namespaces import Namespace

_NUMBER_OF_IDS: Final = 2**32 - 1


class _Extent(NamedTuple):
    """A line of ``uid_map`` or ``gid_map``."""

    inside: int
    outside: int
    length: int


@contextlib.contextmanager
def new_user_namespace(
    user: int, group: int, *, owning: Namespace = Namespace.USER, prepare: Callable[[], None] | None = None
) -> Iterator[Path]:
    """Create a user namespace in which this process would have the IDs ``user`` and ``group``. Raises `OSError`.

    A child process calls ``prepare``, and then creates it together with the namespaces ``owning``. This yields the
    directory of the child's namespaces, which last beyond the block only if they are opened. SIGCHLD must be ignored.
    """
    ours, theirs = messages.new_channel()
    if not os.fork():
        try:
            ours.close()
            if prepare:
                prepare()
            namespaces.unshare(Namespace.USER | owning)
            _forbid_cgroup_namespaces()
            messages.send(theirs, {"directory": str(Path("/proc/self").resolve())})
            messages.receive(theirs)
        except OSError as error:
            messages.send(theirs, {"error": str(error)})
        finally:
            os._exit(0)
    theirs.close()
    with ours:
        response = messages.receive(ours)
        if response is None:
            raise OSError("the process that creates a user namespace has been killed")
        if "error" in response.fields:
            raise OSError(response.fields["error"])
        directory = Path(response.fields["directory"])
        _write_map(directory / "uid_map", user, os.getuid())
        _write_map(directory / "gid_map", group, os.getgid())
        yield directory / "ns"


def can_keep_owners(directory: Path) -> bool:
    """Return whether the files in a directory can have any owner, and show the same one to every container."""
    for name in ("uid_map", "gid_map"):
        if sum(extent.length for extent in _own_extents(name)) < _NUMBER_OF_IDS:
            return False
    with new_user_namespace(0, 0) as created, (created / "user").open("rb") as namespace:
        try:
            os.close(namespaces.clone_with_owners(directory, namespace.fileno()))
        except OSError:  # The file system has no ID-mapped mounts.
            return False
    return True


def drop_privileges(identity: Identity) -> None:
    """Give this process, which has entered a container's user namespace, the groups and capabilities of its program."""
    if identity.supplemental_groups is not None:
        os.setgroups(sorted({os.getgid(), *identity.supplemental_groups}))
    numbers = {CAPABILITIES.index(name) for name in identity.capabilities}
    namespaces.limit_bounding_set(numbers)
    if not identity.allows_escalation:
        namespaces.forbid_new_privileges()
    if os.getuid() != 0:
        numbers = set()  # Only the file capabilities of a program can bring them back.
    elif "SETUID" in identity.capabilities:
        numbers.add(CAPABILITIES.index("KILL"))  # It must stop a program that changes its user. No child inherits this.
    namespaces.set_capabilities(numbers)


def _forbid_cgroup_namespaces() -> None:
    """Keep the processes in this new user namespace from mounting crdkit's cgroups, which needs a cgroup namespace."""
    with contextlib.suppress(OSError):  # Docker lets no sysctl be set.
        Path("/proc/sys/user/max_cgroup_namespaces").write_text("0", encoding="ascii")


def _write_map(path: Path, inside: int, own: int) -> None:
    """Write an ID map that exchanges the IDs ``inside`` and ``own``, and keeps the others that this process has."""
    extents = [_Extent(inside, own, 1)]
    for available in _own_extents(path.name):
        start = available.inside
        end = start + available.length
        if inside != own and start <= inside < end:
            extents.append(_Extent(own, inside, 1))
        for exchanged in sorted({inside, own}):
            if start <= exchanged < end:
                extents.append(_Extent(start, start, exchanged - start))
                start = exchanged + 1
        extents.append(_Extent(start, start, end - start))
    lines = [f"{extent.inside} {extent.outside} {extent.length}\n" for extent in extents if extent.length]
    path.write_text("".join(lines), encoding="ascii")


def _own_extents(name: str) -> list[_Extent]:
    lines = Path("/proc/self", name).read_text(encoding="ascii").splitlines()
    return [_Extent(*map(int, line.split())) for line in lines]
