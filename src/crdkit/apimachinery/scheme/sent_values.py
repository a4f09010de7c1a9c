"""Puts back what decoding normalizes in a built-in object, but kube-apiserver keeps until it stores the object.

These are empty lists and maps, and the spelling of quantities such as ``1024Mi``. They show in error messages, and
they make an atomic list count as changed in managedFields.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, TypeAlias

from typing_extensions import override

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject

SentValues: TypeAlias = Mapping[FieldPath, Json]
"""The values that decoding has dropped or respelled, by path."""


class _Struct(dict[str, Any]):
    """A struct whose empty fields are returned by `get`, as error messages read them, and are otherwise absent."""

    def __init__(self, fields: JsonObject, empty: JsonObject) -> None:
        super().__init__(fields)
        self.empty = empty

    @override
    def get(self, name: str, default: Json = None, /) -> Json:
        return super().get(name, self.empty.get(name, default))

    @override
    def __or__(self, other: Any, /) -> Any:
        return _Struct({**self, **other}, self.empty)


def as_sent(obj: JsonObject, sent: SentValues) -> JsonObject:
    """Return a decoded object with the ``sent`` values in it. ``obj`` is not modified."""
    for path, value in sent.items():
        obj = _replace(obj, tuple(path), value, _with_value)
    return obj


def for_messages(obj: JsonObject, sent: SentValues) -> JsonObject:
    """Return an object that equals ``obj``, but whose errors show ``[]`` or ``{}`` where that was sent."""
    for path, value in sent.items():
        if not value:
            obj = _replace(obj, tuple(path), value, _with_hidden_value)
    return obj


def _with_value(struct: JsonObject, name: str, value: Json) -> JsonObject:
    has_default = not value and name in struct
    return struct if has_default else struct | {name: value}


def _with_hidden_value(struct: JsonObject, name: str, value: Json) -> JsonObject:
    earlier = struct.empty if isinstance(struct, _Struct) else {}
    return _Struct(struct, earlier | {name: value})


def _replace(node: Json, steps: tuple[Any, ...], value: Json, put: Callable[[JsonObject, str, Json], Json]) -> Json:
    """Return a copy of ``node`` with ``value`` put at a path, unless defaulting or admission has removed its parent."""
    step = steps[0]
    if len(steps) == 1:
        return put(node, step, value) if isinstance(node, dict) else node
    if isinstance(node, dict) and step in node:
        return node | {step: _replace(node[step], steps[1:], value, put)}
    if isinstance(node, list) and step in range(len(node)):
        return [*node[:step], _replace(node[step], steps[1:], value, put), *node[step + 1 :]]
    return node
