"""The help output of every command."""

from __future__ import annotations

import re
import shlex
import subprocess
import sys

import click
import pytest
from click.testing import CliRunner

from crdkit.cli.main import COMMANDS, main
from crdkit.server.directories import default_data_directory


@pytest.mark.parametrize("name", COMMANDS)
def test_help_has_examples_that_use_existing_options(name: str) -> None:
    examples = re.findall(rf"^ +crdkit {name}\b(.*)$", CliRunner().invoke(main, [name, "--help"]).output, re.MULTILINE)
    command = main.get_command(click.Context(main), name)
    assert command is not None
    assert examples
    used = {word for example in examples for word in shlex.split(example) if re.match("--.", word)}
    assert used <= {option for param in command.params for option in (*param.opts, *param.secondary_opts)}


def test_help_shows_the_default_data_directory() -> None:
    assert str(default_data_directory()) in CliRunner().invoke(main, ["backup", "--help"], terminal_width=500).output


def test_top_level_help_imports_no_command() -> None:
    code = "import sys; from crdkit.cli.main import main; main(['--help'], standalone_mode=False); print(*sys.modules)"
    output = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout
    assert COMMANDS["validate"] in output
    assert "crdkit.cli.commands" not in output
