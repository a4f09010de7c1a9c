"""Options and help formatting shared by several commands."""

# ruff: noqa: PLC0415 (--help must not import the server)

import os
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial, wraps
from pathlib import Path
from typing import Any, Final

import click
from click.core import ParameterSource
from click.shell_completion import CompletionItem

from crdkit.apimachinery.meta.paths import parse as parse_path
from crdkit.apimachinery.meta.version import DEFAULT, SUPPORTED, KubeVersion
from crdkit.apiserver.directories import STORE, NoHomeDirectory, default_data_directory
from crdkit.checkers.report import escaping
from crdkit.options import syntax
from crdkit.options.declarations import OPTIONS, Option
from crdkit.options.syntax import Syntax
from crdkit.system import streams


class _OutputFile(click.Path):
    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Path:
        super().convert(value, param, ctx)
        path = syntax.output_path(value)
        if (descriptor := streams.named_descriptor(path)) is not None:
            try:
                os.fstat(descriptor)  # Later, a file that crdkit has opened, such as the database, may have the number.
            except OSError as error:
                self.fail(f"{path}: {error.strerror}", param, ctx)
        return path


INPUT_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)
FILE: Final = click.Path(dir_okay=False, path_type=Path)
"""The type of a file name that need not exist yet."""
OUTPUT_FILE: Final = _OutputFile(dir_okay=False, readable=False)
DIRECTORY: Final = click.Path(file_okay=False, path_type=Path)
_GENERAL: Final = "Options"
SETTING_PLACES: Final = "crdkit.setting_places"
"""The key in a context's ``meta`` for the file and the line of each configured value, by the name of its parameter."""
SHORT_HELP: Final = "crdkit.short_help"
"""The key in ``ctx.meta`` that says whether the user has asked for help with ``-h``."""


