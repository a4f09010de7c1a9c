"""Lets the commands that run an operator or its tests serve the Kubernetes release that its project is written for."""

from __future__ import annotations

import functools
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click
from click.core import ParameterSource

from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.cli import options, reporting

if TYPE_CHECKING:
    from crdkit.testing.envtest.project_version import ProjectVersion

DEFAULT_HELP: Final = (
    f"[default: ENVTEST_K8S_VERSION in the environment or the Makefile, k8s.io/api in go.mod, or {DEFAULT}]"
)
OPTION: Final = {"show_default": False, "help": f"{options.VERSION_HELP}  {DEFAULT_HELP}"}
"""Overrides ``--kube-version`` for a command that is `followed`."""


def find(option: str | None, command: Sequence[str]) -> ProjectVersion:
    """Return the version for a command in the working directory. Raises `click.UsageError`."""
    from crdkit.testing.envtest import project_version  # noqa: PLC0415 (keeps --help fast)

    try:
        return project_version.find(option, command, Path.cwd())
    except ValueError as error:
        raise click.UsageError(str(error)) from error


def announce(version: str | KubeVersion, source: str) -> KubeVersion:
    """Return the release that is served for a version, after printing which that is, and why."""
    prefix = f"crdkit {click.get_current_context().command.name}:"
    kube = KubeVersion.parse(version, lambda message: reporting.warn(f"{prefix} warning: {message}"))
    reporting.warn(f"{prefix} serving Kubernetes {kube.release} {source}")
    return kube


def followed(function: Callable[..., Any]) -> Callable[..., Any]:
    """Make the project's version the default of ``--kube-version``, for a `options.WrapperCommand`.

    This must be above the decorators that use the version, such as that of the feature gates.
    """

    @functools.wraps(function)
    def wrapper(*, kube_version: KubeVersion, **values: Any) -> Any:
        context = click.get_current_context()
        source = context.get_parameter_source("kube_version")
        if source is not ParameterSource.COMMANDLINE and not (version := find(None, values["command"])).is_default:
            if source is ParameterSource.DEFAULT_MAP:  # envtest reads no such file, so it may serve another release.
                announce(kube_version, f"from {context.meta[options.SETTING_PLACES]['kube_version']}")
            else:
                kube_version = announce(version.text, version.source)
        return function(kube_version=kube_version, **values)

    return wrapper
