"""The configuration file, which has default values for the options of all commands and of each one."""

from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

import click

from crdkit.apimachinery.gocompat.yaml.dialect import COLON_ADVICE
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.options import CONFIG_FILE, SHARED_KEYS, Config, as_list, read_config
from crdkit.cli import options
from crdkit.system import lookup

_COMMAND_LINE_ONLY: Final = (
    "using",
    "sandbox",
    "exec",
    "exec-allow",
    "upgrade-from-program",
    "write-baseline",
    "list-rules",
)
"""The options that run code, write files or replace the check, which a file in a pull request must not do."""
_SECTIONS: Final = ("diff", "explore", "lint", "test", "validate", "versions-test")
"""The commands that have a section of their own. Other commands read only the top level."""
_DISABLED: Final = "crdkit.no_config"


def option[Command: Callable[..., Any]](command: Command) -> Command:
    """Add ``--config`` and ``--no-config`` to a command, which reads defaults for its other options from a YAML file.

    The keys are long option names. A command's section, such as ``lint: {fail-on: error}``, overrides the top level.
    """
    command = options.manifest_option(
        "--no-config", is_flag=True, is_eager=True, expose_value=False, callback=_disable, help=f"Ignore {CONFIG_FILE}."
    )(command)
    return options.manifest_option(
        "--config",
        type=options.INPUT_FILE,
        is_eager=True,
        expose_value=False,
        callback=_set_defaults,
        help=f"File with default option values.  [default: {CONFIG_FILE}]",
    )(command)


def _disable(ctx: click.Context, _param: click.Parameter, disabled: bool) -> None:
    ctx.meta[_DISABLED] = disabled  # Options that were given are processed before those that were not.


def _set_defaults(ctx: click.Context, _param: click.Parameter, path: Path | None) -> None:
    if path is None and (ctx.meta.get(_DISABLED) or not lookup.may_exist(CONFIG_FILE)):
        return
    path = path or CONFIG_FILE
    try:
        ctx.default_map, lines = _defaults(ctx.command, read_config(path))
    except ValueError as error:
        raise click.UsageError(f"{path}: {error}") from error
    ctx.meta[options.SETTING_PLACES] = {name: f"{path}: line {line}" for name, line in lines.items()}


def _defaults(command: click.Command, config: Config) -> tuple[dict[str, Any], dict[str, int]]:
    """Return the values that the file has for a command, and their lines, by the name of the parameter."""
    name, known = str(command.name), (*_SECTIONS, *SHARED_KEYS)
    for key in config.values:
        if key not in known:
            raise config.error(f"unknown key {key!r}; expected one of {', '.join(known)}", key)
    if not isinstance(section := config.values.get(name) or {}, dict):
        raise config.error(f"expected a mapping of options for {name}", name)
    params = _parameters(command)
    shared = {key: config.values[key] for key in SHARED_KEYS if key in config.values and key in params}
    if shared.get("kube-version") and not params["kube-version"].multiple:
        shared["kube-version"] = as_list(shared["kube-version"])[0]
    defaults, lines = {}, {}
    for key, value in (shared | section).items():
        path = (name, key) if key in section else (key,)
        if (param := params.get(key)) is None:
            raise config.error(f"unknown option {key!r} for {name}; expected one of {', '.join(sorted(params))}", *path)
        repeatable = param.multiple or param.nargs == -1
        values = as_list(value) if repeatable else [value]
        for index, item in enumerate(values):
            if item and isinstance(item, str):
                continue
            if not repeatable:
                raise config.error(f"{key} must be a single value", *path)
            advice = f" ({COLON_ADVICE})" if isinstance(item, dict) else ""
            raise config.error(f"{key} must be a list of strings{advice}", *path, index)
        defaults[str(param.name)] = values if repeatable else value
        lines[str(param.name)] = config.line(*path)
    return defaults, lines


def _parameters(command: click.Command) -> dict[str, click.Parameter]:
    """Return the options and arguments of a command that the configuration file can set, by key."""
    params = {max(param.opts, key=len).removeprefix("--"): param for param in command.params if param.expose_value}
    if command.name == "explore":
        del params["paths"]  # A scenario can run shell commands.
    return {key: param for key, param in params.items() if key not in _COMMAND_LINE_ONLY}


def json_schema(ctx: click.Context) -> JsonObject:
    """Return the JSON Schema of the configuration file, derived from the options of the commands that read it."""
    sections: dict[str, JsonObject] = {}
    pending = [ctx.find_root().command]
    for command in pending:
        if isinstance(command, click.Group):
            pending += filter(None, (command.get_command(ctx, name) for name in command.list_commands(ctx)))
        elif command.name in _SECTIONS:
            sections[str(command.name)] = {key: _value_schema(param) for key, param in _parameters(command).items()}
    closed = {"type": ["object", "null"], "additionalProperties": False}
    shared = {key: sections["validate"][key] for key in SHARED_KEYS}
    return closed | {"properties": shared | {name: closed | {"properties": keys} for name, keys in sections.items()}}


def _value_schema(param: click.Parameter) -> JsonObject:
    scalars = ["string", "number", "boolean"]  # The file's scalars are all read as strings.
    value: JsonObject = {"type": scalars}
    if isinstance(param.type, click.Choice):
        value = {"enum": list(param.type.choices)}
    elif isinstance(param.type, click.types.BoolParamType):
        value = {"type": "boolean"}
    if param.multiple or param.nargs == -1:
        variables = [{"type": "object", "additionalProperties": value}] if "=" in (param.metavar or "") else []
        value = {"anyOf": [{"type": "array", "items": value}, value, *variables]}
    return value | ({"description": param.help} if isinstance(param, click.Option) and param.help else {})
