"""Finds out whether a suite uses crdkit's fixtures, before pytest imports any of its files."""

import ast
import glob
import os
from collections.abc import Iterable, Iterator
from fnmatch import fnmatch
from pathlib import Path
from typing import Final

import pytest

_FIXTURES: Final = frozenset({"apiserver", "apiserver_session"})
_CONFTEST: Final = "conftest.py"


class Detector:
    """Reads Python files for requests of the fixtures. One of the same name that a suite defines does not count."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._own: set[str] = set()
        self._seen: set[Path] = set()

    def finds_in_arguments(self) -> bool:
        """Return whether the files that pytest will probably collect request a fixture, or its configuration does."""
        return not _FIXTURES.isdisjoint(self._config.getini("usefixtures")) or self.finds_in(_files(self._config))

    def finds_in(self, paths: Iterable[Path]) -> bool:
        """Return whether a file requests a fixture. Pass each after the ``conftest.py`` files that apply to it."""
        for path in paths:
            nodes = [] if path in self._seen else _nodes(path)
            self._seen.add(path)
            functions = [node for node in nodes if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)]
            self._own |= {
                each.name for each in functions if each.decorator_list and each.name not in _requested_by(each)
            }
            if any((_FIXTURES - self._own) & _requested_by(node) for node in nodes):
                return True
        return False


def conftests_above(path: Path, config: pytest.Config) -> list[Path]:
    """Return the possible ``conftest.py`` files of a path, the outermost first."""
    return [parent / _CONFTEST for parent in reversed(path.parents) if parent.is_relative_to(config.rootpath)]


def _nodes(path: Path) -> list[ast.AST]:
    try:
        source = path.read_bytes()
        return list(ast.walk(ast.parse(source))) if b"apiserver" in source else []
    except OSError, SyntaxError, ValueError:  # There is no such file, or pytest reports the problem.
        return []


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
    # The value of an option that a conftest.py defines is still among these.
    arguments = [name for each in options.file_or_dir if os.path.lexists(directory / (name := each.partition("::")[0]))]
    if not arguments and directory == config.rootpath:
        arguments = [path for pattern in config.getini("testpaths") for path in glob.glob(pattern, recursive=True)]  # noqa: PTH207
    for start in [Path(os.path.abspath(directory / name)) for name in arguments] or [directory]:  # noqa: PTH100
        yield from conftests_above(start, config)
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
