"""Find kubectl and Helm on the PATH. Further versions are named like ``kubectl-1.33`` or ``helm-3``.

Run as a module, this fails if any test would be skipped because one of these programs is missing.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Final

import pytest

INSTALL_HINT: Final = "put it on the PATH, or run make tools"


def _find(name: str, version_flag: str, oldest: tuple[int, int]) -> dict[str, Path]:
    """Return the executable for each installed ``major.minor`` version from ``oldest`` on, newest last."""
    suffixed = {path.name for directory in os.get_exec_path() for path in Path(directory).glob(f"{name}-[0-9]*")}
    found: dict[tuple[int, int], Path] = {}
    for program in filter(None, map(shutil.which, [*sorted(suffixed), name])):
        output = subprocess.run([program, "version", version_flag], capture_output=True, check=False).stdout
        if match := re.search(rb"v(\d+)\.(\d+)", output):
            found[int(match[1]), int(match[2])] = Path(program).absolute()
    return {f"{major}.{minor}": path for (major, minor), path in sorted(found.items()) if (major, minor) >= oldest}


KUBECTL_VERSIONS: Final = _find("kubectl", "--client", (1, 32))
KUBECTL: Final = next(reversed(KUBECTL_VERSIONS.values()), None)
"""The newest kubectl."""
needs_kubectl = pytest.mark.skipif(KUBECTL is None, reason=f"needs kubectl 1.32 or later: {INSTALL_HINT}")

HELM_VERSIONS: Final = {version.split(".")[0]: path for version, path in _find("helm", "--short", (3, 17)).items()}
"""The newest Helm of each major version."""


def slow_unless_newest(version: str, installed: dict[str, Path]) -> list[pytest.MarkDecorator]:
    """Return the marks that make ``make test`` use only the newest version of a program."""
    return [pytest.mark.slow] if version in list(installed)[:-1] else []


def require_user_namespaces() -> None:
    """Skip the test unless this machine lets a user create namespaces."""
    if subprocess.call("unshare -Urnm mount -t tmpfs none /mnt", shell=True):
        pytest.skip("needs user namespaces")


def _helm_parameter(major: str) -> object:
    missing = pytest.mark.skipif(major not in HELM_VERSIONS, reason=f"needs a recent Helm {major}: {INSTALL_HINT}")
    marks = [missing, *slow_unless_newest(major, HELM_VERSIONS)]
    return pytest.param(HELM_VERSIONS.get(major), id=f"helm-{major}", marks=marks)


HELM_3: Final = _helm_parameter("3")
HELM_4: Final = _helm_parameter("4")

if __name__ == "__main__":
    print(f"Found kubectl {list(KUBECTL_VERSIONS)} and Helm {list(HELM_VERSIONS)}")
    if not (KUBECTL_VERSIONS.keys() >= {"1.32", "1.33"} and HELM_VERSIONS.keys() >= {"3", "4"}):
        sys.exit("kubectl 1.32, kubectl 1.33, Helm 3 and Helm 4 are required")
