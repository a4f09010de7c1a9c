"""Runs ``crdkit diff`` on files."""

import json
from pathlib import Path

from click.testing import CliRunner

from crdkit.cli.main import main


def run(command):
    return CliRunner().invoke(main, command, catch_exceptions=False)


def write(name, *objects):
    Path(name).parent.mkdir(exist_ok=True)
    Path(name).write_text("\n".join(map(json.dumps, objects)))
