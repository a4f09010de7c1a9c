"""Matches files against the patterns of ``--exclude``, which have the syntax of ``.gitignore``."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.checkers.manifests.documents import NoInput

_TEST_DIRECTORY: Final = re.compile(r"conformance|docs|e2e|examples?|fixtures|hack|samples|testdata|tests|test")


class Exclusions(NamedTuple):
    """Patterns for the files not to read. A pattern matches at any depth, unless it starts with ``/`` or ``./``."""

    patterns: tuple[str, ...] = ()
    apply_to_named: bool = False
    """Whether a pattern can exclude a named path, as it should in ``validate * --exclude tests``, or a base outside."""
    working_directory: Path = Path()

    def matcher(self, named: Path, root: Path) -> Callable[[Path], bool]:
        """Return a function that reports whether a file that is found through the path ``named`` is excluded.

        Directories above ``root`` are never matched. All paths are real. Raises `NoInput` for a malformed pattern.
        """
        if not self.patterns:
            return lambda _: False
        current = self.working_directory.resolve()
        base = current if named.is_relative_to(current) and current.is_relative_to(root) else root
        if self.apply_to_named:
            return _matcher(self.patterns, base, current)
        whole = (named, named / "*") if named != base else ()
        matches = _matcher(
            [it for it in self.patterns if not any(map(_matcher([it], base, current), whole))], base, current
        )
        inside = named if named.exists() else base  # A glob pattern does not exist.
        return lambda path: path.is_relative_to(inside) and matches(path)


def test_directory(file: str) -> str:
    """Return the outermost directory in a file's path that is named like one of tests or examples, or else ""."""
    parts = Path(os.path.relpath(file) if Path(file).is_absolute() else file).parts[:-1]
    return next(("/".join(parts[:end]) for end, it in enumerate(parts, 1) if _TEST_DIRECTORY.fullmatch(it)), "")


def _matcher(patterns: Iterable[str], base: Path, current: Path) -> Callable[[Path], bool]:
    from pathspec import GitIgnoreSpec  # noqa: PLC0415 (most runs exclude nothing)

    lines = []
    for pattern in patterns:
        negation, text = ("!", pattern[1:]) if pattern.startswith("!") else ("", pattern)
        # A pattern may also be a path, as a shell completes it.
        place = current / (os.path.relpath(text) if Path(text).is_absolute() else text)
        lines.append(f"{negation}/{_relative(place, base)}{'/' * text.endswith('/')}")
        if not text.startswith(("./", "../")):
            lines.append(negation + (text if text.startswith("/") else f"**/{text}"))
    try:
        spec = GitIgnoreSpec.from_lines(lines)
    except (ValueError, re.error) as error:
        raise NoInput(f"--exclude: {error}") from error
    return lambda path: path != base and spec.match_file(_relative(path, base) + "/" * path.is_dir())


def _relative(path: Path, base: Path) -> str:
    return Path(os.path.relpath(path, base)).as_posix().encode(errors="replace").decode()
