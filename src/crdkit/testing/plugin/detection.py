"""Finds out whether a suite uses crdkit's fixtures, before pytest imports any of its files."""

import ast
import glob
import os
from collections.abc import Iterator
from fnmatch import fnmatch
from pathlib import Path
from typing import Final

import pytest

_FIXTURES: Final = frozenset({"apiserver", "apiserver_session"})
_CONFTEST: Final = "conftest.py"


def names_fixture(config: pytest.Config) -> bool:
    """Return whether a test file that pytest is about to collect, or a ``conftest.py``, requests one of the fixtures.

    A fixture of the same name that the suite defines itself does not count.
    """
    own: set[str] = set()
    for path in _files(config):
        try:
            source = path.read_bytes()
            nodes = list(ast.walk(ast.parse(source))) if b"apiserver" in source else []
        except OSError, SyntaxError, ValueError:  # There is no such file, or pytest reports the problem.
            continue
        functions = [node for node in nodes if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)]
        own |= {node.name for node in functions if node.decorator_list and node.name not in _requested_by(node)}
        if any((_FIXTURES - own) & _requested_by(node) for node in nodes):
            return True
    return False


def _requested_by(node: ast.AST) -> set[object]:
    match node:
        case ast.FunctionDef() | ast.AsyncFunctionDef() if node.decorator_list or node.name.startswith("test"):
            return {argument.arg for argument in (*node.args.args, *node.args.kwonlyargs)}
        case ast.Call(func=ast.Attribute(attr="usefixtures" | "getfixturevalue")):
            return {argument.value for argument in node.args if isinstance(argument, ast.Constant)}
    return set()


def _files(config: pytest.Config) -> Iterator[Path]:
    """Yield the files that pytest would import, each after the ``conftest.py`` files that apply to it."""
    patterns = config.getini("python_files")
    options, directory = config.known_args_namespace, config.invocation_params.dir
    ignored = {directory / name for name in options.ignore or ()}
    arguments = [argument.partition("::")[0] for argument in options.file_or_dir]
    if not arguments and directory == config.rootpath:
        arguments = [path for pattern in config.getini("testpaths") for path in glob.glob(pattern, recursive=True)]  # noqa: PTH207
    for start in [Path(os.path.abspath(directory / name)) for name in arguments] or [directory]:  # noqa: PTH100
        yield from (parent / _CONFTEST for parent in reversed(start.parents) if parent.is_relative_to(config.rootpath))
        if start.suffix == ".py":
            yield start
        for parent, subdirectories, names in start.walk():
            subdirectories[:] = [name for name in subdirectories if _is_collected(parent / name, config, ignored)]
            if _CONFTEST in names:
                yield parent / _CONFTEST
            tests = (parent / name for name in names if name.endswith(".py") and parent / name not in ignored)
            yield from (path for path in tests if any(map(path.match, patterns)))


def _is_collected(directory: Path, config: pytest.Config, ignored: set[Path]) -> bool:
    if directory in ignored or any(fnmatch(directory.name, pattern) for pattern in config.getini("norecursedirs")):
        return False
    return not any(os.path.lexists(directory / name) for name in ("pyvenv.cfg", "conda-meta"))
