"""Runs a command in this process."""

import gc
import json
import signal
from pathlib import Path
from typing import Any

from click.testing import CliRunner, Result

from crdkit.cli.main import main

TOO_LOW = "spec.replicas: Invalid value: 0: spec.replicas in body should be greater than or equal to 1"


def crdkit(*arguments: str | Path, stdin: str | None = None) -> Result:
    """Run a command, and undo the changes that ``serve`` and ``explore`` make to the process before they fail.

    A command that gets as far as starting a server needs a process of its own.
    """
    handlers = {number: signal.getsignal(number) for number in signal.Signals}
    try:
        return CliRunner().invoke(main, [str(argument) for argument in arguments], input=stdin, catch_exceptions=False)
    finally:
        gc.enable()
        for number, handler in handlers.items():
            if signal.getsignal(number) != handler:
                signal.signal(number, handler)


def validate(*arguments: str) -> dict[str, Any]:
    """Return the JSON report, with the files that have errors and the reason for each unchecked file."""
    result = crdkit("validate", *arguments, "-o", "json")
    report: dict[str, Any] = json.loads(result.stdout)
    errors = [finding["file"] for finding in report["findings"] if finding["severity"] == "error"]
    return report | {"errors": errors, "reasons": {entry["file"]: entry["reason"] for entry in report["unchecked"]}}
