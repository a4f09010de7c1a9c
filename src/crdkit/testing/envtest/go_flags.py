"""Parses the command line of a Go program without knowing which flags it defines."""

from collections import deque
from collections.abc import Iterable

Flags = dict[str, list[str]]
"""The values of each flag in order, by its name without leading dashes."""


def parse(arguments: Iterable[str]) -> tuple[Flags, list[str]]:
    """Split a Go program's command line into flags and positional arguments.

    For example, ``run --a=1 -a 2 --b`` gives ``({"a": ["1", "2"], "b": ["true"]}, ["run"])``.
    """
    flags: Flags = {}
    positional = []
    remaining = deque(arguments)
    while remaining:
        argument = remaining.popleft()
        if not _is_flag(argument):
            positional.append(argument)
            continue
        name, equals, value = argument.lstrip("-").partition("=")
        if not equals:
            value = remaining.popleft() if remaining and not _is_flag(remaining[0]) else "true"
        flags.setdefault(name.replace("_", "-"), []).append(value)
    return flags, positional


def _is_flag(argument: str) -> bool:
    return argument.startswith("-") and argument != "-"
