"""Runs pytest on a separate project."""

import os
import subprocess
import sys
from pathlib import Path


def run_pytest(directory: Path, *options: str, **environment: str) -> subprocess.CompletedProcess[str]:
    """Run pytest in a directory. ``stdout`` includes standard error."""
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "-p", "no:asyncio", *options]
    return subprocess.run(
        command,
        cwd=directory,
        env=os.environ | {"PYTEST_ADDOPTS": "", "XDG_CACHE_HOME": str(directory / ".cache")} | environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
