"""Find the programs on the PATH. One that is too old, or does not run, counts as missing.

Further versions of kubectl and Helm are named like ``kubectl-1.33`` or ``helm-3``.
"""

import os
import re
import shutil
import subprocess
from functools import cache
from pathlib import Path
from typing import Final

Version = tuple[int, int]

OLDEST_HELM: Final = (3, 17)
OLDEST_KUBECTL: Final = (1, 32)
"""The oldest client of the server. The kustomize in older versions can still render manifests."""


@cache
def version_of(program: str, *arguments: str) -> Version:
    """Return the major and minor version that a program prints, or (0, 0) if it is missing or fails."""
    try:
        output = subprocess.run([program, *arguments], capture_output=True, check=True).stdout
    except OSError, subprocess.CalledProcessError:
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


KUBECTL_VERSIONS: Final = _find("kubectl", "--client", OLDEST_KUBECTL)
KUBECTL: Final = next(reversed(KUBECTL_VERSIONS.values()), None)
"""The newest kubectl."""
HELM_VERSIONS: Final = {version.split(".")[0]: path for version, path in _find("helm", "--short", OLDEST_HELM).items()}
"""The newest Helm of each major version."""
