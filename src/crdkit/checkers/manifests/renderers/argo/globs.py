"""Matches the glob patterns of Argo CD and git, in which ``*`` either matches slashes or stops at them.

A malformed pattern raises no error.
"""

from __future__ import annotations

import re
from collections.abc import Callable


def matches_text(pattern: str, text: str, *, braces: bool = True) -> bool:
    """Return whether a text matches a pattern in which ``*`` also matches slashes, and ``{a,b}`` is a choice."""
    from wcmatch import fnmatch  # noqa: PLC0415 (most runs have no patterns)

    flags = fnmatch.DOTMATCH | fnmatch.FORCEUNIX
    return pattern == text or _matches(fnmatch.fnmatch, pattern, text, flags, braces=braces)


def matches_path(pattern: str, path: str, *, double_star: bool = False) -> bool:
    """Return whether a path matches a pattern in which ``*`` stops at a slash.

    With ``double_star``, ``**`` matches any number of directories, and ``{a,b}`` is a choice.
    """
    from wcmatch import glob  # noqa: PLC0415

    flags = glob.DOTGLOB | glob.FORCEUNIX
    if double_star:
        flags |= glob.GLOBSTAR
    return not pattern.endswith("\\") and _matches(glob.globmatch, pattern, path, flags, braces=double_star)


def _matches(match: Callable[..., bool], pattern: str, text: str, flags: int, *, braces: bool) -> bool:
    import bracex  # noqa: PLC0415

    try:
        return match(text, bracex.expand(pattern, keep_escapes=True) if braces else pattern, flags=flags, limit=0)
    except (re.error, RecursionError, bracex.ExpansionLimitException):
        return False
