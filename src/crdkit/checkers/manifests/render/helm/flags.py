"""Parses the flags of ``--helm-option``. The files that they name must be copied, since Helm runs in a sandbox."""

from collections.abc import Sequence
from typing import Final, NamedTuple

CREATE_NAMESPACE: Final = "--create-namespace"


class Flags(NamedTuple):
    """The paths of ``--values``, the path for each key of ``--set-file``, and the ``others`` as they were given."""

    value_files: list[str]
    file_parameters: dict[str, str]
    others: list[str]


def separate(arguments: Sequence[str]) -> Flags:
    """Separate the ``helm template`` flags that name files from the others. A value may be the next argument."""
    flags = Flags([], {}, [])
    remaining = iter(arguments)
    for argument in remaining:
        name, _, value = argument.partition("=")
        if argument.startswith("-f"):
            name = "--values"
            value = argument.removeprefix("-f").removeprefix("=")
        if name == "--values":
            flags.value_files.extend((value or next(remaining, "")).split(","))
        elif name == "--set-file":
            for parameter in (value or next(remaining, "")).split(","):
                key, _, path = parameter.partition("=")
                flags.file_parameters[key] = path
        else:
            flags.others.append(argument)
    return flags


def sets_values(arguments: Sequence[str]) -> bool:
    """Return whether some arguments give a chart values. Without any, ``helm upgrade`` keeps those of the release."""
    return any(argument.startswith(("--set", "--values", "-f")) for argument in arguments)


def boolean_in(arguments: Sequence[str], flag: str) -> bool | None:
    """Return the last value that some arguments give a Boolean flag, or None if they lack the flag."""
    values = [argument.partition("=")[2] for argument in arguments if argument.partition("=")[0] == flag]
    return values[-1].lower() in ("", "1", "t", "true") if values else None


def values_in(arguments: Sequence[str], flag: str, shorthand: str) -> list[str]:
    """Return the values that some arguments for ``helm template`` give a flag, under either of its names."""
    values = []
    remaining = iter(arguments)
    for argument in remaining:
        if argument in (flag, shorthand):
            values.append(next(remaining, ""))
        elif argument.startswith((f"{flag}=", shorthand)):
            values.append(argument.removeprefix(flag).removeprefix(shorthand).removeprefix("="))
    return values


def namespace_in(arguments: Sequence[str]) -> str:
    """Return the last namespace that some arguments for ``helm template`` name, or "" if they name none."""
    return next(reversed(values_in(arguments, "--namespace", "-n")), "")
