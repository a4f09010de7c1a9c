"""Equality of JSON values as server-side apply defines it, and a stand-in for values that JSON cannot express."""

from typing import Self

from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import same_fingerprint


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
    """A placeholder for a non-JSON value, such as a CEL timestamp, in a mutating admission policy's patch.

    Merging the patch rejects the placeholder as having the wrong type. It exists so that this error can print the
    value as kube-apiserver does.
    """

    __slots__ = ("go_type", "syntax")
    syntax: str
    go_type: str

    def __new__(cls, text: str, syntax: str, go_type: str) -> Self:
        """Create a placeholder for a non-JSON value, given the ways in which error messages may print it.

        ``text`` is its readable form (Go's ``%v``), ``syntax`` its form as Go source code (``%#v``), and ``go_type``
        the name of its type, such as ``time.Time``.
        """
        value = super().__new__(cls, text)
        value.syntax = syntax
        value.go_type = go_type
        return value
