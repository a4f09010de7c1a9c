"""CEL lists backed by JSON arrays, with the semantics of each ``x-kubernetes-list-type``."""

from collections.abc import Callable, Iterator, Sequence
from typing import Any

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import Json
from crdkit.cel.comparison import equal
from crdkit.cel.errors import EvaluationError, Panic, no_such_overload
from crdkit.cel.limits import ELEMENT_BYTES, reserve
from crdkit.cel.openapi.unstructured import Unstructured, underlying_json
from crdkit.cel.values import LISTS, MAPS, MISSING, ListValue, Value, find

Adapter = Callable[[Any], Value]
"""Converts JSON to a CEL value. Raises `EvaluationError` if the JSON does not match its schema."""


class UnstructuredList(ListValue, Unstructured):
    """A JSON array as an ordinary, ordered CEL list. ``adapt`` converts each element when it is accessed."""

    __slots__ = ("adapt",)
    raw: list[Json]

    def __init__(self, raw: list[Json], adapt: Adapter) -> None:
        self.raw = raw
        self.adapt = adapt

    def __len__(self) -> int:
        return len(self.raw)

    def __getitem__(self, index: int) -> Value:
        return self.adapt(self.raw[index])

    def __iter__(self) -> Iterator[Value]:
        return map(self.adapt, self.raw)

    def equals(self, other: Value) -> bool:
        """Return whether two lists have equal elements in order.

        Raises `EvaluationError` if they cannot be compared.
        """
        if not isinstance(other, LISTS):
            raise no_such_overload()
        return len(self.raw) == len(other) and all(map(equal, self, other))

    def contains(self, element: Value) -> bool:
        """Implement CEL's ``element in list``.

        An error in comparing an item is raised only if no other item matches.
        """
        first_error: EvaluationError | None = None
        for raw in self.raw:
            try:
                if equal(self.adapt(raw), element):
                    return True
            except EvaluationError as error:
                first_error = first_error or error
        if first_error is not None:
            raise first_error
        return False


class SetList(UnstructuredList):
    """A CEL list with ``x-kubernetes-list-type: set``. ``==`` ignores order, and ``+`` gives the union.

    As in kube-apiserver before 1.37, both operators compare the left list's JSON values with the right list's CEL
    values. So a set of ``date-time`` items does not equal itself: they are strings on the left and timestamps on the
    right.
    """

    __slots__ = ()

    def _keys(self) -> set[tuple[type, Value]]:
        return {_set_key(self.adapt(raw) if isinstance(raw, dict | list) else raw) for raw in self.raw}

    def equals(self, other: Value) -> bool:
        """Implement CEL's ``==`` for a set: the lengths are equal, and every element of ``other`` is in this set."""
        if not isinstance(other, LISTS):
            raise no_such_overload()
        if len(self.raw) != len(other):
            return False
        present = self._keys()
        return all(_set_key(value) in present for value in other)

    def plus(self, other: Value) -> Value:
        """Return the union: this list, followed by the elements of ``other`` that are not in this list."""
        result = list(self)
        seen = self._keys()
        for value in other:
            if (key := _set_key(value)) not in seen:
                seen.add(key)
                result.append(value)
        return SetList(result, lambda value: value)


class StrictSetList(UnstructuredList):
    """A CEL list with ``x-kubernetes-list-type: set`` from 1.37 on, whose ``==`` and ``+`` compare CEL values."""

    __slots__ = ()

    def equals(self, other: Value) -> bool:
        """Implement CEL's ``==`` for a set: the lists have the same length and the same elements in any order."""
        if not isinstance(other, LISTS):
            raise no_such_overload()
        return len(self.raw) == len(other) and set(map(_scalar_key, self)) == set(map(_scalar_key, other))

    def plus(self, other: Value) -> Value:
        """Return the union: this list, followed by the elements of ``other`` that are not in this list."""
        present = set(map(_scalar_key, self))
        added = {key: value for value in other if (key := _scalar_key(value)) not in present}
        return StrictSetList([*self, *added.values()], lambda value: value)


