"""Find the programs that tests use on the PATH. One that is too old, or does not run, counts as missing.

Further versions of kubectl and Helm are named like ``kubectl-1.33`` or ``helm-3``.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from functools import cache
from pathlib import Path
from typing import Final

import pytest

from tests.support.requirements import Requirement

Version = tuple[int, int]

OLDEST_HELM: Final = (3, 17)
OLDEST_KUBECTL: Final = (1, 32)
"""The oldest client of the server. The kustomize in older versions can still render manifests."""
OLDEST_KUBECTL_FOR_KUSTOMIZE: Final = (1, 27)
OLDEST_KUSTOMIZE: Final = (5, 0)


@cache
def version_of(program: str, *arguments: str) -> Version:
    """Return the major and minor version that a program prints, or (0, 0) if it is missing or fails."""
    try:
        output = subprocess.run([program, *arguments], capture_output=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return (0, 0)
    match = re.search(rb"(\d+)\.(\d+)", output)
    return (int(match[1]), int(match[2])) if match else (0, 0)


def _find(name: str, version_flag: str, oldest: Version) -> dict[str, Path]:
    """Return the executable for each installed ``major.minor`` version from ``oldest`` on, newest last."""
    suffixed = {path.name for directory in os.get_exec_path() for path in Path(directory).glob(f"{name}-[0-9]*")}
    found: dict[Version, Path] = {}
    for program in [*sorted(suffixed), name]:
        version = version_of(program, "version", version_flag)
        if version >= oldest:
            found[version] = Path(shutil.which(program)).absolute()
    return {f"{major}.{minor}": path for (major, minor), path in sorted(found.items())}


def _has_kustomize() -> bool:
    """Return whether the program that crdkit would render kustomizations with is supported."""
    if shutil.which("kustomize"):
        return version_of("kustomize", "version") >= OLDEST_KUSTOMIZE
    return version_of("kubectl", "version", "--client") >= OLDEST_KUBECTL_FOR_KUSTOMIZE


KUBECTL_VERSIONS: Final = _find("kubectl", "--client", OLDEST_KUBECTL)
KUBECTL: Final = next(reversed(KUBECTL_VERSIONS.values()), None)
"""The newest kubectl."""
HELM_VERSIONS: Final = {version.split(".")[0]: path for version, path in _find("helm", "--short", OLDEST_HELM).items()}
"""The newest Helm of each major version."""

needs_kubectl = Requirement.KUBECTL.skip_unless(version_of("kubectl", "version", "--client") >= OLDEST_KUBECTL)
needs_kustomize = Requirement.KUBECTL.skip_unless(_has_kustomize())
needs_helm = Requirement.HELM.skip_unless(version_of("helm", "version", "--short") >= OLDEST_HELM)


def slow_unless_newest(version: str, installed: dict[str, Path]) -> list[pytest.MarkDecorator]:
    """Return the marks that make ``make test`` use only the newest version of a program."""
    return [pytest.mark.slow] if version in list(installed)[:-1] else []


def require_user_namespaces() -> None:
    """Skip the test unless this machine lets a user create namespaces."""
    if subprocess.call("unshare -Urnm mount -t tmpfs none /mnt", shell=True):
        Requirement.USER_NAMESPACES.skip()


def _helm_parameter(major: str) -> object:
    marks = [Requirement.HELM.skip_unless(major in HELM_VERSIONS), *slow_unless_newest(major, HELM_VERSIONS)]
    return pytest.param(HELM_VERSIONS.get(major), id=f"helm-{major}", marks=marks)


HELM_3: Final = _helm_parameter("3")
HELM_4: Final = _helm_parameter("4")
