"""Parses the values of ``--exec`` and ``--exec-allow``."""

from __future__ import annotations

import os
import re
import shlex
import shutil
from collections.abc import Iterable
from ipaddress import IPv4Address
from pathlib import Path
from typing import Final, NamedTuple, Self

from crdkit.apimachinery.meta.records import record

_ADDRESS: Final = r"([A-Za-z0-9.-]{1,253}):([0-9]{1,5})"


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
    def parse(cls, commands: Iterable[str], routes: Iterable[str]) -> Self:
        """Parse values of the forms ``IMAGE=COMMAND`` and ``[NAME:PORT=]HOST:PORT``. Raises `ValueError`."""
        if os.name != "posix":
            raise ValueError("running programs in pods needs Linux or macOS; on Windows, use WSL")
        return cls(list(map(_parse_command, commands)), list(map(_parse_route, routes)))


def _parse_command(value: str) -> tuple[str, list[str]]:
    image, _, command = value.partition("=")
    if not image.strip() or not (words := shlex.split(command)):
        raise ValueError(f"{value!r} is not of the form IMAGE=COMMAND")
    if not (program := shutil.which(words[0])):
        raise ValueError(f"{words[0]} is not an executable file")
    return image.strip(), [str(Path(program).absolute()), *words[1:]]


def _parse_route(value: str) -> Route:
    match = re.fullmatch(f"(?:{_ADDRESS}=)?{_ADDRESS}", value)
    if not match or not all(0 < int(port) < 2**16 for port in (match[2] or match[4], match[4])):
        raise ValueError(f"{value!r} is not of the form HOST:PORT or NAME:PORT=HOST:PORT")
    if re.fullmatch(r"[0-9.]+", match[1] or match[3]):
        IPv4Address(match[1] or match[3])
    return Route(match[1] or match[3], int(match[2] or match[4]), match[3], int(match[4]))