def _scalar_key(value: Value) -> tuple[type, Value]:
    """Return a hashable form of an item of a `StrictSetList`. Raises `EvaluationError` for an object or array."""
    if isinstance(value, (*LISTS, *MAPS)):
        raise EvaluationError("listSet operations are only supported on lists of scalar values")
    return _hash_key(value)


def _set_key(value: Value) -> tuple[type, Value]:
    """Return a hashable form of an item of an ``x-kubernetes-list-type: set`` list, for membership tests.

    Raises `Panic` for bytes, objects and arrays, because kube-apiserver panics when it tries to hash them.
    """
    if isinstance(value, bytes):
        raise Panic("runtime error: hash of unhashable type []uint8")
    if isinstance(value, Unstructured) and isinstance(value.raw, dict | list):
        raise Panic(f"runtime error: hash of unhashable type {fmt.type_of(value.raw)}")
    return _hash_key(value)


def _hash_key(value: Value) -> tuple[type, Value]:
    """Convert a CEL value, even a list or map, to a Python dict key. ``1``, ``1.0`` and ``true`` get different keys."""
    value = underlying_json(value)
    if isinstance(value, list):
        reserve((len(value) + 1) * 16 * ELEMENT_BYTES)
        return list, tuple(map(_hash_key, value))
    if isinstance(value, dict):
        reserve((len(value) + 1) * 16 * ELEMENT_BYTES)
        return dict, tuple((name, _hash_key(item)) for name, item in value.items())
    return value.__class__, value


class MapList(UnstructuredList):
    """A CEL list with ``x-kubernetes-list-type: map``. ``==`` and ``+`` match its elements by their key fields."""

    __slots__ = ("is_strict", "keys")

    def __init__(self, raw: list[Json], adapt: Adapter, keys: Sequence[str], *, is_strict: bool) -> None:
        super().__init__(raw, adapt)
        self.keys = keys
        self.is_strict = is_strict
        """Whether ``==`` requires the other list to have every key, so that repeating an element does not count."""

    def _key(self, element: Json) -> Value:
        if not isinstance(element, dict):
            return None
        return tuple(_hash_key(element.get(key)) for key in self.keys)

    def equals(self, other: Value) -> bool:
        """Return whether two lists have equal elements in any order, pairing the elements by their key fields."""
        if not isinstance(other, LISTS):
            raise no_such_overload()
        if len(self.raw) != len(other):
            return False
        present = {self._key(raw): raw for raw in self.raw}
        matched = set()
        for value in other:
            key = self._key(underlying_json(value))
            if key not in present or not equal(self.adapt(present[key]), value):
                return False
            matched.add(key)
        return not self.is_strict or len(matched) == len(present)

    def plus(self, other: Value) -> Value:
        """Implement CEL's ``+`` by merging two lists on their key fields.

        Each element of ``other`` replaces the element that has the same key, or is appended if there is none.
        """
        result = list(self)
        indexes = {self._key(raw): index for index, raw in enumerate(self.raw)}
        for value in other:
            key = self._value_key(value)
            if (index := indexes.get(key)) is not None:
                result[index] = value
            else:
                indexes[key] = len(result)
                result.append(value)
        return _MergedMapList(result, self.keys, is_strict=self.is_strict)

    def _value_key(self, value: Value) -> Value:
        if isinstance(value, Unstructured) and isinstance(value.raw, dict):
            return self._key(value.raw)
        if isinstance(value, MAPS):
            return tuple(_hash_key(None if (found := find(value, key)) is MISSING else found) for key in self.keys)
        return None


class _MergedMapList(MapList):
    """The result of CEL's ``+`` on an ``x-kubernetes-list-type: map`` list. It holds CEL values instead of JSON."""

    __slots__ = ()

    def __init__(self, values: list[Value], keys: Sequence[str], *, is_strict: bool) -> None:
        super().__init__(values, lambda value: value, keys, is_strict=is_strict)

    def _key(self, element: Json) -> Value:
        return self._value_key(element)
