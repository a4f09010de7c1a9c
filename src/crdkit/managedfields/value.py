"""Values as structured-merge-diff sees them."""

from __future__ import annotations

from typing import Self

from crdkit.meta.types import Json
from crdkit.meta.values import same_fingerprint


def equals(left: Json, right: Json) -> bool:
    """Compare two values numerically at any depth: ``1`` equals ``1.0``, but not ``true``."""
    return left is right or (left == right and (same_fingerprint(left, right) or _same_booleans(left, right)))


def _same_booleans(left: Json, right: Json) -> bool:
    if left is right:
        return True
    if type(left) is dict:
        return all(_same_booleans(child, right[name]) for name, child in left.items() if type(child) is not str)
    if type(left) is list:
        return all(map(_same_booleans, left, right))
    return (type(left) is bool) == (type(right) is bool)


class NonJsonValue(str):
    """A Go value without a JSON form, such as a CEL timestamp in an apply configuration. It matches no type."""

    __slots__ = ("go_type", "syntax")
    syntax: str
    go_type: str

    def __new__(cls, text: str, syntax: str, go_type: str) -> Self:
        """Create a value from its ``%v``, ``%#v`` and ``%T`` formats."""
        value = super().__new__(cls, text)
        value.syntax = syntax
        value.go_type = go_type
        return value
