"""Derives the name that managedFields records for a client from its fieldManager parameter or User-Agent."""

import re
from typing import Final

from crdkit.apimachinery.gocompat.lru import cache_short_strings

UNKNOWN: Final = "unknown"
_MAX_BYTES: Final = 128
_SURROGATE: Final = re.compile("[\ud800-\udfff]")


def manager_name(field_manager: str, user_agent: str) -> str:
    """Return the ``fieldManager`` parameter, or else the program named by the User-Agent header, or ``unknown``."""
    return field_manager or _program_name(user_agent) or UNKNOWN


@cache_short_strings
def _program_name(user_agent: str) -> str:
    """Return the program in a User-Agent, such as ``kubectl`` for ``kubectl/v1.34``, as at most 128 printable bytes."""
    printable = "".join(filter(str.isprintable, _SURROGATE.sub("\ufffd", user_agent.partition("/")[0])))
    return printable.encode()[:_MAX_BYTES].decode(errors="ignore")
