"""The configuration file, which has a section of default option values for each command."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any, Final, TypeVar

import click
import yaml

from crdkit.cli import options

DEFAULT_FILE: Final = Path(".crdkit.yaml")
_Command = TypeVar("_Command", bound=Callable[..., Any])


def option(command: _Command) -> _Command:
    """Add ``--config`` to a command, which reads defaults for its other options from a YAML file.

    The file has a section for each command, keyed by long option names: ``lint: {fail-on: error}``.
    """
    return click.option(
        "--config",
        type=options.INPUT_FILE,
        is_eager=True,
        expose_value=False,
        callback=_set_defaults,
        help=f"File with default option values.  [default: {DEFAULT_FILE}]",
    )(command)


def _set_defaults(ctx: click.Context, _param: click.Parameter, path: Path | None) -> None:
    if path is None and not DEFAULT_FILE.exists():
        return
    path = path or DEFAULT_FILE
    try:
        ctx.default_map = _defaults(ctx.command, _read_section(path, ctx))
    except (OSError, ValueError, yaml.YAMLError) as error:
        raise click.UsageError(f"{path}: {error}") from error


def _read_section(path: Path, ctx: click.Context) -> dict[str, Any]:
    # BaseLoader leaves scalars as strings for click to convert, so that version 1.40 does not become 1.4.
    sections = yaml.load(path.read_bytes(), yaml.BaseLoader) or {}  # noqa: S506
    if not isinstance(sections, dict) or any(value and not isinstance(value, dict) for value in sections.values()):
        raise ValueError("expected a mapping of command names to their options")
    root = ctx.find_root().command
    if isinstance(root, click.Group) and (unknown := sections.keys() - root.list_commands(ctx)):
        raise ValueError(f"unknown command {min(unknown)!r}")
    return sections.get(ctx.command.name) or {}


def _defaults(command: click.Command, section: dict[str, Any]) -> dict[str, Any]:
    params = {max(param.opts, key=len).removeprefix("--"): param for param in command.params if param.expose_value}
    defaults = {}
    for key, value in section.items():
        if (param := params.get(key)) is None:
            raise ValueError(f"unknown option {key!r} for {command.name}; expected one of {', '.join(sorted(params))}")
        repeatable = param.multiple or param.nargs == -1
        values = value if repeatable and isinstance(value, list) else [value]
        if not all(item and isinstance(item, str) for item in values):
            raise ValueError(f"{key} must be {'a list of strings' if repeatable else 'a single value'}")
        defaults[str(param.name)] = values if repeatable else value
    return defaults
