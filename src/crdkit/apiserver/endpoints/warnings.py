"""Formats ``Warning`` headers (KEP-1693)."""

import re
from collections.abc import Iterable, Iterator
from typing import Final

MAX_TOTAL_LENGTH: Final = 4096
TRUNCATED_LENGTH: Final = 256
_CONTROL_CHARACTER: Final = re.compile(r"[\x00-\x1f\x7f-\x9f]")


def header_values(warnings: Iterable[str]) -> list[str]:
    """Format each distinct warning as the value of a ``Warning`` header, skipping those with control characters.

    If the warnings exceed 4,096 characters in total, each is cut to 256, and the rest are dropped once the total
    reaches 4,096.
    """
    messages = list(dict.fromkeys(filter(None, warnings)))
    if sum(map(len, messages)) > MAX_TOTAL_LENGTH:
        messages = list(_truncate(messages))
    return [_format(message) for message in messages if not _CONTROL_CHARACTER.search(message)]


def _truncate(messages: list[str]) -> Iterator[str]:
    total = 0
    for message in messages:
        if total >= MAX_TOTAL_LENGTH:
            return
        yield message[:TRUNCATED_LENGTH]
        total += min(len(message), TRUNCATED_LENGTH)


def _format(message: str) -> str:
    escaped = message.replace("\\", "\\\\").replace('"', '\\"')
    return f'299 - "{escaped}"'
