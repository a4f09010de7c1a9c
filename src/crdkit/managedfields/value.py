"""Equality of JSON values as server-side apply defines it, and a stand-in for values that JSON cannot express."""

from __future__ import annotations

from typing import Self

from crdkit.meta.types import Json
from crdkit.meta.values import same_fingerprint


def equals(left: Json, right: Json) -> bool:
    """Return whether two JSON values are deeply equal, where ``1`` equals ``1.0`` but does not equal ``true``."""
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
    """Stands in for a value that JSON cannot express, such as a CEL timestamp from a mutating admission policy.

    It fails every type check of server-side apply, and carries the strings that kube-apiserver's error would show.
    """

    __slots__ = ("go_type", "syntax")
    syntax: str
    go_type: str

    def __new__(cls, text: str, syntax: str, go_type: str) -> Self:
        """Create the placeholder from the three strings that kube-apiserver's errors may show for the value.

        ``text`` is the output of Go's ``%v`` format, ``syntax`` that of ``%#v``, and ``go_type`` that of ``%T``.
        """
        value = super().__new__(cls, text)
        value.syntax = syntax
        value.go_type = go_type
        return value
