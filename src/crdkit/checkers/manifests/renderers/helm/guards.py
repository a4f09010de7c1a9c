"""Turns off the calls of ``fail`` in a chart whose conditions may read some values."""

from __future__ import annotations

import re
from collections.abc import Collection
from typing import Final

FAIL: Final = re.compile(rb"(?<![\w.$\"-])fail(?=\s*+[\"`$.(]|\s*+-?\}\}|\s*+\))")
NO_FAILURE: Final = b'and ""'
"""Takes the place of ``fail``, and accepts its argument."""
_ACTION: Final = re.compile(rb"\{\{-?\s*+(?P<keyword>[a-z]*+)(?>[^{}]|\{(?!\{)|\}(?!\}))*+(?:\}\})?")
_NAME: Final = re.compile(rb"[.\"]([\w-]++)|(\$\w++)")
_ASSIGNED: Final = re.compile(rb"(\$\w++)(?=\s*+(?:,|:?=))")
_BLOCKS: Final = (b"if", b"with", b"range", b"define", b"block")


def without_guards(template: bytes, keys: Collection[bytes], all_templates: bytes) -> bytes:
    """Return a template in which ``fail`` does nothing wherever reaching it may depend on a value with one of the keys.

    That is so in a block whose condition reads such a key, or a variable that was set from one. It is also so in a
    named template, if ``all_templates`` pass such a value to any.
    """
    tainted = set(keys)
    blocks: list[bool] = []
    """Whether each open block depends on one of the values."""

    def visit(action: re.Match[bytes]) -> bytes:
        keyword = action["keyword"]
        is_dependent = _reads(action[0], tainted)
        if keyword == b"define":
            is_dependent = _is_passed(all_templates, keys)
        if keyword in _BLOCKS:
            blocks.append(is_dependent)
        elif keyword == b"else" and blocks:
            blocks[-1] |= is_dependent
        elif keyword == b"end" and blocks:
            blocks.pop()
        if not (is_dependent or any(blocks)):
            return action[0]
        tainted.update(_ASSIGNED.findall(action[0]))
        return FAIL.sub(NO_FAILURE, action[0])

    return _ACTION.sub(visit, template) if FAIL.search(template) else template


def _reads(action: bytes, names: Collection[bytes]) -> bool:
    return any((field or variable) in names for field, variable in _NAME.findall(action))


def _is_passed(templates: bytes, keys: Collection[bytes]) -> bool:
    actions = (match[0] for match in _ACTION.finditer(templates))
    return any(_reads(action, keys) for action in actions if b"include" in action or b"template" in action)
