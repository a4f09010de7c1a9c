"""Formats new values like the document that gets them."""

import json
import re
from typing import Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import Json

_LIST_UNDER_KEY: Final = re.compile(r"^( *)[^\s#-][^\n]*:[ \t]*\n((?: *#[^\n]*\n)*)( *)- ", re.MULTILINE)
"""Matches a key and the first dash of its list. Groups 1 and 3 are their indentation, and group 2 any comments between.
"""
_NESTED_KEY: Final = re.compile(r"^( *)[^\s#-][^\s:]*:[ \t]*(?:#.*)?\n\1( +)[^\s-]", re.MULTILINE)
"""Matches a key and the start of the next, indented line. Group 2 is the additional indentation."""
_PLAIN_IN_FLOW: Final = re.compile(r"[\w./-]+")
_INDENTATION: Final = re.compile(r"\n( *)(?=[^\n])")


def list_offset(text: str) -> int:
    """Return how far a YAML document indents a list's dashes: 0 if ``- a`` starts in the same column as ``items:``."""
    match = _LIST_UNDER_KEY.search(text)
    return max(len(match[3]) - len(match[1]), 0) if match else 0


def mapping_offset(text: str) -> int:
    """Return how far a YAML document indents a nested mapping."""
    match = _NESTED_KEY.search(text)
    return len(match[2]) if match else 2


def shifted(text: str, columns: int) -> str:
    """Move each line but the first to the right, or for a negative number to the left."""
    return _INDENTATION.sub(lambda match: "\n" + " " * (len(match[1]) + columns), text)


def block_scalar(value: Json) -> str:
    """Return a scalar or an empty collection as it follows a key in the first column. It may have several lines."""
    return yaml.encode({"k": value}).decode().removeprefix("k: ").removesuffix("\n")


def inline(value: Json, *, is_json: bool = False) -> str:
    """Return any value in one line, which is valid in a flow collection too."""
    if is_json:
        return json.dumps(value, ensure_ascii=False)
    if isinstance(value, dict):
        return "{" + ", ".join(f"{inline(key)}: {inline(item)}" for key, item in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(map(inline, value)) + "]"
    if isinstance(value, str) and not _PLAIN_IN_FLOW.fullmatch(value):
        return json.dumps(value, ensure_ascii=False)
    return block_scalar(value)
