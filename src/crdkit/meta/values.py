"""Copying and comparison of decoded JSON values."""

from __future__ import annotations

from crdkit.meta.types import Json


def deep_copy(value: Json) -> Json:
    """Return a copy that shares no dict or list with the value."""
    kind = type(value)
    if kind is dict:
        return {name: deep_copy(item) if type(item) in (dict, list) else item for name, item in value.items()}
    if kind is list:
        return [deep_copy(item) if type(item) in (dict, list) else item for item in value]
    return value


def deep_equal(left: Json, right: Json) -> bool:
    """Compare two values as Go's reflect.DeepEqual does: ``1``, ``1.0`` and ``true`` all differ, at any depth."""
    return left is right or (left == right and _same_types(left, right))


def _same_types(left: Json, right: Json) -> bool:
    """Return whether two values that compare equal in Python also have the same types throughout."""
    if left is right:
        return True
    kind = type(left)
    if kind is not type(right):
        return False
    if kind is dict:
        for name, value in left.items():
            if type(value) is not str and not _same_types(value, right[name]):
                return False
    elif kind is list:
        return all(map(_same_types, left, right))
    return True
