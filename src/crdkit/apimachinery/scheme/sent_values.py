"""Puts back what decoding normalizes in a built-in object, but kube-apiserver keeps until it stores the object.

These are empty lists and maps, and the spelling of quantities such as ``1024Mi``. They show in error messages, and
they make an atomic list count as changed in managedFields.
"""

from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import Any, override

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject

type SentValues = Mapping[FieldPath, Json]
"""The values that decoding has dropped or respelled, by path."""
type _Values = list[tuple[tuple[Any, ...], Json]]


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
    result: JsonObject = _put_all(obj, [(tuple(path), value) for path, value in sent.items()], _with_values)
    return result


def for_messages(obj: JsonObject, sent: SentValues) -> JsonObject:
    """Return an object that equals ``obj``, but whose errors show ``[]`` or ``{}`` where that was sent."""
    result: JsonObject = _put_all(obj, [(tuple(path), value) for path, value in sent.items() if not value], _Struct)
    return result


def _with_values(struct: JsonObject, values: JsonObject) -> JsonObject:
    """Return a copy of a struct with some values in it. An empty one does not replace a default."""
    return struct | {name: value for name, value in values.items() if value or name not in struct}


def _put_all(node: Json, values: _Values, put: Callable[[JsonObject, JsonObject], JsonObject]) -> Json:
    """Return ``node`` with each value put at its path, unless defaulting or admission has removed its parent."""
    if not values or not isinstance(node, dict | list):
        return node
    own: JsonObject = {}
    nested: defaultdict[Any, _Values] = defaultdict(list)
    for steps, value in values:
        if len(steps) == 1:
            own[steps[0]] = value
        else:
            nested[steps[0]].append((steps[1:], value))
    if isinstance(node, list):
        return [_put_all(item, nested.get(index, []), put) for index, item in enumerate(node)]
    children = {name: _put_all(node[name], nested[name], put) for name in nested if name in node}
    return put(node | children, own) if own else node | children
