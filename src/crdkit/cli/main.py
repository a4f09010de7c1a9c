"""The ``crdkit`` entry point. A command's module is imported only when that command runs."""

import atexit
import gc
import importlib
import io
import logging
import os
import sys
import threading
import traceback
from collections.abc import Mapping
from typing import Any, Final

import click
from click.shell_completion import CompletionItem

from crdkit.checkers.report import escaping
from crdkit.cli import options, standard_streams

_EXIT_SECONDS: Final = 2.0
_OBJECTS_PER_COLLECTION: Final = 200_000
SECTIONS: Final = {
    "Run a server": {
        "serve": "Run the API server.",
        "ui": "Explore CRDs and objects in a web console.",
    },
    "Test an operator": {
        "run": "Run any command against a temporary server.",
        "envtest": "Run a Go, Java or Rust operator's tests on crdkit.",
        "explore": "Look for an operator's bugs (experimental).",
    },
    "Check manifests and CRDs": {
        "validate": "Validate manifests as the API server would.",
        "lint": "Check CRDs for errors and likely mistakes (experimental rules).",
        "diff": "Find breaking changes between two sets of CRDs.",
        "test": "Run YAML test cases against CRDs.",
    },
    "Write CRDs": {
        "cel": "Evaluate a CEL expression.",
        "cost": "Estimate the cost of the CEL rules in CRDs.",
        "generate": "Generate sample objects, or JSON Schemas for editors.",
    },
    "Maintain": {
        "versions": "Test conversions, and move objects and CRDs to a new version.",
        "storage": "Back up, restore or repair a server's objects.",
    },
}
COMMANDS: Final = {name: summary for section in SECTIONS.values() for name, summary in section.items()}
"""The summary of each command. Command NAME is the function NAME in ``crdkit.cli.commands.NAME``."""
SUBCOMMANDS: Final = {
    "generate": {
        "sample": "Generate a valid custom resource from a CRD.",
        "schema": "Export JSON Schemas for editors.",
    },
    "versions": {
        "test": "Look for losses in a conversion (experimental).",
        "convert": "Convert custom resources in files to another version.",
        "serve": "Serve a Python function as a conversion webhook.",
        "migrate-storage": "Rewrite a cluster's objects in their storage version.",
        "clients": "Show which clients use each version of a CRD.",
        "upgrade-v1beta1": "Rewrite v1beta1 CRDs in files as v1.",
    },
    "storage": {
        "backup": "Write a snapshot of all objects to a file.",
        "restore": "Restore objects from a backup.",
        "repair": "Remove corrupt objects from the data directory.",
    },
}
"""The commands of each group, whose modules are in a package of the group's name."""


class _LogFormatter(logging.Formatter):
    """Escapes log messages, such as those of the API server's code, which can quote a manifest."""

    def format(self, record: logging.LogRecord) -> str:
        return escaping.terminal(super().format(record), multiline=True)


def _print_traceback(_kind: type[BaseException], error: BaseException, _traceback: object) -> None:
    """Print the traceback of a bug. It is escaped, since the exception can quote a manifest."""
    text = "".join(traceback.format_exception(error)).rstrip()
    sys.stderr.write(f"{escaping.terminal(text, multiline=True)}\n")


def _configure_output() -> None:
    """Write UTF-8 to files and pipes in every locale, and escape the characters that a terminal cannot encode.

    Log messages that no handler receives go to standard error, so they are escaped like all other messages.
    """
    if logging.lastResort:
        logging.lastResort.setFormatter(_LogFormatter())
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(encoding=None if stream.isatty() else "utf-8", errors="backslashreplace")


