"""Commands that are printed for the user to paste into a shell."""

from __future__ import annotations

import shlex
import sys


def export(name: str, value: object) -> str:
    """Return the command that sets an environment variable in a POSIX shell, or in PowerShell on Windows."""
    if sys.platform == "win32":
        escaped = str(value).replace("'", "''")
        return f"$env:{name} = '{escaped}'"
    return f"export {name}={shlex.quote(str(value))}"
