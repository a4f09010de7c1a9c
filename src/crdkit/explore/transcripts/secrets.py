"""Converts the values of a Secret between base64 and the text that transcripts have, so that they can be compared."""

import base64
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.parse.identity import group_kind
from crdkit.explore.transcripts.keys import SECRET

BINARY: Final = "base64:"
"""The beginning of a value that is not text, and so stays in base64."""


def decoded(value: str) -> str:
    """Return a value from the ``data`` of a Secret as a snapshot has it."""
    try:
        return base64.b64decode(value).decode()
    except UnicodeDecodeError:
        return BINARY + value


def to_manifest(obj: JsonObject) -> JsonObject:
    """Return an object from a snapshot with the values of a Secret in base64 again."""
    if group_kind(obj) != SECRET:
        return obj
    return obj | {"data": {name: _encoded(value) for name, value in obj.get("data", {}).items()}}


def _encoded(value: str) -> str:
    if value.startswith(BINARY):
        return value.removeprefix(BINARY)
    return base64.b64encode(value.encode()).decode()
