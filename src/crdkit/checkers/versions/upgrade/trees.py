"""Reads and edits YAML that ruamel.yaml has parsed, and keeps the user's comments where it can.

The YAML has not been validated, so a value of the wrong type is skipped here, and reported by the later validation.
ruamel.yaml keeps the comments of a mapping or a list in its attribute ``ca``, as nested lists of tokens by key.
"""

import re
from collections.abc import Iterator
from typing import Any, Final

from ruamel.yaml.comments import CommentedMap

_OWN_LINE: Final = re.compile(r"(?<=\n) *(?=#)")
"""Matches the indentation of a comment that starts a line. One token can hold several lines."""


def fields(value: Any) -> Any:
    """Return the value if it is a mapping, otherwise an empty mapping."""
    return value if isinstance(value, CommentedMap) else CommentedMap()


def objects(value: Any) -> list[Any]:
    """Return the items of a YAML list that are mappings. If ``value`` is not a list, return an empty list."""
    return [item for item in value if isinstance(item, CommentedMap)] if isinstance(value, list) else []


def rename(mapping: Any, old: str, new: str) -> None:
    """Rename a key of a YAML mapping, keeping its position and comments."""
    position = list(mapping).index(old)
    value = mapping[old]
    comments = mapping.ca.items.pop(old, None)
    del mapping[old]
    mapping.insert(position, new, value)
    if comments is not None:
        mapping.ca.items[new] = comments


def remove(mapping: Any, name: str) -> None:
    """Remove a key from a YAML mapping if it is there, and move its comments to an adjacent key.

    If it is the mapping's only key, there is no adjacent key, and its comments are dropped.
    """
    if name not in mapping:
        return
    names = list(mapping)
    position = names.index(name)
    comments = mapping.ca.items.pop(name, None) or []
    del mapping[name]
    text = "\n".join(token.value for token in _flatten(comments))
    lines = [line.strip().removeprefix("#").removeprefix(" ") for line in text.split("\n") if line.strip()]
    if not lines:
        return
    if position + 1 < len(names):
        mapping.yaml_set_comment_before_after_key(names[position + 1], before="\n".join(lines), indent=mapping.lc.col)
    elif position:
        mapping.yaml_set_comment_before_after_key(
            names[position - 1], after="\n".join(lines), after_indent=mapping.lc.col
        )


def shift(value: Any, columns: int) -> None:
    """Move all comments inside a parsed YAML mapping or list to the right by ``columns`` spaces.

    A value that moves deeper into the document needs that, since ruamel.yaml keeps each comment in its old column.
    """
    distinct = {id(token): token for token in _tokens(value)}  # Two nodes can hold the same comment.
    for token in distinct.values():
        token.start_mark.column += columns
        token.value = _OWN_LINE.sub(lambda match: match.group() + " " * columns, token.value)


def _tokens(value: Any) -> Iterator[Any]:
    """Yield the comment tokens of a mapping or a list, and of everything inside it."""
    if not hasattr(value, "ca"):
        return
    yield from _flatten([value.ca.comment, *value.ca.items.values()])
    for child in value.values() if isinstance(value, dict) else value:
        if isinstance(child, dict | list):
            yield from _tokens(child)


def _flatten(comments: Any) -> Iterator[Any]:
    """Yield the tokens in nested lists, in which ruamel.yaml has None for each place without a comment."""
    for comment in comments:
        if isinstance(comment, list):
            yield from _flatten(comment)
        elif comment is not None:
            yield comment
