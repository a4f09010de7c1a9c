"""The options with which every command reads manifests."""

from collections.abc import Callable, Sequence
from dataclasses import fields
from functools import wraps
from typing import Any, Final

import click
from click.core import ParameterSource

from crdkit.checkers.manifests import loading
from crdkit.checkers.manifests.options import ReadOptions, Sandbox
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.report.progress import Progress
from crdkit.checkers.sandbox import access
from crdkit.cli import config, options, reporting
from crdkit.system import SYSTEM

_HELM_PARAMETERS: Final = ("helm_option", "helm_values")
PARAMETERS: Final = (
    *_HELM_PARAMETERS,
    "kustomize_option",
    "exclude",
    "render",
    "allow_remote",
    "sandbox",
    "substitute",
    "jobs",
)
"""The parameters that say only how manifests are read."""


def _check_variables(_ctx: click.Context, _param: click.Parameter, settings: tuple[str, ...]) -> tuple[str, ...]:
    if not all("=" in setting for setting in settings):
        raise click.BadParameter("expected NAME=VALUE")
    return settings


def _repeatable(name: str, metavar: str, description: str, **attributes: Any) -> Callable[..., Any]:
    return options.manifest_option(
        name, multiple=True, metavar=metavar, help=f"{description} Repeatable.", **attributes
    )


_OPTIONS: Final = (
    _repeatable("--exclude", "PATTERN", "Skip the files and directories that match PATTERN, written as in .gitignore."),
    options.manifest_option(
        "--render/--no-render", default=True, show_default=True, help="Render kustomizations and Helm charts."
    ),
    options.manifest_option(
        "--allow-remote/--no-allow-remote",
        help="Use the Helm charts, kustomize bases, test inputs and conversion webhooks that files refer to by URL.",
    ),
    options.manifest_option(
        "--sandbox",
        type=click.Choice([mode.value for mode in Sandbox]),
        default=Sandbox.AUTO.value,
        show_default=True,
        help="Whether the kernel confines Helm and kustomize. With required, the command fails where it cannot. With"
        " off, they get your files, variables and network, as their plugins need.",
    ),
    _repeatable("--kustomize-option", "FLAG", "Pass a flag to kustomize build."),
    _repeatable("--helm-option", "FLAG", "Pass a flag to helm template."),
    _repeatable(
        "--helm-values",
        "PATTERN",
        "Render each Helm chart once for each values file that matches PATTERN. To use two files together, "
        "separate them with a comma.",
    ),
    _repeatable(
        "--substitute",
        "NAME=VALUE",
        "Replace the variable ${NAME} in manifests with VALUE, as Flux does.",
        callback=_check_variables,
    ),
    config.option,
)
_JOBS: Final = options.manifest_option(
    "-j", "--jobs", type=options.COUNT, metavar="N", help="Number of processes to use.  [default: one per CPU]"
)


def read_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add the options of `ReadOptions` and the configuration file to a command, which receives them as ``reading``.

    The command must also have ``--kube-version``, or the server options.
    """
    return _JOBS(read_options_without_jobs(command))


def read_options_without_jobs(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add the `read_options` to a command that has a ``--jobs`` of its own. It reads its manifests in one process."""

    @wraps(command)
    def wrapper(**values: Any) -> Any:
        given = {field.name: values.pop(field.name) for field in fields(ReadOptions) if field.name in values}
        source_of = click.get_current_context().get_parameter_source
        given["exclude_named"] = source_of("exclude") is ParameterSource.COMMANDLINE
        given["trusts_helm_values"] = source_of("helm_values") is ParameterSource.COMMANDLINE
        if "jobs" in given and given["jobs"] is None:
            given["jobs"] = SYSTEM.available_cores()
        kube = values.get("kube_version") or min(values["kube_versions"])
        given["sandbox"] = Sandbox(given["sandbox"])
        reading = ReadOptions(kube=kube, **given)
        if reading.sandbox is Sandbox.REQUIRED and reading.render and (reason := access.why_not_enforced()):
            reporting.fail(
                f"{reason}. Use --no-render, or if you trust the input, --sandbox=auto (in the GitHub action,"
                " 'sandbox: auto')"
            )
        if not reading.render:
            options.warn_unused("with --no-render", *_HELM_PARAMETERS, "kustomize_option")
        try:
            return command(reading=reading, **values)
        finally:
            for notice in sorted(reading.notices):
                reporting.warn(notice)

    return options.combine(*_OPTIONS)(wrapper)


def load(paths: Sequence[str], reading: ReadOptions, progress: Progress, *, is_whole_input: bool = True) -> Manifests:
    """Read the manifests that a command is given. Raises `NoInput` if there are no paths or one is unreadable.

    ``is_whole_input`` says that the command reads no other files to which the options could apply.
    """
    if not paths:
        raise NoInput("no files given")
    manifests = loading.load(paths, reading, progress)
    if is_whole_input:
        warn_if_nothing_to_render(reading)
    return manifests


def warn_if_nothing_to_render(reading: ReadOptions) -> None:
    """Warn about the options for rendering that have applied to nothing. Call this after all input is read."""
    options.warn_unused("without one of its variables in a manifest outside a chart", *{"substitute"} - reading.used)
    if reading.render:  # --no-render has its own warning.
        options.warn_unused("without a Helm chart in the input", *set(_HELM_PARAMETERS) - reading.used)
        options.warn_unused("without a kustomization in the input", *{"kustomize_option"} - reading.used)
