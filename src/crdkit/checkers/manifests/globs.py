"""Matches the two sorts of glob patterns that Argo CD and git use. A malformed pattern matches nothing."""

from __future__ import annotations

import re


def matches_text(pattern: str, text: str, *, braces: bool = True) -> bool:
    """Return whether a text matches a pattern in which ``*`` also matches slashes, and ``{a,b}`` is a choice."""
    from wcmatch import fnmatch  # noqa: PLC0415 (most runs have no patterns)

    flags = fnmatch.DOTMATCH | fnmatch.FORCEUNIX
    if braces:
        flags |= fnmatch.BRACE
    try:
        return pattern == text or fnmatch.fnmatch(text, pattern, flags=flags)
    except _errors():
        return False


def matches_path(pattern: str, path: str, *, double_star: bool = False) -> bool:
    """Return whether a path matches a pattern in which ``*`` stops at a slash.

    With ``double_star``, ``**`` matches any number of directories, and ``{a,b}`` is a choice.
    """
    from wcmatch import glob  # noqa: PLC0415

    flags = glob.DOTGLOB | glob.FORCEUNIX
    if double_star:
        flags |= glob.GLOBSTAR | glob.BRACE
    try:
        return not pattern.endswith("\\") and glob.globmatch(path, pattern, flags=flags)
    except _errors():
        return False


def _errors() -> tuple[type[Exception], ...]:
    from wcmatch._wcparse import PatternLimitException  # noqa: PLC0415

    return re.error, RecursionError, PatternLimitException