class ListedOption(click.Option):
    """An option that the help of a `Command` lists under a ``heading``."""

    def __init__(self, *args: Any, heading: str = _GENERAL, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.heading = heading


manifest_option: Final = partial(click.option, cls=ListedOption, heading="Reading manifests")
"""Like `click.option`, for an option that says how manifests are read."""


def combine[Function: Callable[..., Any]](*decorators: Callable[..., Any]) -> Callable[[Function], Function]:
    """Return a decorator that adds the options of several ``decorators``, in their order."""

    def add(command: Function) -> Function:
        for decorator in reversed(decorators):
            command = decorator(command)
        return command

    return add


@contextmanager
def _locating_settings(ctx: click.Context) -> Iterator[None]:
    """Add the file and the line to the error about an invalid value, if that is from the configuration file."""
    try:
        yield
    except click.BadParameter as error:
        for param in ctx.command.params:
            place = ctx.meta.get(SETTING_PLACES, {}).get(param.name)
            is_configured = ctx.get_parameter_source(str(param.name)) is click.core.ParameterSource.DEFAULT_MAP
            if place and is_configured and (param is error.param or error.param_hint in param.opts):
                raise click.UsageError(f"{place}: {error.format_message()}") from error
        raise


class Command(click.Command):
    """A command whose ``--help`` lists each `ListedOption` under its heading.

    ``-h`` fits on one screen. It has the first paragraph, two examples and the options that ``common`` names.
    """

    def __init__(self, *args: Any, common: str, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.common = common.split()

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments. click 8.1 ignores the configuration file for a list of positional arguments."""
        ctx.meta[SHORT_HELP] = "-h" in args
        with _locating_settings(ctx):
            remaining = super().parse_args(ctx, args)
        if ctx.default_map and ctx.params.get("paths") == ():
            ctx.params["paths"] = tuple(ctx.default_map.get("paths", ()))
        return remaining

    def invoke(self, ctx: click.Context) -> Any:
        """Run the command, which parses some values itself."""
        with _locating_settings(ctx):
            return super().invoke(ctx)

    def format_help(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the help, with the examples before the long list of options."""
        self.format_usage(ctx, formatter)
        if ctx.meta.get(SHORT_HELP):
            self._format_short_help(ctx, formatter)
            return
        self.format_help_text(ctx, formatter)
        self.format_epilog(ctx, formatter)
        self.format_options(ctx, formatter)

    def _format_short_help(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        summary = (self.help or "").partition("\n\n")[0]
        first_examples = "\n".join((self.epilog or "").splitlines()[:4])
        with formatter.indentation():
            for paragraph in (" ".join(summary.split()), first_examples):
                formatter.write_paragraph()
                formatter.write_text(paragraph)
        records = []
        for param in self.params:
            if not set(param.opts).isdisjoint(self.common) and (record := param.get_help_record(ctx)):
                first_sentence = re.split(r"(?<=\.) ", record[1])[0]
                if isinstance(param.type, click.Choice):  # A list of all choices would take several lines.
                    default = "".join(record[1].partition("  [default")[1:])
                    records.append((f"{', '.join(param.opts)} CHOICE", first_sentence + default))
                else:
                    records.append((record[0], first_sentence))
        with formatter.section("Common options"):
            formatter.write_dl([*records, ("--help", "Show all options and details.")])

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the command's own options, and then those under each heading."""
        sections: dict[str, list[tuple[str, str]]] = {_GENERAL: []}
        for param in self.get_params(ctx):
            if isinstance(param, click.Option) and (record := param.get_help_record(ctx)):
                heading = param.heading if isinstance(param, ListedOption) else _GENERAL
                sections.setdefault(heading, []).append(record)
        for heading, records in sections.items():
            with formatter.section(heading):
                formatter.write_dl(records)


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


class _Value(click.ParamType):  # type: ignore[type-arg]  # generic only since click 8.4
    """The type of a value with a `Syntax`."""

    def __init__(self, value_syntax: Syntax) -> None:
        self.name = value_syntax.placeholder.lower()
        self._read = value_syntax.read

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        try:
            return self._read(value) if isinstance(value, str) else value
        except ValueError as error:
            self.fail(str(error), param, ctx)


DURATION: Final = _Value(Syntax("DURATION", parse=partial(syntax.parse_duration, allow_zero=False)))
"""The type of a positive duration in Go's notation, such as ``90s`` or ``1h30m``. The command receives seconds."""
FIELD_PATH: Final = _Value(Syntax("FIELD", parse=parse_path))
COUNT: Final = _Value(syntax.integer("N", 1))
PERCENT: Final = _Value(syntax.integer("PERCENT", 0, 100))


def _warn(message: str) -> None:
    """Print a warning on standard error, unless the click context's ``obj`` is a function that reports it."""
    context = click.get_current_context()
    if context.resilient_parsing:  # during shell completion
        return
    report = context.obj or partial(click.echo, err=True)  # noqa: TID251 (escaped below)
    report(escaping.terminal(f"warning: {message}"))


def on_command_line() -> dict[str, str]:
    """Return the flag of each parameter that was given on the command line, by the name of the parameter."""
    context = click.get_current_context()
    flags = {}
    for param in context.command.params:
        name = str(param.name)
        if context.get_parameter_source(name) is ParameterSource.COMMANDLINE:
            is_negative = param.secondary_opts and not context.params[name]
            flag = param.secondary_opts[-1] if is_negative else param.opts[-1]
            flags[name] = flag if isinstance(param, click.Option) else "PATH"
    return flags


def reject_unused(reason: str, *names: str) -> None:
    """Raise `click.UsageError` if one of the named parameters is on the command line. ``reason`` follows its flag."""
    for name, flag in on_command_line().items():
        if name in names:
            raise click.UsageError(f"{flag} {reason}")


def warn_unused(condition: str, *names: str) -> None:
    """Warn that each of the named parameters that is on the command line has no effect under a ``condition``.

    Use this where the configuration file or the input can be the cause, so that the command line may be right.
    """
    for name, flag in on_command_line().items():
        if name in names:
            _warn(f"{flag} has no effect {condition}")


class _Version(_Value):
    def shell_complete(self, ctx: click.Context, param: click.Parameter, incomplete: str) -> list[CompletionItem]:
        return [CompletionItem(version) for version in map(str, SUPPORTED) if version.startswith(incomplete)]


class _DataDirOption(ListedOption):
    """The ``--data-dir`` option. To keep start-up fast, the default in its help text is looked up only on demand."""

    def get_help_record(self, ctx: click.Context) -> tuple[str, str] | None:
        try:
            self.help = f"{OPTIONS['data_dir'].help}  [default: {default_data_directory()}]"
        except NoHomeDirectory:
            self.help = f"{OPTIONS['data_dir'].help}  [default: none, since there is no home directory]"
        return super().get_help_record(ctx)


def _check_rules(path: Path) -> None:
    from crdkit.simulation.control_api import load_rules
    from crdkit.simulation.simulation import Simulation

    load_rules(Simulation(), path)


def _check_audit_policy(path: Path) -> None:
    from crdkit.apiserver.observability.audit_policy import AuditPolicy

    AuditPolicy.load(path)


def _check_trace(path: Path) -> None:
    from crdkit.testing.traces import files

    files.check(path)


def _check_file(check: Callable[[Path], None], ctx: click.Context, _param: object, path: Path | None) -> Path | None:
    """Report a mistake in a file before anything starts. ``check`` raises `OSError` or `ValueError`."""
    if path is None or ctx.resilient_parsing:
        return path
    try:
        check(path)
    except (OSError, ValueError) as error:
        raise click.BadParameter(str(error)) from error
    return path


VERSION_HELP: Final = f"{OPTIONS['kube_version'].help} crdkit knows {SUPPORTED[0]} to {SUPPORTED[-1]}."
_VERSION: Final = _Version(syntax.VERSION._replace(parse=partial(KubeVersion.parse, warn=_warn)))
_PATHS: Final = {"input": INPUT_FILE, "output": OUTPUT_FILE, "directory": DIRECTORY}
_ADDITIONS: Final[dict[str, dict[str, Any]]] = {
    "kube_version": {"type": _VERSION, "default": str(DEFAULT), "show_default": True, "help": VERSION_HELP},
    "data_dir": {"cls": _DataDirOption},
    "simulation_rules": {"callback": partial(_check_file, _check_rules)},
    "audit_policy_file": {"callback": partial(_check_file, _check_audit_policy)},
    "trace_file": {"callback": partial(_check_file, _check_trace)},
}
"""Arguments of `click.option` that need code which the declarations of the server options may not import."""


def declared[Function: Callable[..., Any]](
    name: str, *parameter: str, **overrides: Any
) -> Callable[[Function], Function]:
    """Return a decorator that adds the server option ``name``. The other arguments go to `click.option`."""
    option = OPTIONS[name]
    attributes = {"cls": ListedOption, "help": option.help, **_value_attributes(option)}
    if option.described_default:
        attributes["help"] += f"  [default: {option.described_default}]"
    if option.default is not None:
        attributes["default"] = [option.default] if option.syntax.collection else option.default
        attributes["show_default"] = True
    flags = f"{option.flag}/{option.negative_flag}" if option.negative_flag else option.flag
    return click.option(flags, *parameter, **attributes | _ADDITIONS.get(name, {}) | overrides)


def _value_attributes(option: Option) -> dict[str, Any]:
    """Return the arguments of `click.option` that read the value of a server option."""
    form = option.syntax
    if form is syntax.FLAG:
        return {"is_flag": True, "default": option.default_value()}
    if form is syntax.BOOLEAN:
        return {"type": bool, "is_flag": False, "flag_value": True}
    if form.path:
        return {"type": _PATHS[form.path], "multiple": bool(form.collection)}
    if form.collection:
        return {
            "multiple": True,
            "metavar": form.placeholder,
            "callback": lambda _ctx, _param, texts: parsed(option.flag, form.read, texts),
        }
    return {"type": click.Choice(form.choices) if form.choices else _Value(form)}


def gates(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add ``--feature-gates`` and ``--runtime-config``, which change the command's Kubernetes version or versions."""

    @declared("feature_gates")
    @declared("runtime_config")
    @wraps(command)
    def wrapper(**values: Any) -> Any:
        if "kube_versions" in values:
            versions = values["kube_versions"]
            values["kube_versions"] = tuple(release_of(values | {"kube_version": kube}) for kube in versions)
        else:
            values["kube_version"] = release_of(values)
        del values["feature_gates"], values["runtime_config"]
        return command(**values)

    return wrapper


def release_of(values: Mapping[str, object]) -> KubeVersion:
    """Return the release of ``--kube-version``, with its feature gates and APIs. Raises `click.UsageError`."""
    from crdkit.options.values import emulated_release

    try:
        return emulated_release(values, _warn)
    except ValueError as error:
        raise click.UsageError(str(error)) from error


kube_version: Final = declared("kube_version")
"""Adds ``--kube-version`` to a command."""
kube_versions: Final = declared(
    "kube_version", "kube_versions", multiple=True, default=[str(DEFAULT)], help=f"{VERSION_HELP} Repeatable."
)
"""Adds a repeatable ``--kube-version`` to a command."""
inputs: Final = click.argument("paths", nargs=-1, type=SOURCE, metavar="PATH...")
"""Adds PATH arguments to a command, which receives them as ``paths``."""
verbose: Final = click.option("-v", "--verbose", is_flag=True, help="List what was skipped or checked only in part.")
"""Adds ``--verbose`` to a command that prints a report."""


def store_directory(data_dir: Path | None) -> Path:
    """Return the database directory inside the given or the default data directory."""
    try:
        return (data_dir or default_data_directory()) / STORE
    except NoHomeDirectory as error:
        raise click.ClickException(str(error)) from error


def parsed[Parsed](option: str, parse: Callable[[Sequence[str]], Parsed], values: Sequence[str]) -> Parsed:
    """Parse the values of a repeatable option, turning `ValueError` into `click.BadParameter`."""
    try:
        return parse(values)
    except ValueError as error:
        raise click.BadParameter(str(error), param_hint=option) from error


def output[Function: Callable[..., Any]](*formats: str) -> Callable[[Function], Function]:
    """Return a decorator that adds ``--output``, which accepts ``text`` and the given formats."""
    choices = click.Choice(("text", *formats))
    return click.option("-o", "--output", type=choices, default="text", show_default=True, help="Output format.")


def examples(*commands: str) -> str:
    """Return a help epilog that lists ``crdkit`` command lines, marked so that click does not rewrap them."""
    return "\b\nExamples:\n" + "\n".join(f"  crdkit {command}" for command in commands)
