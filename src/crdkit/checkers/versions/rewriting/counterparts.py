"""Decides whether a new field or item certainly continues an old one, so that it may get the old one's comments.

The evidence is a value that has left exactly one place and has arrived in exactly one. Booleans, zeros and empty values
are no evidence, since unrelated fields share them too often.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cached_property

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import ABSENT, Json
from crdkit.apimachinery.meta.values import deep_equal, fingerprint

type _Fingerprint = bytes | None


class Counterparts:
    """The evidence in the ``old`` and the ``new`` value of a document."""

    def __init__(self, old: Json, new: Json) -> None:
        self._old, self._new = old, new

    def is_renamed(self, before: Json, after: Json) -> bool:
        """Return whether the field with the value ``after`` continues a removed one that had the value ``before``."""
        return _agree(_evidence(before), _evidence(after), self._unique_values)

    def is_unique(self, key: str | int, value: Json) -> bool:
        """Return whether a removed entry cannot be confused with another, if it turns up elsewhere as it is."""
        return all(side[key, fingerprint(value)] <= 1 for side in self._sides)

    @cached_property
    def _sides(self) -> list[Counter[tuple[str | int, _Fingerprint]]]:
        return [Counter(_changed(self._old, self._new)), Counter(_changed(self._new, self._old))]

    @cached_property
    def _unique_values(self) -> set[_Fingerprint]:
        gone, come = (_once(Counter(value for _, value in side.elements())) for side in self._sides)
        return gone & come


def same_positions(old: Sequence[Json], new: Sequence[Json], pairs: Sequence[tuple[int, int]]) -> set[int]:
    """Return the old index of each of the ``pairs`` of indexes that certainly has the same item in both lists."""
    if len(old) == len(new) == 1:
        return {0}
    before, after = ([_evidence(item) for item in items] for items in (old, new))
    first, second = (_once(Counter(value for item in side for value in item)) for side in (before, after))
    unique = first & second
    return {source for source, target in pairs if _agree(before[source], after[target], unique)}


def child(value: Json, key: str | int) -> Json:
    """Return a field or an item of a value, or `ABSENT`."""
    if isinstance(value, dict):
        return value.get(key, ABSENT)
    return value[key] if isinstance(value, list) and isinstance(key, int) and key < len(value) else ABSENT


def _changed(value: Json, other: Json) -> Iterator[tuple[str | int, _Fingerprint]]:
    """Yield the key and the value of each entry, at any depth, that ``other`` does not have in the same place."""
    if isinstance(value, dict | list):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            if not deep_equal(item, counterpart := child(other, key)):
                yield key, fingerprint(item)
                yield from _changed(item, counterpart)


def _evidence(value: Json) -> set[_Fingerprint]:
    return {fingerprint(scalar) for _, scalar in paths.scalars(value) if scalar and scalar is not True}


def _once(counts: Counter[_Fingerprint]) -> set[_Fingerprint]:
    return {value for value, count in counts.items() if count == 1}


def _agree(before: set[_Fingerprint], after: set[_Fingerprint], unique: set[_Fingerprint]) -> bool:
    return bool(before & unique) and before & unique == after & unique
