"""An option's name means the same in every command.

A test cannot read a meaning. It compares the type and the first sentence of the help, and every difference in these
must be listed here with the meaning that the commands share.
"""

import re
from collections import defaultdict
from collections.abc import Iterator

import click
import pytest

from crdkit.cli.main import main

REVIEWED = {
    "--audit-log-path": ("the server's audit log", {"versions clients"}),
    "--data-dir": ("the directory with the server's state", {"run", "ui"}),
    "--dry-run": ("report what the command would change", {"versions migrate-storage"}),
    "--ignore-field": ("drop findings at or below a field", {"versions test"}),
    "--jobs": ("how much is done in parallel", {"explore"}),
    "--kube-version": ("the Kubernetes version to emulate", {"envtest"}),
    "--time-limit": ("when to stop looking for faults", {"versions test"}),
}
"""For each option, its meaning, and the commands that declare it in other words or with another type than the rest."""


def options_of(command: click.Command, name: str = "") -> Iterator[tuple[str, click.Option]]:
    for param in command.params:
        if isinstance(param, click.Option):
            yield name, param
    if isinstance(command, click.Group):
        context = click.Context(command)
        for word in command.list_commands(context):
            yield from options_of(command.get_command(context, word), f"{name} {word}".strip())


def declarations() -> dict[str, dict[str, click.Option]]:
    """Return the options of all commands, by each of their spellings and then by command."""
    found = defaultdict(dict)
    for command, option in options_of(main):
        for spelling in (*option.opts, *option.secondary_opts):
            found[spelling][command] = option
    return found


def long_name(option: click.Option) -> str:
    return max(option.opts, key=len)


def description(option: click.Option) -> tuple[str, str]:
    return option.type.name, re.split(r"\.(?: |$)", option.help or "")[0]


def placeholder(option: click.Option) -> str:
    return "" if option.is_flag else option.metavar or option.type.name.upper()


def test_every_use_of_a_name_takes_the_same_kind_of_value() -> None:
    for spelling, by_command in declarations().items():
        shapes = {(long_name(option), placeholder(option), option.envvar) for option in by_command.values()}
        assert len(shapes) == 1, f"{spelling} differs between {', '.join(by_command)}"


def test_every_use_of_a_name_has_the_same_description() -> None:
    for spelling, by_command in declarations().items():
        _, exceptions = REVIEWED.get(long_name(next(iter(by_command.values()))), ("", set()))
        descriptions = {description(option) for command, option in by_command.items() if command not in exceptions}
        assert len(descriptions) == 1, f"{spelling} needs one description, or different names"


@pytest.mark.parametrize("name", REVIEWED)
def test_reviewed_differences_still_exist(name: str) -> None:
    by_command = declarations()[name]
    _, exceptions = REVIEWED[name]
    usual = {description(option) for command, option in by_command.items() if command not in exceptions}
    assert usual.isdisjoint(description(by_command[command]) for command in exceptions)
