"""Parses the values of ``--exec`` and ``--exec-allow``."""

from __future__ import annotations

import os
import re
import shlex
import shutil
from collections.abc import Iterable, Mapping, Sequence
from ipaddress import IPv4Address
from pathlib import Path
from typing import NamedTuple, Self

from crdkit.apimachinery.meta.records import record


class Route(NamedTuple):
    """A name or IPv4 address and a port that pods may connect to, and where those connections lead."""

    name: str
    port: int
    host: str
    host_port: int


@record(frozen=False)
class Programs:
    """The ``commands`` that run in place of containers, by image pattern, and the ``routes`` out of their pods."""

    commands: list[tuple[str, list[str]]]
    routes: list[Route]
    api: tuple[str, int] = ("", 0)
    directory: Path | None = None
    """The address of the API server once it listens, and its directory."""
    limitation: str | None = None
    """Why this machine cannot isolate pods, or an empty string. It is None until a kubelet has tried."""

    @classmethod
    def create(cls, commands: Mapping[str, str | Sequence[str]], routes: Mapping[str, str]) -> Self:
        """Look up the program of each command, and check the routes. Raises `ValueError`.

        ``commands`` maps image patterns to a command line or its words. ``routes`` maps the ``NAME:PORT`` that pods
        connect to onto the ``HOST:PORT`` that they reach.
        """
        if os.name != "posix":
            raise ValueError("running programs in pods needs Linux or macOS; on Windows, use WSL")
        return cls(
            [(image, _resolve_command(image, command)) for image, command in commands.items()],
            [Route(*_split_address(name), *_split_address(target)) for name, target in routes.items()],
        )


def parse_commands(values: Iterable[str]) -> dict[str, str]:
    """Return the commands in values of the form ``IMAGE=COMMAND``, by image pattern. Raises `ValueError`."""
    commands: dict[str, str] = {}
    for value in values:
        image, _, command = value.partition("=")
        image = image.strip()
        if not image or not command.strip():
            raise ValueError(f"{value!r} is not of the form IMAGE=COMMAND")
        commands.pop(image, None)  # The last pattern that matches wins, so a repeated one moves to the end.
        commands[image] = command
    return commands


def parse_routes(values: Iterable[str]) -> dict[str, str]:
    """Return the targets in values of the form ``[NAME:PORT=]HOST:PORT``, by the address that pods connect to."""
    routes = {}
    for value in values:
        name, equals, target = value.partition("=")
        routes[name] = target if equals else name
    return routes


def _resolve_command(image: str, command: str | Sequence[str]) -> list[str]:
    words = shlex.split(command) if isinstance(command, str) else list(map(os.fspath, command))
    if not image or not words:
        raise ValueError(f"expected an image pattern and a command, got {image!r} and {command!r}")
    if not (program := shutil.which(words[0])):
        raise ValueError(f"{words[0]} is not an executable file")
    return [str(Path(program).absolute()), *words[1:]]


def _split_address(address: str) -> tuple[str, int]:
    match = re.fullmatch(r"([A-Za-z0-9.-]{1,253}):([0-9]{1,5})", address)
    if not match or not 0 < int(match[2]) < 2**16:
        raise ValueError(f"{address!r} is not of the form HOST:PORT")
    if re.fullmatch(r"[0-9.]+", match[1]):
        IPv4Address(match[1])
    return match[1], int(match[2])
