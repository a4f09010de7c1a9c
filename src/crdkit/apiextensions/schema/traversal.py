"""Searches an object for fields with a certain sort of schema, such as all lists declared as sets."""

from collections.abc import Callable, Iterator

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json


class NodeFilter:
    """Finds the fields of an object whose schema satisfies ``predicate``, such as all lists declared as sets.

    ``may_contain(node)`` says whether there can be a match at or below a schema node. If not, that part of the
    object is skipped.
    """

    __slots__ = ("_items", "_matches", "_properties", "_schema", "_values")

    def __init__(
        self, schema: Structural, predicate: Callable[[Structural], bool], may_contain: Callable[[Structural], bool]
    ) -> None:
        def child_filter(node: Structural | None) -> NodeFilter | None:
            return NodeFilter(node, predicate, may_contain) if node is not None and may_contain(node) else None

        self._schema = schema
        self._matches = predicate(schema)
        self._properties = {name: child for name, node in schema.properties.items() if (child := child_filter(node))}
        self._items = child_filter(schema.items)
        self._values = child_filter(schema.values)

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
