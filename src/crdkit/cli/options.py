"""Options and help formatting shared by several commands."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from functools import partial, wraps
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, TypeVar

import click
from click.shell_completion import CompletionItem

from crdkit.apimachinery.meta.paths import FieldPath, MalformedPath
from crdkit.apimachinery.meta.paths import parse as parse_path
from crdkit.apimachinery.meta.version import DEFAULT, SUPPORTED, KubeVersion
from crdkit.apiserver.directories import STORE, default_data_directory
from crdkit.checkers.report import escaping

if TYPE_CHECKING:
    from crdkit.simulation.programs.options import Programs

_DATA_DIR_HELP: Final = "Directory for persistent state."
_Command = TypeVar("_Command", bound=Callable[..., Any])
_Parsed = TypeVar("_Parsed")


INPUT_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)
FILE: Final = click.Path(dir_okay=False, path_type=Path)
"""The type of a file name that need not exist yet."""
DIRECTORY: Final = click.Path(file_okay=False, path_type=Path)
GENERAL: Final = "Options"
READING: Final = "Reading manifests"
CLUSTER: Final = "Cluster"
COMMON: Final = frozenset({"--kube-version", "--feature-gates", "--simulate", "--exclude", "--helm-values"})
"""The options for the server and for reading manifests that most users of any command need."""


def section(heading: str, *decorators: Callable[..., Any]) -> Callable[[_Command], _Command]:
    """Return a decorator that adds the options of ``decorators``, which a `Command` lists under ``heading``."""

    def add(command: Any) -> Any:
        earlier = len(getattr(command, "__click_params__", ()))
        for decorator in reversed(decorators):
            command = decorator(command)
        for param in command.__click_params__[earlier:]:
            param.heading = heading
        return command

    return add


def heading_of(param: click.Parameter) -> str:
    """Return the heading under which the help lists an option."""
    return getattr(param, "heading", GENERAL)


class Command(click.Command):
    """A command whose help lists the options under the headings given to `section`.

    If ``described`` is given, the help only names the sections' other options, and refers to a command that describes
    them. The command's own options are always described.
    """

    def __init__(self, *args: Any, described: Collection[str] | None = None, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._described = described

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments. click 8.1 ignores the configuration file for a list of positional arguments."""
        remaining = super().parse_args(ctx, args)
        if ctx.default_map and ctx.params.get("paths") == ():
            ctx.params["paths"] = tuple(ctx.default_map.get("paths", ()))
        return remaining

    def format_help(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the help, with the examples before the long list of options."""
        self.format_usage(ctx, formatter)
        self.format_help_text(ctx, formatter)
        self.format_epilog(ctx, formatter)
        self.format_options(ctx, formatter)

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the command's own options, then each section, and then the names of the remaining options."""
        sections: dict[str, list[tuple[str, str]]] = {GENERAL: []}
        described_by: dict[str, list[str]] = {}
        for param in self.get_params(ctx):
            record = param.get_help_record(ctx) if isinstance(param, click.Option) else None
            if record is None:
                continue
            heading = heading_of(param)
            name = max(param.opts, key=len)
            if self._described is None or heading == GENERAL or name in self._described:
                sections.setdefault(heading, []).append(record)
            else:
                command = "validate" if heading == READING else "serve"
                described_by.setdefault(command, []).append("/".join([name, *param.secondary_opts]))
        for heading, records in sections.items():
            with formatter.section(heading):
                formatter.write_dl(records)
        for command, names in described_by.items():
            with formatter.section(f"More options, which `crdkit {command} --help` describes"):
                lines = textwrap.wrap(", ".join(names), formatter.width - 2, break_on_hyphens=False)
                formatter.write("".join(f"  {line}\n" for line in lines))


class WrapperCommand(Command):
    """A command that passes all arguments after ``--``, unparsed, to its function's ``command`` parameter.

    The arguments before ``--`` are kept in ``ctx.meta["arguments"]``.
    """

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments up to ``--``."""
        separator = args.index("--") if "--" in args else len(args)
        ctx.meta["arguments"] = args[:separator]
        remaining = super().parse_args(ctx, args[:separator])
        ctx.params["command"] = args[separator + 1 :]
        return remaining

    def collect_usage_pieces(self, ctx: click.Context) -> list[str]:
        """Return the parts of the usage line."""
        return [*super().collect_usage_pieces(ctx), "-- COMMAND..."]


class _Source(click.types.StringParamType):
    def shell_complete(self, ctx: click.Context, param: click.Parameter, incomplete: str) -> list[CompletionItem]:
        return [CompletionItem(incomplete, type="file")]


SOURCE: Final = _Source()
"""The type of a value that may name a file. Shells complete it as a path, but any string, such as a URL, is valid."""


class Duration(click.ParamType):  # type: ignore[type-arg]  # generic only since click 8.4
    """The type of a duration in Go's notation, such as ``90s`` or ``1h30m``. The command receives seconds."""

    name = "duration"

    def __init__(self, *, allow_zero: bool = False) -> None:
        self._least_nanoseconds = 0 if allow_zero else 1

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> float:
        """Return the number of seconds. Raises `click.BadParameter`."""
        from crdkit.apimachinery.gocompat import duration  # noqa: PLC0415 (start-up time)

        if isinstance(value, float):
            return value
        with suppress(duration.DurationError):
            if (nanoseconds := duration.parse(str(value))) >= self._least_nanoseconds:
                return nanoseconds / duration.SECOND
        raise click.BadParameter(f"expected a duration such as 90s, 30m or 1h, got {value!r}", ctx, param)


class _FieldPath(click.ParamType):  # type: ignore[type-arg]  # generic only since click 8.4
    name = "field"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> FieldPath:
        if isinstance(value, FieldPath):
            return value
        try:
            return parse_path(str(value))
        except MalformedPath as error:
            raise click.BadParameter(str(error), ctx, param) from error


FIELD_PATH: Final = _FieldPath()


class _BoundedInteger(click.ParamType):  # type: ignore[type-arg]  # generic only since click 8.4
    """The type of an integer in a range. Unlike `click.IntRange`, it adds no formula to the help."""

    def __init__(self, name: str, minimum: int, maximum: int | None = None) -> None:
        self.name = name
        self._range = click.IntRange(minimum, maximum)

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        return int(self._range.convert(value, param, ctx))


COUNT: Final = _BoundedInteger("n", 1)
PERCENT: Final = _BoundedInteger("percent", 0, 100)
SECONDS: Final = _BoundedInteger("seconds", 0, 2**31 - 1)
PORT: Final = _BoundedInteger("port", 0, 65535)


def _warn(message: str) -> None:
    """Print a warning on standard error, unless the click context's ``obj`` is a function that reports it."""
    context = click.get_current_context()
    if context.resilient_parsing:  # during shell completion
        return
    report = context.obj or partial(click.echo, err=True)  # noqa: TID251 (escaped below)
    report(escaping.terminal(f"warning: {message}"))


class _Version(click.ParamType):  # type: ignore[type-arg]  # generic only since click 8.4
    name = "version"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> KubeVersion:
        if isinstance(value, KubeVersion):
            return value
        try:
            return KubeVersion.parse(str(value), _warn)
        except ValueError as error:
            self.fail(str(error), param, ctx)

    def shell_complete(self, ctx: click.Context, param: click.Parameter, incomplete: str) -> list[CompletionItem]:
        return [CompletionItem(version) for version in map(str, SUPPORTED) if version.startswith(incomplete)]


_VERSION_HELP: Final = (
    f"Kubernetes version to emulate: {SUPPORTED[0]} to {SUPPORTED[-1]}, optionally with a patch number."
)
_version_option: Final = partial(click.option, "--kube-version", type=_Version())
kube_version: Final = _version_option(default=str(DEFAULT), show_default=True, help=_VERSION_HELP)
"""Adds ``--kube-version`` to a command."""
kube_versions: Final = _version_option(
    "kube_versions", multiple=True, default=[str(DEFAULT)], help=f"{_VERSION_HELP} Repeatable.  [default: {DEFAULT}]"
)
"""Adds a repeatable ``--kube-version`` to a command."""


def _check_rules(_ctx: click.Context, _option: click.Parameter, path: Path | None) -> Path | None:
    if path is not None:
        from crdkit.simulation.control_api import load_rules  # noqa: PLC0415 (start-up time)
        from crdkit.simulation.simulation import Simulation  # noqa: PLC0415

        try:
            load_rules(Simulation(), path)
        except (OSError, ValueError) as error:
            raise click.BadParameter(str(error)) from error
    return path


simulation_rules: Final = click.option(
    "--simulation-rules",
    type=INPUT_FILE,
    callback=_check_rules,
    help="YAML file that sets how simulated pods behave, and what their logs and kubectl exec return.",
)


def programs(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add ``--exec`` and ``--exec-allow`` to a command, which receives them as ``commands`` and ``routes``."""
    command = click.option(
        "--exec-allow",
        "routes",
        multiple=True,
        metavar="[NAME:PORT=]HOST:PORT",
        help="Let the programs of --exec connect to HOST:PORT outside the cluster. With NAME:PORT=, they reach it "
        "under that name. Repeatable.",
    )(command)
    return click.option(
        "--exec",
        "commands",
        multiple=True,
        metavar="IMAGE[#CONTAINER]=COMMAND",
        help="Simulate a cluster, and run a program in place of each container whose image matches. Repeatable. "
        "The manifests can then run any command as you, so trust them like code.",
    )(command)


def parse_programs(commands: Sequence[str], routes: Sequence[str]) -> Programs:
    """Return the programs that the values of ``--exec`` and ``--exec-allow`` describe. Raises `click.BadParameter`."""
    from crdkit.simulation.programs import options as values  # noqa: PLC0415 (start-up time)

    return values.Programs(
        commands=parsed("--exec", lambda given: values.resolve_commands(values.parse_commands(given)), commands),
        routes=parsed("--exec-allow", lambda given: values.resolve_routes(values.parse_routes(given)), routes),
    )


def gates(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add ``--feature-gates`` and ``--runtime-config``, which change the command's Kubernetes version or versions."""

    @click.option(
        "--feature-gates", multiple=True, metavar="NAME=BOOL,...", help="Turn Kubernetes feature gates on or off."
    )
    @click.option(
        "--runtime-config",
        multiple=True,
        metavar="API=BOOL,...",
        help="Turn optional built-in APIs on or off: GROUP/VERSION, api/beta or api/all.",
    )
    @wraps(command)
    def wrapper(*, feature_gates: tuple[str, ...], runtime_config: tuple[str, ...], **values: Any) -> Any:
        if feature_gates or runtime_config:
            if "kube_versions" in values:
                versions = values["kube_versions"]
                values["kube_versions"] = tuple(_configure(kube, feature_gates, runtime_config) for kube in versions)
            else:
                values["kube_version"] = _configure(values["kube_version"], feature_gates, runtime_config)
        return command(**values)

    return wrapper


def _configure(kube: KubeVersion, feature_gates: Sequence[str], runtime_config: Sequence[str]) -> KubeVersion:
    from crdkit.apimachinery.scheme import runtime_config as flags  # noqa: PLC0415 (--help must not load the tables)

    try:
        gate_settings = flags.parse_feature_gates(feature_gates)
        api_settings = flags.parse_runtime_config(runtime_config)
        return flags.configure(kube, gate_settings, api_settings, _warn)
    except ValueError as error:
        raise click.UsageError(str(error)) from error


class _DataDirOption(click.Option):
    """The ``--data-dir`` option. To keep start-up fast, the default in its help text is looked up only on demand."""

    def get_help_record(self, ctx: click.Context) -> tuple[str, str] | None:
        self.help = f"{_DATA_DIR_HELP}  [default: {default_data_directory()}]"
        return super().get_help_record(ctx)


data_dir: Final = click.option("--data-dir", cls=_DataDirOption, help=_DATA_DIR_HELP, type=DIRECTORY)
"""Adds ``--data-dir`` to a command."""
services: Final = click.option(
    "--service-resolver",
    "services",
    multiple=True,
    metavar="NAME.NAMESPACE=HOST:PORT",
    help="Address of a Service that a webhook or an APIService refers to. Repeatable.",
)
"""Adds ``--service-resolver`` to a command."""
inputs: Final = click.argument("paths", nargs=-1, type=SOURCE, metavar="PATH...")
"""Adds PATH arguments to a command, which receives them as ``paths``."""
verbose: Final = click.option("-v", "--verbose", is_flag=True, help="List what was skipped or checked only in part.")
"""Adds ``--verbose`` to a command that prints a report."""


def store_directory(data_dir: Path | None) -> Path:
    """Return the database directory inside the given or the default data directory."""
    return (data_dir or default_data_directory()) / STORE


def parsed(option: str, parse: Callable[[Sequence[str]], _Parsed], values: Sequence[str]) -> _Parsed:
    """Parse the values of a repeatable option, turning `ValueError` into `click.BadParameter`."""
    try:
        return parse(values)
    except ValueError as error:
        raise click.BadParameter(str(error), param_hint=option) from error


def output(*formats: str) -> Callable[[_Command], _Command]:
    """Return a decorator that adds ``--output``, which accepts ``text`` and the given formats."""
    choices = click.Choice(("text", *formats))
    return click.option("-o", "--output", type=choices, default="text", show_default=True, help="Output format.")


def examples(*commands: str) -> str:
    """Return a help epilog that lists ``crdkit`` command lines, marked so that click does not rewrap them."""
    return "\b\nExamples:\n" + "\n".join(f"  crdkit {command}" for command in commands)
