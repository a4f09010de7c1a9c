"""Finds the Kubernetes version that a project's envtest suite is written for.

The Makefile and go.mod are only read, and nothing in them is run or expanded. Where that is not enough to know which
version ``make test`` would use, the result says so.
"""

from __future__ import annotations

import argparse
import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.version import DEFAULT, SUPPORTED, KubeVersion

VARIABLE: Final = "ENVTEST_K8S_VERSION"
_MAKEFILES: Final = ("GNUmakefile", "makefile", "Makefile")
"""The names that make looks for, in its order."""
_MAX_FILE_BYTES: Final = 2**20
_ASSIGNMENT: Final = re.compile(rf"(?:[^:=]*:)?\s*+(?:(?:export|override)\s++)*{VARIABLE}\s*+[:?+!]*=(.*)")
"""Matches an assignment in a Makefile, which may be for one target, as in ``test: NAME = value``."""


class ProjectVersion(NamedTuple):
    """The version that a suite asks for."""

    text: str
    """The version in a form that `KubeVersion.parse` accepts, such as ``1.34`` or ``1.34.1``."""
    source: str
    """Says where the version comes from, such as ``from --kube-version``."""


def find(option: str | None, command: Sequence[str], directory: Path) -> ProjectVersion:
    """Return the version for a test command that runs in ``directory``. ``option`` is the value of ``--kube-version``.

    Raises `ValueError` if the option or the variable ENVTEST_K8S_VERSION is set to something that is not a version.
    """
    for value, source in _explicit_values(option, command):
        try:
            return ProjectVersion(resolve_selector(value), f"from {source}")
        except ValueError as error:
            raise ValueError(f"{source}: {error}") from error
    arguments = _make_arguments(command)
    start = directory.joinpath(*arguments.directories).resolve()
    makefile = start / arguments.file if arguments.file else _nearest_file(start, _MAKEFILES)
    assignments = _assignments(makefile) if makefile else {}
    # Of several values, which one make uses depends on its conditionals and targets.
    value = next(iter(assignments)) if len(assignments) == 1 else ""
    if text := _literal_version(value):
        return ProjectVersion(text, f"from {VARIABLE} in {os.path.relpath(assignments[value], directory)}")
    go_mod = _nearest_file(start, ["go.mod"])
    if go_mod is None or not (text := _api_version(_read(go_mod))):
        return ProjectVersion(str(DEFAULT), "by default; cannot tell the project's version, so pass --kube-version")
    source = f"from k8s.io/api in {os.path.relpath(go_mod, directory)}"
    # kubebuilder's Makefile computes the variable from the version of that module, too.
    if makefile and not re.search(r"k8s\.io/api\b", value):
        source += "; cannot tell which version the Makefile uses"
    return ProjectVersion(text, source)


