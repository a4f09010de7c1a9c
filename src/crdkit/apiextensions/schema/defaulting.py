"""Applying the defaults of a schema to an object.

See https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#defaulting.
"""

from typing import Final

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy

MAX_ADDED_BYTES: Final = 3 << 20
"""The most that defaults may add to one object: the request size limit, and twice what storage accepts."""


class Defaulter:
    """Fills in the ``default`` values of a schema. It visits only the fields whose schemas contain a default."""

    __slots__ = (
        "_defaulted",
        "_has_nested",
        "_items",
        "_properties",
        "_schema",
        "_size",
        "_values",
        "count",
        "growth",
    )

    def __init__(self, schema: Structural) -> None:
        self._schema = schema
        default = json.encode(schema.default) if schema.has_default else b""
        self._size = len(default)
        self.count = default.count(b",") + 1
        """An estimate of the number of JSON values in this node's own default."""
        children = {name: child for name, node in schema.properties.items() if (child := self._child(node))}
        self._defaulted = {name: child for name, child in children.items() if schema.properties[name].has_default}
        self._properties = children
        self._items = self._child(schema.items)
        self._values = self._child(schema.values)
        self._has_nested = bool(children or self._items or self._values)
        own = sum(child.count for child in self._defaulted.values())
        nested = max((child.growth for child in (*children.values(), self._items, self._values) if child), default=0)
        self.growth: int = self.count * max(1, own, nested)
        """An estimate of how many JSON values a single value at or below this node can become."""

    @staticmethod
    def _child(schema: Structural | None) -> Defaulter | None:
        if schema is None or not schema.contains_defaults:
            return None
        child = Defaulter(schema)
        return child if schema.has_default or child._has_nested else None

    def apply(self, value: Json, budget: int = MAX_ADDED_BYTES) -> int:
        """Fill in the schema's defaults throughout the object or list ``value``, in place.

        A field gets its default if it is missing, or is null without being nullable. ``budget`` is the number of
        bytes that defaults may add. Returns the remaining budget, or raises `StatusError` (413) if it is exceeded.
        """
        if type(value) is dict:
            return self._apply_to_object(value, budget)
        if type(value) is list and self._items is not None:
            for index in range(len(value)):
                budget = self._items.apply_at(value, index, budget)
        return budget

    def _apply_to_object(self, obj: JsonObject, budget: int) -> int:
        for name, value in obj.items():
            if type(value) is not str and (child := self._properties.get(name, self._values)) is not None:
                budget = child.apply_at(obj, name, budget)
        for name, child in self._defaulted.items():
            if name not in obj:
                budget = child.apply_at(obj, name, budget - len(name) - len('"":,'), missing=True)
        return budget

    def apply_at(self, parent: Json, key: str | int, budget: int, *, missing: bool = False) -> int:
        """Apply defaults to ``parent[key]`` and everything inside it. ``missing`` means that the key is not set yet.

        ``budget`` is the number of bytes that defaults may still add to the object. Returns the unused part.
        """
        schema = self._schema
        if missing or (parent[key] is None and schema.has_default and not schema.nullable):
            budget -= self._size
            if budget < 0:
                message = f"Request entity too large: defaults would add more than {MAX_ADDED_BYTES} bytes"
                raise StatusError(failure(413, "RequestEntityTooLarge", message))
            parent[key] = deep_copy(schema.default)
        return self.apply(parent[key], budget) if self._has_nested else budget
