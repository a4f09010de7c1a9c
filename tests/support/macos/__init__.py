"""An imitation of macOS on Linux, for the Python programs that a shell starts. It has Linux's kernel and programs."""

import shlex
import sys
from pathlib import Path

import pytest

needs_linux = pytest.mark.skipif(sys.platform != "linux", reason="simulates other systems on Linux")


def imitation(directory: Path) -> str:
    """Create a home and a temporary directory in ``directory``, and return the shell commands that enter macOS."""
    home = directory / "Users/ann"
    home.mkdir(parents=True)
    (directory / "private/var/T").mkdir(parents=True)
    (directory / "var").symlink_to("private/var")
    variables = {"HOME": home, "TMPDIR": f"{directory}/var/T/", "PYTHONPATH": Path(__file__).parent / "site"}
    exports = [f"export {name}={shlex.quote(str(value))}" for name, value in variables.items()]
    return "\n".join([*exports, "unset XDG_CACHE_HOME XDG_CONFIG_HOME XDG_DATA_HOME XDG_STATE_HOME", "ulimit -Sn 256"])
