"""Writes the snapshots of crdkit's public interfaces: ``python -m scripts.public_api``.

``tests/stability`` compares them with the code. Change or remove a line only where users gain by it, and give the
upgrade step in ``CHANGELOG.md``. ``docs/stability.md`` has the promises to users.
"""

import ast
import inspect
import json
import shlex
import textwrap
from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path
from typing import Any, Final
from unittest.mock import Mock

import click
import yaml
from click.testing import CliRunner

import crdkit.testing
from crdkit.checkers.crd_tests import file_format
from crdkit.cli import config
from crdkit.cli.main import main
from crdkit.testing.plugin import fixtures
from scripts.support import ROOT

DIRECTORY: Final = ROOT / "tests/stability"
_CONSTRUCTED_BY_USERS: Final = (crdkit.testing.Server,)
_FUNCTIONS: Final = (ast.FunctionDef, ast.AsyncFunctionDef)


def exported() -> dict[str, Any]:
    """Return each public class and function by its full name."""
    modules = (crdkit, crdkit.testing)
    return {f"{module.__name__}.{name}": getattr(module, name) for module in modules for name in module.__all__}


def python_api() -> Iterator[str]:
    """Yield the signatures of all public functions, classes and members, without docstrings and bodies."""
    for name, definition in sorted(exported().items()):
        yield name
        yield from (f"    {declaration}" for declaration in _declarations(definition))


def command_line(command: click.Command = main, name: str = "crdkit") -> Iterator[str]:
    """Yield each command, with the name, the type and the default of each of its arguments and options."""
    yield name
    context = click.Context(command)
    for parameter in sorted(command.params, key=lambda parameter: max(parameter.opts, key=len)):
        is_option = isinstance(parameter, click.Option)
        words = ["/".join([*parameter.opts, *parameter.secondary_opts]) if is_option else parameter.human_readable_name]
        words.append(
            "|".join(parameter.type.choices) if isinstance(parameter.type, click.Choice) else parameter.type.name
        )
        if parameter.multiple or parameter.nargs == -1:
            words.append("repeatable")
        if parameter.required:
            words.append("required")
        if (default := parameter.to_info_dict()["default"]) not in (None, False, ""):
            words.append(f"default={default}")
        yield f"    {' '.join(words)}"
    if isinstance(command, click.Group):
        for word in command.list_commands(context):
            yield from command_line(command.get_command(context, word), f"{name} {word}")


def configuration() -> Iterator[str]:
    """Yield the keys of the configuration file and of a file of test cases, and those of the actions and pytest."""
    yield from _schema_keys(config.json_schema(click.Context(main)), ".crdkit.yaml: ")
    yield from _schema_keys(file_format.json_schema(), "*.test.yaml: ")
    for path in ("action.yml", "setup/action.yml"):
        action = yaml.safe_load((ROOT / path).read_text(encoding="utf-8"))
        yield from (f"{path}: {name}" for name in action.get("inputs", ()))
        yield from (f"{path}: output {name}" for name in action.get("outputs", ()))
    yield from (f"pytest: fixture {name}" for name in vars(fixtures) if name.startswith("apiserver"))
    parser = Mock()
    fixtures.pytest_addoption(parser)
    yield from (f"pytest: {call.args[0]}" for call in parser.getgroup().addoption.call_args_list)
    yield from (f"pytest: {call.args[0]} {call.kwargs.get('type', 'string')}" for call in parser.addini.call_args_list)


def _schema_keys(schema: dict[str, Any], prefix: str) -> Iterator[str]:
    for name, child in sorted(schema.get("items", schema).get("properties", {}).items()):
        yield prefix + name
        yield from _schema_keys(child, f"{prefix}{name}.")


def json_output() -> Iterator[str]:
    """Yield the exit code of each command in ``commands.txt``, and the keys and types in the JSON that it prints."""
    with chdir(DIRECTORY / "inputs"):
        for line in Path("commands.txt").read_text(encoding="utf-8").splitlines():
            result = CliRunner().invoke(main, shlex.split(line), catch_exceptions=False)
            yield f"crdkit {line}: exit code {result.exit_code}"
            if line.endswith("-o json"):
                yield from sorted({f"    {key}" for key in _json_keys(json.loads(result.stdout), "")})


def _json_keys(value: Any, path: str) -> Iterator[str]:
    yield f"{path or '.'} {type(value).__name__}"
    if isinstance(value, list):
        for item in value:
            yield from _json_keys(item, f"{path}[]")
    elif isinstance(value, dict) and "apiVersion" not in value:  # A Kubernetes object has the user's own keys.
        for key, item in value.items():
            yield from _json_keys(item, f"{path}.{key}")


SNAPSHOTS: Final = {f"{lines.__name__}.txt": lines for lines in (python_api, command_line, configuration, json_output)}


def render(name: str) -> str:
    """Return the current content for one of the `SNAPSHOTS`."""
    return "".join(f"{line}\n" for line in SNAPSHOTS[name]())


def _parse(definition: Any) -> Any:
    return ast.parse(textwrap.dedent(inspect.getsource(definition))).body[0]


def _is_own(definition: object) -> bool:
    return inspect.isclass(definition) and definition.__module__.startswith("crdkit.")


def _is_public(name: str) -> bool:
    return name.endswith("__") or not name.startswith("_")


def _declarations(definition: Any) -> Iterator[str]:
    """Yield the signature of a function, or the bases of a class and the members that it has or inherits."""
    if inspect.isfunction(definition):
        yield _signature(_parse(definition))
        return
    yield f"class({', '.join(map(ast.unparse, _parse(definition).bases))})"
    for owner in filter(_is_own, definition.__mro__):
        for member in _parse(owner).body:
            if isinstance(member, _FUNCTIONS) and _is_public(member.name):
                if member.name != "__init__" or definition in _CONSTRUCTED_BY_USERS:
                    yield _signature(member)
                yield from sorted(_attributes(member))
            elif isinstance(member, ast.AnnAssign | ast.Assign) and not ast.unparse(member).startswith("_"):
                yield _without_metadata(member)


def _without_metadata(member: ast.AnnAssign | ast.Assign) -> str:
    """Return the declaration of an attribute. Of an ``Annotated`` type, as an option has, only the type stays."""
    if isinstance(member, ast.AnnAssign) and ast.unparse(member.annotation).startswith("Annotated["):
        member.annotation = member.annotation.slice.elts[0]
    return ast.unparse(member)


def _signature(function: ast.FunctionDef | ast.AsyncFunctionDef) -> str:
    keyword = "async def" if isinstance(function, ast.AsyncFunctionDef) else "def"
    words = [f"@{ast.unparse(decorator)}" for decorator in function.decorator_list]
    words.append(f"{keyword} {function.name}({ast.unparse(function.args)}) -> {ast.unparse(function.returns)}")
    return " ".join(words)


def _attributes(function: ast.FunctionDef | ast.AsyncFunctionDef) -> set[str]:
    """Return the public attributes that a constructor sets."""
    if function.name != "__init__":
        return set()
    targets = [
        node for node in ast.walk(function) if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
    ]
    return {f"self.{node.attr}" for node in targets if ast.unparse(node.value) == "self" and _is_public(node.attr)}


if __name__ == "__main__":
    for snapshot in SNAPSHOTS:
        (DIRECTORY / snapshot).write_text(render(snapshot), encoding="utf-8")
