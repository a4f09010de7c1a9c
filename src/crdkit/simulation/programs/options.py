"""Looks up the programs and the addresses in the values of ``--exec`` and ``--exec-allow``."""

import os
import re
import shlex
import shutil
import socket
from collections.abc import Mapping
from ipaddress import IPv4Address
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.records import record
from crdkit.options.declarations import Options
from crdkit.options.syntax import CommandLine
from crdkit.options.values import reading_option
from crdkit.system import SYSTEM

_LIMITATION: Final = (
    "pods get no network and mounts of their own, because user namespaces are unavailable. Each workload runs one "
    "copy on this machine's network, with KUBECONFIG, with mount paths rewritten and without --leader-elect. "
    "Programs have all of your privileges, cannot reach Services, and run no commands."
)
_LINUX_REMEDY: Final = (
    "To get namespaces in Docker, pass "
    "--security-opt seccomp=unconfined --security-opt apparmor=unconfined; on Ubuntu, "
    "run sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0"
)


class Route(NamedTuple):
    """A name or IPv4 address and a port that pods may connect to, and where those connections lead."""

    name: str
    port: int
    host: str
    host_port: int


class Isolation(NamedTuple):
    """How far a machine can isolate pods."""

    error: str = ""
    """Why pods cannot have namespaces, or an empty string if they can."""
    has_owners: bool = False
    """Whether the files in volumes can have owners, and programs can have supplemental groups."""
    has_low_ports: bool = True
    """Whether every user of a pod can listen on ports below 1024."""


@record(frozen=False)
class Programs:
    """The ``commands`` that run in place of containers, and the ``routes`` out of their pods.

    Each command comes with a pattern of the form ``IMAGE`` or ``IMAGE#CONTAINER``.
    """

    commands: list[tuple[str, list[str]]]
    routes: list[Route]
    api: tuple[str, int] = ("", 0)
    directory: Path | None = None
    """The address of the API server once it listens, and its directory."""
    isolation: Isolation | None = None
    """How far this machine can isolate pods. It is None until a kubelet has tried."""

    @property
    def limitation(self) -> str:
        """The warning that pods cannot have namespaces, or an empty string if there is no reason for it."""
        if self.isolation and self.isolation.error:
            remedy = _LINUX_REMEDY if SYSTEM.has_namespaces else "To get namespaces, run crdkit on Linux"
            return f"{_LIMITATION} {remedy} (the error was: {self.isolation.error})"
        return ""


def resolve_programs(options: Options) -> Programs | None:
    """Return the programs that the options of a server name, or None if they name none. Raises `InvalidOption`."""
    with reading_option("exec"):
        commands = resolve_commands(options["exec"] or {})
    with reading_option("exec_allow"):
        routes = resolve_routes(options["exec_allow"] or {})
    return Programs(commands, routes) if commands else None


def resolve_commands(commands: Mapping[str, CommandLine]) -> list[tuple[str, list[str]]]:
    """Return each image pattern with the words of its command, whose program is looked up. Raises `ValueError`."""
    if commands and not SYSTEM.is_unix:
        raise ValueError("running programs in pods needs Linux, macOS or WSL")
    return [(image, _resolve_command(image, command)) for image, command in commands.items()]


def resolve_routes(routes: Mapping[str, str]) -> list[Route]:
    """Return a route from each ``NAME:PORT`` that pods connect to, to a ``HOST:PORT``. Raises `ValueError`."""
    resolved = [Route(*_split_address(name), *_split_address(target)) for name, target in routes.items()]
    for route in resolved:
        _check_route(route)
    return resolved


def split_pattern(pattern: str) -> tuple[str, str | None]:
    """Return the image pattern in ``IMAGE`` or ``IMAGE#CONTAINER``, and the name of the container if it has one."""
    image, separator, container = pattern.partition("#")
    return image, container if separator else None


def _resolve_command(image: str, command: CommandLine) -> list[str]:
    if isinstance(command, str):
        words = shlex.split(command)
    elif isinstance(command, os.PathLike):
        words = [str(Path(command).absolute())]
    else:
        words = [os.fspath(word) for word in command]
    if "" in split_pattern(image) or not words:
        raise ValueError(f"expected an image pattern and a command, got {image!r} and {command!r}")
    if not (program := shutil.which(words[0])):
        raise ValueError(f"{words[0]} is not an executable file")
    return [str(Path(program).absolute()), *words[1:]]


def _check_route(route: Route) -> None:
    """Raise `ValueError` if no connection could ever take a route."""
    if re.fullmatch(r"[0-9.]+", route.name):
        address = IPv4Address(route.name)
        if address.is_unspecified or address.is_multicast or address.is_reserved:
            raise ValueError(f"pods cannot reach anything outside the cluster at the address {route.name}")
    if route.host.removesuffix(".cluster.local").endswith(".svc"):
        raise ValueError(f"{route.host} is a Service, which programs reach without this option")
    try:
        socket.getaddrinfo(route.host, route.host_port, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError) as error:
        advice = (
            "If it is a Service, leave it out, since programs reach those anyway. "
            f"To lead that name to this machine, use {route.host}:{route.host_port}=localhost:PORT"
        )
        raise ValueError(f"this machine cannot resolve {route.host}. {advice}") from error


def _split_address(address: str) -> tuple[str, int]:
    match = re.fullmatch(r"([A-Za-z0-9.-]{1,253}):([0-9]{1,5})", address)
    if not match or not 0 < int(match[2]) < 2**16:
        raise ValueError(f"{address!r} is not of the form HOST:PORT")
    if re.fullmatch(r"[0-9.]+", match[1]):
        IPv4Address(match[1])
    return match[1].lower(), int(match[2])
