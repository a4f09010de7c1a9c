"""Installs crdkit as its users have it: from a wheel, with compiled bytecode, in an environment of its own.

An editable installation hides costs. For example, pytest rewrites the asserts only of the files that a wheel lists.
"""

import subprocess
import sys
from pathlib import Path
from typing import Final

from scripts.support import ROOT

_UV: Final = (sys.executable, "-m", "uv", "--quiet")
_PRINT_SOURCE: Final = """
from importlib.metadata import distribution
found = distribution("crdkit")
print(f"@ {found.origin.url}" if found.origin else f"=={found.version}")
"""


def create(directory: Path, crdkit: Path | None = None) -> Path:
    """Create a virtual environment with pytest and crdkit, and return the directory of its programs.

    The code is that of this checkout, or else that from which the program ``crdkit`` was installed.
    """
    python, source = Path(sys.executable), f"@ {ROOT.as_uri()}"
    if crdkit:
        python = crdkit.absolute().with_name("python")
        source = _output(python, "-c", _PRINT_SOURCE).strip()
    _output(*_UV, "venv", "--python", python, directory)
    # uv would reuse the wheel of a directory whose pyproject.toml has not changed.
    options = ("--compile-bytecode", "--refresh-package=crdkit", f"--constraint={ROOT / 'requirements-dev.lock'}")
    _output(*_UV, "pip", "install", f"--python={directory}", *options, f"crdkit[etcd,upgrade] {source}", "pytest")
    return directory / "bin"


def forget_rewritten_modules(programs: Path) -> None:
    """Delete the bytecode in which pytest has cached its rewritten modules."""
    for path in programs.parent.rglob("*-pytest-*.pyc"):
        path.unlink()


def _output(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True)  # noqa: S603