def _explicit_values(option: str | None, command: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield each version that the user has set for this run, with its source, in the order of precedence."""
    if option is not None:
        yield option, "--kube-version"
    for argument in reversed(command):  # as in: make test ENVTEST_K8S_VERSION=1.34
        name, _, value = argument.partition("=")
        if name == VARIABLE and value:
            yield value, f"{VARIABLE} in the command"
    if value := os.environ.get(VARIABLE, "").strip():
        yield value, f"{VARIABLE} in the environment"


def resolve_selector(selector: str) -> str:
    """Return the newest version that a selector of setup-envtest matches, such as ``1.34`` for ``<1.35``.

    Raises `ValueError` if ``selector`` is not a version. The forms are listed by ``setup-envtest --help``.
    """
    if selector in ("latest", "latest-on-disk"):
        return str(SUPPORTED[-1])
    match = re.fullmatch(r"(<=|<|~|)v?([0-9]{1,9})\.([0-9]{1,9})(?:\.(?:[x*]|([0-9]{1,9})))?!?", selector)
    if not match:
        kube = _parse_quietly(selector)  # A version may also have a suffix, as in v1.34.1-eks-3cfe0ce.
        return kube.in_place_of or kube.release
    operator, major, minor, patch = match.groups()
    minor_release = f"{major}.{minor}"
    if operator == "<":
        if int(patch or 0) > 0:
            return f"{minor_release}.{int(patch) - 1}"
        return f"{major}.{int(minor) - 1}" if int(minor) > 0 else str(SUPPORTED[-1])
    if patch is None:
        return minor_release
    if operator == "~" and not _parse_quietly(f"{minor_release}.{patch}").in_place_of:
        return minor_release
    return f"{minor_release}.{patch}"


def _parse_quietly(text: str) -> KubeVersion:
    return KubeVersion.parse(text, lambda _: None)


def _literal_version(value: str) -> str:
    """Return the version that the value of a make variable selects, or "" if the value is anything but a version."""
    try:
        return resolve_selector(value.strip("\"'"))
    except ValueError:
        return ""


def _make_arguments(command: Sequence[str]) -> argparse.Namespace:
    """Return the ``directories`` of ``-C`` and the ``file`` of ``-f`` in a command, if it runs make."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("-C", "--directory", dest="directories", action="append", nargs="?", const="", default=[])
    parser.add_argument("-f", "--file", "--makefile", nargs="?")
    is_make = bool(command) and Path(command[0]).name in ("make", "gmake")
    return parser.parse_known_args(command[1:] if is_make else [])[0]


def _nearest_file(directory: Path, names: Sequence[str]) -> Path | None:
    """Return the first of some files in a directory or its nearest parent, up to the root of the git repository."""
    for parent in (directory, *directory.parents):
        for name in names:
            if os.path.isfile(parent / name):  # noqa: PTH113 (ignores unreadable paths)
                return parent / name
        if os.path.lexists(parent / ".git"):
            break
    return None


def _read(path: Path) -> str:
    """Return the text of a regular file, or "" if it cannot be read, like an optional ``include`` that is missing."""
    try:
        if not path.is_file():
            return ""
        with path.open(encoding="utf-8", errors="replace") as file:
            return file.read(_MAX_FILE_BYTES)
    except OSError:
        return ""


def _assignments(makefile: Path) -> dict[str, Path]:
    """Return each value that a Makefile assigns to ENVTEST_K8S_VERSION, with the file that has the assignment."""
    assignments = {}
    for file, line in _makefile_lines(makefile):
        match = _ASSIGNMENT.fullmatch(line)
        if match and not match[1].startswith((f"$({VARIABLE})", f"${{{VARIABLE}}}")):  # A recipe passes it on.
            assignments[match[1].strip()] = file
    return assignments


def _makefile_lines(makefile: Path) -> Iterator[tuple[Path, str]]:
    """Yield each logical line, without comments, of a Makefile and of the files that it includes by a literal name."""
    pending = [makefile]
    seen = set()
    while pending:
        path = pending.pop()
        if (identity := os.path.realpath(path)) in seen:
            continue
        seen.add(identity)
        for line in _read(path).replace("\\\n", " ").splitlines():
            statement = line.partition("#")[0]
            match statement.split():
                case ["include" | "-include" | "sinclude", *names]:
                    pending += [makefile.parent / name for name in names if "\0" not in name]
                case _:
                    yield path, statement


def _api_version(go_mod: str) -> str:
    """Return the minor release, such as ``1.34``, whose k8s.io/api the text of a go.mod selects, or ""."""
    required = ""
    replacements = {}
    for directive in _go_directives(go_mod):
        match directive:
            case ["require", "k8s.io/api", version]:
                required = version
            case ["replace", "k8s.io/api", "=>", *target]:
                replacements[""] = "".join(target[1:])
            case ["replace", "k8s.io/api", version, "=>", *target]:
                replacements[version] = "".join(target[1:])
    selected = replacements.get(required, replacements.get("", required))
    # Kubernetes 1.34 publishes its modules as v0.34. A commit has the version v0.0.0, and a directory has none.
    match = re.match(r"v[01]\.([1-9][0-9]{0,8})\.", selected)
    return f"1.{match[1]}" if match else ""


def _go_directives(go_mod: str) -> Iterator[list[str]]:
    """Yield the words of each directive in a go.mod. One in a block, such as ``require (...)``, gets its keyword."""
    block: list[str] = []
    for line in go_mod.splitlines():
        words = line.partition("//")[0].replace("(", " ( ").replace('"', "").split()
        if words[-1:] == ["("]:
            block = words[:-1]
        elif words == [")"]:
            block = []
        else:
            yield block + words
