"""Decides which files a Flux source leaves out, by its ``.sourceignore`` files and its ``spec.ignore``.

See https://fluxcd.io/flux/components/source/gitrepositories/#excluding-files.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.checkers.manifests import documents, files
from crdkit.checkers.manifests.tree import Tree, once_per_tree

_IGNORE_FILE: Final = ".sourceignore"
_IGNORED_BY_DEFAULT: Final = (
    *("*.jpg", "*.jpeg", "*.gif", "*.png", "*.wmv", "*.flv", "*.tar.gz", "*.zip", ".github/", ".circleci/"),
    *(".travis.yml", ".gitlab-ci.yml", "appveyor.yml", ".drone.yml", "cloudbuild.yaml", "codeship-services.yml"),
    *("codeship-steps.yml", ".goreleaser.yml", ".sops.yaml", ".flux.yaml"),
)
"""The files that a source leaves out if it has no patterns of its own."""


class _Pattern(NamedTuple):
    """A pattern from an ignore file. ``prefix`` is its directory with a final separator."""

    prefix: str
    regex: re.Pattern[str]
    is_negated: bool


class IgnoreRules:
    """The patterns of one source. Unlike git, Flux can include a file again that is below an ignored directory."""

    def __init__(self, patterns: Sequence[_Pattern]) -> None:
        self._patterns = patterns
        self._verdicts: dict[Path, bool] = {}

    def ignores(self, path: Path) -> bool:
        """Return whether a file is left out. The last pattern that matches it or a directory above it decides."""
        if self._patterns and path not in self._verdicts:
            self._verdicts[path] = self._match(path)
        return self._verdicts.get(path, False)

    def _match(self, path: Path) -> bool:
        names = [path.as_posix(), *(f"{parent.as_posix()}/" for parent in path.parents)]
        for prefix, regex, is_negated in reversed(self._patterns):
            relative_names = [name.removeprefix(prefix) for name in names if name.startswith(prefix) and name != prefix]
            if any(map(regex.search, relative_names)):
                return not (is_negated or path.is_dir())
        return False


NOTHING_IGNORED: Final = IgnoreRules(())


@once_per_tree
def rules_of_source(tree: Tree, root: Path, ignore: str) -> IgnoreRules:
    """Return the rules of the source whose files are in ``root``, and whose ``spec.ignore`` is ``ignore``."""
    names = [name for name in tree.listing.skipped if name.endswith(_IGNORE_FILE)]
    ignore_files = sorted({root / _IGNORE_FILE, *map(files.locate, names)}, key=lambda path: len(path.parts))
    patterns = []
    for file in ignore_files:
        if file.is_relative_to(root) and files.is_file(file) and files.Checkout.around(file).contains(file):
            text = documents.read_bytes(str(file)).decode(errors="replace")
            patterns += _parse(file.parent, text.splitlines())
    patterns += _parse(root, ignore.splitlines())
    return IgnoreRules(patterns or _parse(root, _IGNORED_BY_DEFAULT))


def _parse(directory: Path, lines: Iterable[str]) -> list[_Pattern]:
    from pathspec import GitIgnoreSpec  # noqa: PLC0415 (start-up time)

    patterns = []
    for line in lines:
        try:
            spec = GitIgnoreSpec.from_lines([line.removeprefix("!")])
        except (ValueError, re.error):  # In Flux, a malformed pattern matches nothing.
            continue
        regexes = filter(None, (pattern.regex for pattern in spec.patterns))  # Comments and empty lines have none.
        patterns += [_Pattern(f"{directory.as_posix()}/", regex, line.startswith("!")) for regex in regexes]
    return patterns
