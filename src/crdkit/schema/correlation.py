"""Pairing the values of an updated object with their old values, for ratcheting (KEP-4008) and transition rules."""

from __future__ import annotations

from typing import Final

from crdkit.meta.types import Json, JsonObject
from crdkit.meta.values import deep_equal
from crdkit.schema.structural import ABSENT, Structural

_KEY_TYPES: Final = frozenset((str, int, float, bool))


class Correlated:
    """A value and its old value. Fields correlate by name, map list items by key, and other list items not at all.

    Children and comparisons are cached, so comparing at every level of an object takes linear time in total.
    """

    __slots__ = ("_children", "_old_items", "_unchanged", "old", "schema", "value")

    def __init__(self, schema: Structural, value: Json, old: Json) -> None:
        self.schema = schema
        self.value = value
        self.old = old
        self._children: dict[str | int, Correlated | None] = {}
        self._unchanged: bool | None = None
        self._old_items: dict[object, JsonObject] | None = None

    def child(self, step: str | int) -> Correlated | None:
        """Return a field or item of the new value, or None if it has no old value or no schema."""
        if step not in self._children:
            self._children[step] = self._field(step) if isinstance(step, str) else self._item(step)
        return self._children[step]

    def _field(self, name: str) -> Correlated | None:
        schema = self.schema.properties.get(name) or self.schema.values
        if schema is None or type(self.old) is not dict or name not in self.old:
            return None
        return Correlated(schema, self.value[name], self.old[name])

    def _item(self, index: int) -> Correlated | None:
        if self.schema.items is None or self.schema.list_type != "map" or type(self.old) is not list:
            return None
        if self._old_items is None:
            # Reversed, so that the first of several items with the same key wins.
            self._old_items = {key: item for item in reversed(self.old) if (key := self._key(item)) is not None}
        old = self._old_items.get(self._key(self.value[index]))
        return None if old is None else Correlated(self.schema.items, self.value[index], old)

    def _key(self, item: Json) -> object:
        """Return the identity of a map list item, or None if a key field is missing or not a scalar."""
        if type(item) is not dict:
            return None
        names, parts = self.schema.list_map_keys, []
        for name in names:
            part = item.get(name)
            if type(part) not in _KEY_TYPES:
                return None
            # kube-apiserver formats composite keys as a string, which rounds floats to six decimals.
            parts.append((type(part), f"{part:f}" if type(part) is float and len(names) > 1 else part))
        return tuple(parts)

    def is_unchanged(self) -> bool:
        """Return whether the value equals the old one, ignoring the order of map lists.

        As in kube-apiserver, a field without a schema always counts as changed.
        """
        if self._unchanged is None:
            self._unchanged = self._compare()
        return self._unchanged

    def _compare(self) -> bool:
        value, old = self.value, self.old
        if type(value) is not type(old):
            return False
        if type(value) is dict:
            return len(value) == len(old) and self._compare_fields(value, old)
        if type(value) is list and self.schema.list_type == "map":
            return len(value) == len(old) and all(map(self._is_child_unchanged, range(len(value))))
        return value is old or deep_equal(value, old)

    def _compare_fields(self, obj: JsonObject, old: JsonObject) -> bool:
        if not obj.keys() <= self.schema.properties.keys() and self.schema.values is None:
            return False
        for name, value in obj.items():
            kind = type(value)
            if kind is dict or kind is list:
                if not self._is_child_unchanged(name):
                    return False
            elif value != old.get(name, ABSENT) or kind is not type(old[name]):
                return False
        return True

    def _is_child_unchanged(self, step: str | int) -> bool:
        child = self.child(step)
        return child is not None and child.is_unchanged()
