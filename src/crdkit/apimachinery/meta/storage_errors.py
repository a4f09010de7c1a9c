"""Recognizes the messages with which an API server reports stored objects that it cannot convert."""

import re
from typing import Final

INITIALIZING: Final = "storage is (re)initializing"
_CORRUPT_OBJECT: Final = (
    r"StorageError: corrupt object, Code: 7, Key: (?:/registry)?/[^/ ]+/[^/ ]+/(\S+), ResourceVersion: 0,"
    r" AdditionalErrorMsg: object not decodable revision=\d+: "
)


def summarize(message: str) -> str:
    """Reduce a message about a corrupt object to its name and the conversion error. Return any other unchanged."""
    match = re.search(_CORRUPT_OBJECT, message)
    if match is None:
        return message
    cause = f"cannot read {match[1]} from storage: {message[match.end() :]}"
    return f"{INITIALIZING}: {cause}" if message.startswith(INITIALIZING) else cause
