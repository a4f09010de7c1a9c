"""Finds the values in an object whose schema has some property, such as being a set, without visiting the rest."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from crdkit.meta.paths import FieldPath
from crdkit.meta.types import Json
from crdkit.schema.structural import Structural


class NodeFilter:
    """Finds the values in an object whose schema node satisfies ``predicate``.

    It keeps only the branches of the schema that lead to such nodes. The filter is falsy if the schema has none.
    """

    __slots__ = ("_items", "_matches", "_properties", "_schema", "_values")

    def __init__(self, schema: Structural, predicate: Callable[[Structural], bool]) -> None:
        self._schema = schema
        self._matches = predicate(schema)
        self._properties = {
            name: child for name, node in schema.properties.items() if (child := NodeFilter(node, predicate))
        }
        self._items = (NodeFilter(schema.items, predicate) or None) if schema.items else None
        self._values = (NodeFilter(schema.values, predicate) or None) if schema.values else None

    def __bool__(self) -> bool:
        return self._matches or bool(self._properties) or self._items is not None or self._values is not None

    def find(self, value: Json, at: FieldPath) -> Iterator[tuple[Structural, Json, FieldPath]]:
        """Yield ``(schema node, value, path)`` for each part of ``value`` whose schema satisfies the filter.

        ``at`` is the path of ``value``. Parents come before their children, and the caller may modify a yielded
        value.
        """
        if self._matches:
            yield self._schema, value, at
        if isinstance(value, dict):
            for name, item in value.items():
                if name in self._properties:
                    yield from self._properties[name].find(item, at / name)
                elif self._values is not None:
                    yield from self._values.find(item, at.key(name))
        elif isinstance(value, list) and self._items is not None:
            for index, item in enumerate(value):
                yield from self._items.find(item, at.index(index))
