"""Matches files against the patterns of ``--exclude``, which have the syntax of ``.gitignore``."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from crdkit.checkers.manifests.parse.documents import NoInput

if TYPE_CHECKING:
    from pathspec import GitIgnoreSpec

_TEST_DIRECTORY: Final = re.compile(r"conformance|docs|e2e|examples?|fixtures|hack|samples|testdata|tests|test")


class ExclusionMatcher(NamedTuple):
    """Compiled patterns that are relative to ``base``. With ``inside``, they match only at or below that path."""

    spec: GitIgnoreSpec | None
    base: Path
    inside: Path | None = None

    def matches(self, path: Path) -> bool:
        """Return whether a file or directory is excluded."""
        if self.spec is None or path == self.base or (self.inside and not path.is_relative_to(self.inside)):
            return False
        name = _relative(path, self.base)
        if path.is_dir():
            name += "/"
        return self.spec.match_file(name)


class Exclusions(NamedTuple):
    """Patterns for the files not to read. A pattern matches at any depth, unless it starts with ``/`` or ``./``."""

    patterns: tuple[str, ...] = ()
    apply_to_named: bool = False
    """Whether the patterns also apply to the paths that the user named, as in ``validate * --exclude tests``.

    They then apply outside those paths too, as to a kustomize base. Otherwise they apply only below those paths.
    """
    working_directory: Path = Path()

    def matcher(self, named: Path, root: Path) -> ExclusionMatcher:
        """Compile the patterns for the files that are found through a path that the user has ``named``.

        Directories above ``root`` are never matched. Both paths must be absolute, with the links in their directories
        resolved. Raises `NoInput` for a malformed pattern.
        """
        if not self.patterns:
            return ExclusionMatcher(None, root)
        current = self.working_directory.resolve()
        base = root
        if named.is_relative_to(current) and current.is_relative_to(root):
            base = current
        if self.apply_to_named:
            return _matcher(self.patterns, base, current)
        patterns = []
        for pattern in self.patterns:
            if named != base:
                single = _matcher([pattern], base, current)
                if single.matches(named) or single.matches(named / "*"):  # It would exclude all of the named path.
                    continue
            patterns.append(pattern)
        inside = named if named.exists() else base  # A glob pattern does not exist.
        return _matcher(patterns, base, current)._replace(inside=inside)


def test_directory(file: str) -> str:
    """Return a file's path up to its first directory of tests or examples, such as ``a/e2e``, or "" if it has none."""
    directories = Path(_without_root(file)).parts[:-1]
    for count, name in enumerate(directories, 1):
        if _TEST_DIRECTORY.fullmatch(name):
            return "/".join(directories[:count])
    return ""


def _without_root(path: str) -> str:
    """Make an absolute path relative to the working directory."""
    return os.path.relpath(path) if Path(path).is_absolute() else path


def _matcher(patterns: Iterable[str], base: Path, current: Path) -> ExclusionMatcher:
    """Compile patterns that were written in the directory ``current``, to match paths relative to ``base``."""
    from pathspec import GitIgnoreSpec  # noqa: PLC0415 (most runs exclude nothing)

    lines = []
    for pattern in patterns:
        lines += _gitignore_lines(pattern, base, current)
    try:
        return ExclusionMatcher(GitIgnoreSpec.from_lines(lines), base)
    except (ValueError, re.error) as error:
        raise NoInput(f"--exclude: {error}") from error


def _gitignore_lines(pattern: str, base: Path, current: Path) -> list[str]:
    """Return the lines for a pattern in a ``.gitignore`` file in ``base``."""
    text = pattern.removeprefix("!")
    # A pattern may also be a path, as a shell completes it.
    as_path = "/" + _relative(current / _without_root(text), base)
    if text.endswith("/"):
        as_path += "/"
    lines = [as_path]
    if text.startswith("/"):
        lines.append(text)
    elif not text.startswith(("./", "../")):
        lines.append(f"**/{text}")
    if pattern.startswith("!"):
        return [f"!{line}" for line in lines]
    return lines


def _relative(path: Path, base: Path) -> str:
    return Path(os.path.relpath(path, base)).as_posix().encode(errors="replace").decode()
