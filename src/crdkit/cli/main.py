"""The command ``crdkit``: which commands there are. A command's own module is loaded when it is called."""

from __future__ import annotations

import importlib
from typing import Final

import click

from crdkit.meta import codegen

COMMANDS: Final = {
    "backup": "crdkit.cli.commands.backup",
    "cel": "crdkit.cli.commands.cel",
    "convert": "crdkit.cli.commands.convert",
    "cost": "crdkit.cli.commands.cost",
    "lint": "crdkit.cli.commands.lint",
    "migrate": "crdkit.cli.commands.migrate",
    "repair": "crdkit.cli.commands.repair",
    "restore": "crdkit.cli.commands.restore",
    "serve": "crdkit.cli.commands.serve",
    "upgrade": "crdkit.cli.commands.upgrade",
    "validate": "crdkit.cli.commands.validate",
    "versions": "crdkit.cli.commands.versions",
}


class _Commands(click.Group):
    def list_commands(self, ctx: click.Context) -> list[str]:
        del ctx
        return sorted(COMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        del ctx
        module = COMMANDS.get(cmd_name)
        if module is None:
            return None
        command: click.Command = getattr(importlib.import_module(module), cmd_name)
        return command


@click.group(cls=_Commands, context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(package_name="crdkit")
def main() -> None:
    """The Kubernetes API server for CustomResourceDefinitions."""
    try:
        codegen.mode()
    except ValueError as error:
        raise click.UsageError(str(error)) from error
