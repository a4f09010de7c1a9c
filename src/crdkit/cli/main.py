"""The ``crdkit`` entry point. A command's module is imported only when that command runs."""

from __future__ import annotations

import importlib
import io
import sys
from typing import Any, Final

import click
from click.exceptions import NoSuchCommand
from click.shell_completion import CompletionItem

from crdkit.cli import options

SECTIONS: Final = {
    "Run a server": {
        "serve": "Run the API server.",
        "ui": "Explore CRDs and objects in a web console.",
        "run": "Run any command against a temporary server.",
        "envtest": "Run a Go or Java operator's tests on crdkit.",
    },
    "Check manifests and CRDs": {
        "validate": "Validate manifests as the API server would.",
        "lint": "Check CRDs for errors and likely mistakes.",
        "diff": "Find breaking changes between two sets of CRDs.",
        "test": "Run YAML test cases against CRDs.",
    },
    "Write CRDs": {
        "sample": "Generate a valid custom resource from a CRD.",
        "schema": "Export JSON Schemas for editors.",
        "cel": "Evaluate a CEL expression.",
        "cost": "Estimate the cost of the CEL rules in CRDs.",
        "upgrade": "Upgrade v1beta1 CRDs to v1.",
    },
    "Manage CRD versions": {
        "convert": "Convert custom resources in files to another version.",
        "migrate": "Migrate custom resources to their storage version.",
        "versions": "Show which clients use each version of a CRD.",
    },
    "Manage stored data": {
        "backup": "Write a snapshot of all objects to a file.",
        "restore": "Restore objects from a backup.",
        "repair": "Remove corrupt objects from the data directory.",
    },
}
COMMANDS: Final = {name: summary for section in SECTIONS.values() for name, summary in section.items()}
"""The summary of each command. Command NAME is the function NAME in ``crdkit.cli.commands.NAME``."""


def _configure_output() -> None:
    """Write UTF-8 to files and pipes in every locale, and escape the characters that a terminal cannot encode."""
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(encoding=None if stream.isatty() else "utf-8", errors="backslashreplace")


class _LazyGroup(click.Group):
    """A command group that lists its commands without importing them."""

    def main(self, *args: Any, **kwargs: Any) -> Any:
        _configure_output()
        # On Windows, click would expand the wildcards in --exclude patterns and CEL expressions too.
        kwargs["windows_expand_args"] = False
        return super().main(*args, **kwargs)

    def list_commands(self, ctx: click.Context) -> list[str]:
        return sorted(COMMANDS)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        width = max(map(len, COMMANDS))
        for title, commands in SECTIONS.items():
            with formatter.section(title):
                formatter.write_dl([(name.ljust(width), summary) for name, summary in commands.items()])

    def shell_complete(self, ctx: click.Context, incomplete: str) -> list[CompletionItem]:
        names = [
            CompletionItem(name, help=summary) for name, summary in COMMANDS.items() if name.startswith(incomplete)
        ]
        return names + click.Command.shell_complete(self, ctx, incomplete)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        try:
            return super().resolve_command(ctx, args)
        except NoSuchCommand as error:
            # click suggests only registered commands, and this group registers none.
            raise NoSuchCommand(error.command_name, possibilities=COMMANDS, ctx=ctx) from None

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
