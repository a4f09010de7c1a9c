"""The email format: one RFC 5322 address with an optional display name and comments, as Go's net/mail parses it."""

import re
from typing import Final

_ATOM_CHARACTER: Final = r'[^\x00-\x20\x7f"(),.:;<>@\[\\\]]'
_DOT_ATOM: Final = rf"{_ATOM_CHARACTER}++(?>\.{_ATOM_CHARACTER}++)*+"
_QUOTED_CHARACTER: Final = r'(?>[^"\\\x00-\x08\x0a-\x1f\x7f]|\\[^\x00-\x08\x0a-\x1f\x7f])'

_LOCAL_PART: Final = re.compile(rf'(?:"{_QUOTED_CHARACTER}++"|{_DOT_ATOM})@').match
_DOMAIN: Final = re.compile(rf"\[[^\[\]\\\x00-\x20\x7f]*+\]|{_DOT_ATOM}").match
_WORD: Final = re.compile(rf'"{_QUOTED_CHARACTER}*+"|(?>\.|{_ATOM_CHARACTER})++').match


def is_address(string: str) -> bool:
    """Return whether a string is one email address, such as ``ann@example.org`` or ``Ann <ann@example.org>``."""
    position = _skip_comments(string, 0)
    if (end := _address_end(string, position)) is not None:
        return end == len(string)
    while word := _WORD(string, position):
        position = _skip_comments(string, word.end())
    if not string.startswith("<", position):
        return False
    end = _address_end(string, _skip_comments(string, position + 1))
    return end is not None and string.startswith(">", end) and _skip_comments(string, end + 1) == len(string)


def _address_end(string: str, position: int) -> int | None:
    """Return the position after ``local@domain`` and any comments, or None if no address starts at ``position``."""
    local = _LOCAL_PART(string, position)
    domain = _DOMAIN(string, _skip_comments(string, local.end())) if local else None
    return _skip_comments(string, domain.end()) if domain else None


def _skip_comments(string: str, start: int) -> int:
    """Skip white space and parenthesized comments in an email address, and return the index that follows them.

    Returns ``start`` if a comment is not closed.
    """
    position, depth = start, 0
    while position < len(string) and (depth or string[position] in " \t("):
        char = string[position]
        depth += (char == "(") - (char == ")")
        position += 2 if char == "\\" else 1
    return start if depth else position
