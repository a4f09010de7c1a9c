"""Find constructs that some supported Python versions match incorrectly."""

from __future__ import annotations

import re
from re import _parser
from typing import Any

from scripts.regex_audit.attacks import children

_SAFE_TO_REPEAT = {"ANY", "IN", "LITERAL", "NOT_LITERAL", "ATOMIC_GROUP"}


def has_unsafe_possessive_group(pattern: re.Pattern[Any]) -> bool:
    """Return whether a pattern has a possessive quantifier on a group that is not atomic.

    Before Python 3.11.5, ``(?:ab?c)*+`` also consumes the characters of its last, failed repetition. Debian 12 ships
    such a version. ``(?>ab?c)*+`` means the same and is not affected.
    """
    pending = [_parser.parse(pattern.pattern, pattern.flags)]
    while pending:
        for operator, argument in pending.pop():
            if operator.name == "POSSESSIVE_REPEAT":
                body = argument[-1]
                if len(body) != 1 or body[0][0].name not in _SAFE_TO_REPEAT:
                    return True
            pending += children(operator.name, argument)
    return False
