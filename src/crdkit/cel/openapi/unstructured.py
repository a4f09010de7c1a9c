"""The base class of CEL values that are backed by JSON."""

from typing import override

from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.cel.types import opaque
from crdkit.cel.values import Opaque, Value


class Unstructured:
    """The base class of CEL values that wrap part of a Kubernetes object. The ``raw`` attribute is the wrapped JSON."""

    __slots__ = ("raw",)
    raw: Json


class PreservedUnknown(Opaque, Unstructured):
    """JSON without a schema, kept by ``x-kubernetes-preserve-unknown-fields``. It only supports equality."""

    __slots__ = ()
    cel_type = opaque("unknown")

    def __init__(self, raw: Json) -> None:
        self.raw = raw

    @override
    def equals(self, other: Value) -> bool:
        return deep_equal(self.raw, underlying_json(other))


def underlying_json(value: Value) -> Json:
    """Return the JSON that a CEL value wraps. A value that wraps none, such as a string, is returned unchanged."""
    if isinstance(value, Unstructured):
        return value.raw
    return value
