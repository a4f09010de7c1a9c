#!/usr/bin/env python3
"""Install the wheel in dist/ into a new virtual environment, and run tests/smoke there, outside the checkout.

The environment uses the interpreter that runs this script, and the newest dependencies, as a user's would.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).resolve().parents[1]


def run(directory: str, *command: str | Path) -> None:
    """Run a command without the caller's Python settings, and exit if it fails."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("PYTHON", "PYTEST"))}
    if status := subprocess.call(command, cwd=directory, env=environment):
        sys.exit(status)


def main() -> None:
    """Install and test the wheel."""
    wheels = list(ROOT.glob("dist/*.whl"))
    if len(wheels) != 1:
        sys.exit(f"expected one wheel in dist/, found {len(wheels)}: run make dist")
    print(f"Testing {wheels[0].name} on Python {sys.version.split()[0]} ({sys.platform})", flush=True)
    with tempfile.TemporaryDirectory(prefix="crdkit smoke ", ignore_cleanup_errors=True) as directory:
        python = Path(directory, "venv", "Scripts/python.exe" if sys.platform == "win32" else "bin/python")
        options = ("--quiet", "--disable-pip-version-check", "--no-compile", "--only-binary=:all:")
        tests = shutil.copy(ROOT / "tests/smoke/test_installation.py", directory)
        run(directory, sys.executable, "-m", "venv", "venv")
        run(
            directory,
            python,
            "-m",
            "pip",
            "install",
            *options,
            f"{wheels[0]}[upgrade]",
            "pytest",
            "pytest-timeout",
        )
        run(directory, python, "-m", "pytest", "-q", "-ra", "-Werror", "--timeout=120", "-o", "markers=slow", tests)


if __name__ == "__main__":
    main()
