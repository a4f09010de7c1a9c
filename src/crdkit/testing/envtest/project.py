"""Finds the module that a test command belongs to, and the language that it is written in."""

import argparse
import os
from collections.abc import Iterable, Sequence
from enum import Enum
from pathlib import Path
from typing import Final, NamedTuple

_MAKEFILES: Final = ("GNUmakefile", "makefile", "Makefile")
"""The names that make looks for, in its order."""
_MAX_FILE_BYTES: Final = 2**20


class BuildTool(Enum):
    """A build tool, with the names of its programs and those of the file at the root of a module."""

    GO = (("go", "ginkgo", "gotestsum"), ("go.mod",))
    MAVEN = (("mvn", "mvnw"), ("pom.xml",))
    GRADLE = (("gradle", "gradlew"), ("build.gradle", "build.gradle.kts"))
    CARGO = (("cargo",), ("Cargo.toml",))

    def __init__(self, programs: Sequence[str], module_files: Sequence[str]) -> None:
        self.programs = programs
        self.module_files = module_files


class Project(NamedTuple):
    """The module in which a test command runs."""

    root: Path
    """The directory of its go.mod, pom.xml or similar file. Outside any module, the directory of the command."""
    makefile: Path | None
    tools: Sequence[BuildTool]
    """The tool that the command runs, or else those whose files are in ``root``."""


def find_project(command: Sequence[str], directory: Path) -> Project:
    """Return the project of a test command that runs in ``directory``. This follows the ``-C`` and ``-f`` of make."""
    program = Path(command[0]).name if command else ""
    arguments = _make_arguments(command[1:] if program in ("make", "gmake") else [])
    start = directory.joinpath(*arguments.directories).resolve()
    directories = _up_to_module_root(start)
    root = directories[-1]
    makefile = start / arguments.file if arguments.file else _first_file(directories, _MAKEFILES)
    named = [tool for tool in BuildTool if program in tool.programs]
    return Project(root, makefile, named or _tools_in(root))


def read_text(path: Path) -> str:
    """Return the start of a regular file, or "" if it cannot be read, like an optional ``include`` that is missing."""
    try:
        if not path.is_file():
            return ""
        with path.open(encoding="utf-8", errors="replace") as file:
            return file.read(_MAX_FILE_BYTES)
    except OSError:
        return ""


def _make_arguments(arguments: Sequence[str]) -> argparse.Namespace:
    """Return the ``directories`` of ``-C`` and the ``file`` of ``-f`` among the arguments of make."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("-C", "--directory", dest="directories", action="append", nargs="?", const="", default=[])
    parser.add_argument("-f", "--file", "--makefile", nargs="?")
    return parser.parse_known_args(arguments)[0]


def _up_to_module_root(start: Path) -> list[Path]:
    """Return a directory and its parents up to the root of its module, or only itself if its repository has none."""
    directories = []
    for directory in (start, *start.parents):
        directories.append(directory)
        if _tools_in(directory):
            return directories
        if os.path.lexists(directory / ".git"):
            break
    return [start]


def _tools_in(directory: Path) -> list[BuildTool]:
    return [tool for tool in BuildTool if _first_file([directory], tool.module_files)]


def _first_file(directories: Iterable[Path], names: Sequence[str]) -> Path | None:
    paths = (directory / name for directory in directories for name in names)
    return next(filter(Path.is_file, paths), None)
