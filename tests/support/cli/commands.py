"""Runs a command in this process."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from click.testing import CliRunner, Result

from crdkit.cli.main import main

TOO_LOW = "spec.replicas: Invalid value: 0: spec.replicas in body should be greater than or equal to 1"


def crdkit(*arguments: str | Path, stdin: str | None = None) -> Result:
    return CliRunner().invoke(main, [str(argument) for argument in arguments], input=stdin, catch_exceptions=False)


def validate(*arguments: str) -> dict[str, Any]:
    """Return the JSON report, with the files that have errors and the reason for each unchecked file."""
    result = crdkit("validate", *arguments, "-o", "json")
    report: dict[str, Any] = json.loads(result.stdout)
    errors = [finding["file"] for finding in report["findings"] if finding["severity"] == "error"]
    return report | {"errors": errors, "reasons": {entry["file"]: entry["reason"] for entry in report["unchecked"]}}
