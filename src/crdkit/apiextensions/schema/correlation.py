"""Finds the previous value of each field and list item when an object is updated.

Ratcheting (KEP-4008) needs it to tolerate invalid values that did not change, and CEL rules read it as ``oldSelf``.
"""

from itertools import repeat
from typing import Final

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal

_KEY_TYPES: Final = frozenset((str, int, float, bool))


class Correlated:
    """A value inside an updated object, paired with the corresponding value in the stored object.

    Fields are paired by name, and items of an ``x-kubernetes-list-type: map`` list by their key fields. Items of
    other lists are never paired.
    """

    __slots__ = ("_comparison", "_old_items", "old", "schema", "value")

    def __init__(self, schema: Structural, value: Json, old: Json, comparison: _Comparison | None = None) -> None:
        self.schema = schema
        self.value = value
        self.old = old
        self._comparison = comparison or _Comparison()
        self._old_items: list[Json] | None = None

    def child(self, step: str | int) -> Correlated | None:
        """Return the new and old values of one field or list item. ``step`` is the field's name or the item's index.

        Returns None if it has no counterpart in the old object, or no schema.
        """
        schema = None
        old: Json = ABSENT
        if isinstance(step, str):
            if type(self.old) is dict:
                schema, old = self.schema.properties.get(step) or self.schema.values, self.old.get(step, ABSENT)
        elif self.schema.list_type == "map" and type(self.old) is list:
            if self._old_items is None:
                self._old_items = _match_items(self.value, self.old, self.schema.list_map_keys)
            schema, old = self.schema.items, self._old_items[step]
        return None if schema is None or old is ABSENT else Correlated(schema, self.value[step], old, self._comparison)

    def is_unchanged(self) -> bool:
        """Return whether an update left this value unchanged.

        Reordering an ``x-kubernetes-list-type: map`` list is not a change. As in kube-apiserver, parts that cannot
        be paired with an old value count as changed: map list items that lack a key field, and fields without a
        schema.
        """
        return self._comparison.equal(self.schema, self.value, self.old)


class _Comparison:
    """Compares values in an updated object with their old values, and caches the results.

    Validation asks at every nesting level whether a value changed. The cache avoids comparing nested values
    repeatedly.
    """

    def __init__(self) -> None:
        self._results: dict[tuple[int, int, int], bool] = {}

    def equal(self, schema: Structural | None, value: Json, old: Json) -> bool:
        kind = type(value)
        if schema is None or kind is not type(old):
            return False
        if kind is not dict and kind is not list:
            return bool(value == old)
        if value is old and kind is list and schema.list_type != "map":
            return True
        key = id(schema), id(value), id(old)
        result = self._results.get(key)
        if result is None:
            compare = self._equal_fields if kind is dict else self._equal_items
            result = self._results[key] = len(value) == len(old) and compare(schema, value, old)
        return result

    def _equal_fields(self, schema: Structural, obj: JsonObject, old: JsonObject) -> bool:
        properties, values = schema.properties, schema.values
        if values is None and not obj.keys() <= properties.keys():
            return False
        for name, value in obj.items():
            kind, previous = type(value), old.get(name, ABSENT)
            if kind is dict or kind is list:
                if not self.equal(properties.get(name, values), value, previous):
                    return False
            elif value is not previous and (value != previous or kind is not type(previous)):
                return False
        return True

    def _equal_items(self, schema: Structural, items: list[Json], old: list[Json]) -> bool:
        if schema.list_type != "map":
            return deep_equal(items, old)
        return all(map(self.equal, repeat(schema.items), items, _match_items(items, old, schema.list_map_keys)))


def _match_items(items: list[Json], old: list[Json], key_fields: tuple[str, ...]) -> list[Json]:
    """Find the old version of each item in an ``x-kubernetes-list-type: map`` list.

    The result has one entry per item: the first item of ``old`` whose ``key_fields`` are equal, or `ABSENT`.
    """
    old_keys = [_key(item, key_fields) for item in old]
    by_key = dict(zip(reversed(old_keys), reversed(old), strict=True))
    by_key.pop(None, None)
    keys = old_keys if items is old else [_key(item, key_fields) for item in items]
    return [by_key.get(key, ABSENT) for key in keys]


def _key(item: Json, key_fields: tuple[str, ...]) -> object:
    """Return a hashable key made of a list item's ``x-kubernetes-list-map-keys`` fields.

    Returns None if one of those fields is missing or not a scalar.
    """
    if type(item) is not dict:
        return None
    parts = []
    for name in key_fields:
        part = item.get(name)
        if type(part) not in _KEY_TYPES:
            return None
        # kube-apiserver formats composite keys as a string, which rounds floats to six decimals.
        parts.append((type(part), f"{part:f}" if type(part) is float and len(key_fields) > 1 else part))
    return tuple(parts)
