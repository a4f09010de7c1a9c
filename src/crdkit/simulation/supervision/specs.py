"""The descriptions of containers and mounts that crdkit passes to its helper processes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

SERVICE_ACCOUNT: Final = "/var/run/secrets/kubernetes.io/serviceaccount"
GATEWAY: Final = "169.254.1.1"
"""The Node's address in the network of every pod."""


class Mount(NamedTuple):
    """A file or directory of the machine, and the absolute path at which a program sees it."""

    source: str
    target: str
    is_read_only: bool = False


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
    """The machine's paths that stay readable although they are below a mount."""
    empty_directories: Sequence[str] = ()
    has_read_only_root: bool = False