class _LazyGroup(click.Group):
    """A command group that lists its commands without importing them."""

    def __init__(self, *args: Any, sections: Mapping[str, Mapping[str, str]], package: str, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._sections, self._package = sections, package
        self._summaries = {name: summary for section in sections.values() for name, summary in section.items()}

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        """Run a command as the main program of the process."""
        sys.excepthook = _print_traceback
        # Modules and documents live until exit, so scanning them for cycles wastes time. A server has its own settings.
        gc.set_threshold(_OBJECTS_PER_COLLECTION)
        atexit.register(gc.freeze)
        self._is_interrupted = False
        try:
            with standard_streams.guarded():
                return super().__call__(*args, **kwargs)
        finally:
            if self._is_interrupted:  # Python would wait for the threads that are still computing.
                timer = threading.Timer(_EXIT_SECONDS, os._exit, [1])
                timer.daemon = True
                timer.start()

    def main(self, *args: Any, **kwargs: Any) -> Any:
        _configure_output()
        # On Windows, click would expand the wildcards in --exclude patterns and CEL expressions too.
        kwargs["windows_expand_args"] = False
        return super().main(*args, **kwargs)

    def invoke(self, ctx: click.Context) -> Any:
        try:
            return super().invoke(ctx)
        except KeyboardInterrupt:
            self._is_interrupted = True
            raise
        except click.ClickException as error:
            # It can quote the configuration file, or a file name that a shell has expanded to an argument.
            error.message = escaping.terminal(error.message, multiline=True)  # type: ignore[misc]  # declared final
            raise

    def list_commands(self, ctx: click.Context) -> list[str]:
        return sorted(self._summaries)

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        ctx.meta[options.SHORT_HELP] = args[:1] == ["-h"]
        return super().parse_args(ctx, args)

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        if ctx.meta.get(options.SHORT_HELP):
            formatter.write_paragraph()
            with formatter.indentation():
                formatter.write_dl(list(self._summaries.items()))
        else:
            super().format_options(ctx, formatter)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        width = max(map(len, self._summaries))
        for title, commands in self._sections.items():
            with formatter.section(title):
                formatter.write_dl([(name.ljust(width), summary) for name, summary in commands.items()])

    def shell_complete(self, ctx: click.Context, incomplete: str) -> list[CompletionItem]:
        names = [
            CompletionItem(name, help=text) for name, text in self._summaries.items() if name.startswith(incomplete)
        ]
        return names + click.Command.shell_complete(self, ctx, incomplete)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        if args[0] not in self._summaries and not args[0].startswith("-") and not ctx.resilient_parsing:
            ctx.fail(f"No such command {args[0]!r}.{_suggestion(args[0])}")
        return super().resolve_command(ctx, args)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        if cmd_name not in self._summaries:
            return None
        name = cmd_name.replace("-", "_")
        module = f"{self._package}.{name}"
        if cmd_name in SUBCOMMANDS:
            sections = {"Commands": SUBCOMMANDS[cmd_name]}
            return _LazyGroup(cmd_name, help=COMMANDS[cmd_name], sections=sections, package=module)
        command: click.Command = getattr(importlib.import_module(module), name)
        return command


def _suggestion(unknown: str) -> str:
    """Return a sentence that names the command closest to an unknown one, or "" if none is close."""
    from difflib import get_close_matches  # noqa: PLC0415 (keeps start-up short)

    known = {"version": "--version", **{name: name for name in COMMANDS}}
    known |= {name.partition("-")[0]: f"{group} {name}" for group, names in SUBCOMMANDS.items() for name in names}
    return "".join(f" Did you mean 'crdkit {known[name]}'?" for name in get_close_matches(unknown, known, n=1))


@click.group(
    cls=_LazyGroup,
    sections=SECTIONS,
    package="crdkit.cli.commands",
    epilog=options.examples(
        "run config/crd -- pytest", "envtest -- go test ./...", "validate config/crd config/samples"
    ),
    context_settings={"help_option_names": ["-h", "--help"]},
)
@click.version_option(package_name="crdkit")
def main() -> None:
    """Test Kubernetes operators, and check CRDs and manifests, without a cluster."""
