"""The descriptions of containers and mounts that crdkit passes to its helper processes."""

from collections.abc import Sequence
from typing import Final, NamedTuple

SHARED_MEMORY: Final = "/dev/shm"  # noqa: S108
TEMPORARY_DIRECTORIES: Final = ("/tmp", "/var/tmp")  # noqa: S108
GATEWAY: Final = "169.254.1.1"
"""The Node's address in the network of every pod."""
CAPABILITIES: Final = (
    "CHOWN", "DAC_OVERRIDE", "DAC_READ_SEARCH", "FOWNER", "FSETID", "KILL", "SETGID", "SETUID", "SETPCAP",
    "LINUX_IMMUTABLE", "NET_BIND_SERVICE", "NET_BROADCAST", "NET_ADMIN", "NET_RAW", "IPC_LOCK", "IPC_OWNER",
    "SYS_MODULE", "SYS_RAWIO", "SYS_CHROOT", "SYS_PTRACE", "SYS_PACCT", "SYS_ADMIN", "SYS_BOOT", "SYS_NICE",
    "SYS_RESOURCE", "SYS_TIME", "SYS_TTY_CONFIG", "MKNOD", "LEASE", "AUDIT_WRITE", "AUDIT_CONTROL", "SETFCAP",
    "MAC_OVERRIDE", "MAC_ADMIN", "SYSLOG", "WAKE_ALARM", "BLOCK_SUSPEND", "AUDIT_READ", "PERFMON", "BPF",
    "CHECKPOINT_RESTORE",
)  # fmt: skip
"""The names of Linux's capabilities, in the order of their numbers. See capabilities(7)."""
DEFAULT_CAPABILITIES: Final = (
    "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "SETGID", "SETUID", "SETPCAP", "NET_BIND_SERVICE", "NET_RAW",
    "SYS_CHROOT", "MKNOD", "AUDIT_WRITE", "SETFCAP",
)  # fmt: skip
"""The capabilities that containerd gives a container by default."""


class Mount(NamedTuple):
    """A file or directory of the machine, and the absolute path at which a program sees it."""

    source: str
    target: str
    is_read_only: bool = False
    keeps_owners: bool = False
    """Whether files show their real owners. Otherwise those of crdkit's user belong to the container's user."""
    volume: str = "/"
    """The directory out of which no symbolic link may lead the source."""


class Identity(NamedTuple):
    """The user, groups and capabilities of the processes in a container. None stands for those of crdkit."""

    user: int | None = None
    group: int | None = None
    supplemental_groups: Sequence[int] | None = None
    capabilities: Sequence[str] = DEFAULT_CAPABILITIES
    allows_escalation: bool = True
    """Whether a program can gain privileges from a set-user-ID bit or from file capabilities."""


class ContainerSpec(NamedTuple):
    """A program, and the container in which it runs."""

    arguments: Sequence[str]
    environment: dict[str, str]
    working_directory: str
    hostname: str
    staging: str
    """An existing directory in which the file tree is assembled."""
    mounts: Sequence[Mount] = ()
    keep: Sequence[str] = ()
    """The machine's paths that stay readable, even below a mount or a directory that only root can pass."""
    shared_directories: Sequence[str] = ()
    """The only directories of the machine that the program can change."""
    empty_directories: Sequence[str] = ()
    has_read_only_root: bool = False
    identity: Identity = Identity()
