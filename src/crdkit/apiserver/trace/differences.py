"""Finds the fields in which two states of an object differ, with a bounded amount of work.

Unlike the comparison of the checkers, this needs no schema and treats no two spellings as equal. It reports what a
write has done to the stored JSON, and is quick enough to run while a request is being rejected.
"""

from collections import deque
from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import ITEM_NAMES, METADATA, ROOT, FieldPath, Key, PathStep
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal, is_empty, string_at

_MAX_DEPTH: Final = 12
_MAX_COMPARISONS: Final = 2000
_SET_BY_SERVER: Final = frozenset(
    METADATA / name for name in ("managedFields", "resourceVersion", "generation", "uid", "creationTimestamp")
)


class Difference(NamedTuple):
    """The ``old`` and the ``new`` value at a ``path``. Either may be `ABSENT`."""

    path: FieldPath
    old: Json
    new: Json


def differences(old: JsonObject, new: JsonObject) -> Iterator[Difference]:
    """Yield the differences between two states of an object, apart from the metadata that the server sets.

    List items are paired by their name or type, as in ``status.conditions[Ready].status``. Beyond a limit on the
    work, an object or a list is yielded as a whole.
    """
    pending = deque([Difference(ROOT, old, new)])
    remaining = _MAX_COMPARISONS
    while pending:
        pair = pending.popleft()
        if pair.path in _SET_BY_SERVER or deep_equal(pair.old, pair.new):
            continue
        children = _children(pair, remaining) if len(pair.path) < _MAX_DEPTH else []
        remaining -= len(children)
        pending.extendleft(reversed(children))
        if not children:
            yield pair


def _children(pair: Difference, limit: int) -> list[Difference]:
    """Return the pairs of values inside a pair of objects or lists, or none if it is to be reported as a whole."""
    values = [value for value in (pair.old, pair.new) if not is_empty(value)]
    old: Mapping[PathStep, Json]
    new: Mapping[PathStep, Json]
    if not all(isinstance(value, dict | list) for value in values) or sum(map(len, values)) > limit:
        return []
    if all(isinstance(value, dict) for value in values):
        old, new = (value if isinstance(value, dict) else {} for value in (pair.old, pair.new))
    elif all(isinstance(value, list) for value in values):
        old, new = _paired_items(*(value if isinstance(value, list) else [] for value in (pair.old, pair.new)))
    else:
        return []
    return [Difference(pair.path / step, old.get(step, ABSENT), new.get(step, ABSENT)) for step in {**old, **new}]


def _paired_items(old: list[Json], new: list[Json]) -> tuple[Mapping[PathStep, Json], Mapping[PathStep, Json]]:
    """Return the items of two lists by their name, their type or their index. Both are empty if none of these fits."""
    for field in ITEM_NAMES:
        old_items: dict[PathStep, Json] = {Key(string_at(item, field)): item for item in old}
        new_items: dict[PathStep, Json] = {Key(string_at(item, field)): item for item in new}
        are_distinct = len(old_items) == len(old) and len(new_items) == len(new)
        if are_distinct and "" not in old_items and "" not in new_items:
            if list(old_items) != list(new_items) and old_items.keys() == new_items.keys():
                return {}, {}  # The new order is a difference too.
            return old_items, new_items
    if len(old) == len(new) and all(isinstance(item, dict) for item in old):
        return dict(enumerate(old)), dict(enumerate(new))
    return {}, {}
