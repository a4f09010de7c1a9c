"""The ``crdkit`` entry point. A command's module is imported only when that command runs."""

from __future__ import annotations

import importlib
from typing import Final

import click

from crdkit.cli import options
from crdkit.meta import codegen

COMMANDS: Final = {
    "backup": "Write a snapshot of all objects to a file.",
    "cel": "Evaluate a CEL expression.",
    "convert": "Convert custom resources in files to another version.",
    "cost": "Estimate the cost of the CEL rules in CRDs.",
    "diff": "Find breaking changes between two sets of CRDs.",
    "envtest": "Run a Go or Java operator's tests on crdkit.",
    "lint": "Check CRDs for errors and likely mistakes.",
    "migrate": "Migrate custom resources to their storage version.",
    "repair": "Remove corrupt objects from the data directory.",
    "restore": "Restore objects from a backup.",
    "sample": "Generate a valid custom resource from a CRD.",
    "serve": "Run the API server.",
    "test": "Run YAML test cases against CRDs.",
    "upgrade": "Upgrade v1beta1 CRDs to v1.",
    "validate": "Validate manifests as the API server would.",
    "versions": "Show which clients use each version of a CRD.",
}
"""The summary of each command. Command NAME is the function NAME in ``crdkit.cli.commands.NAME``."""


class _LazyGroup(click.Group):
    """A command group that lists its commands without importing them."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return sorted(COMMANDS)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        with formatter.section("Commands"):
            formatter.write_dl(sorted(COMMANDS.items()))

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        if cmd_name not in COMMANDS:
            return None
        command: click.Command = getattr(importlib.import_module(f"crdkit.cli.commands.{cmd_name}"), cmd_name)
        return command


@click.group(
    cls=_LazyGroup,
    epilog=options.examples("serve --memory", "validate config/crd config/samples"),
    context_settings={"help_option_names": ["-h", "--help"]},
)
@click.version_option(package_name="crdkit")
def main() -> None:
    """Serve, validate and test Kubernetes CustomResourceDefinitions (CRDs) without a cluster."""
    try:
        codegen.mode()
    except ValueError as error:
        raise click.UsageError(str(error)) from error
