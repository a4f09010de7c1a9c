"""Copying, comparison and access for decoded JSON values.

`value_at` and its variants read a constant series of names, without the cost of a `FieldPath`.
"""

from collections.abc import Callable

import orjson

from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject


def deep_copy(value: Json) -> Json:
    """Return a copy that shares no dict or list with the value."""
    kind = type(value)
    if kind is not dict and kind is not list:
        return value
    copy = value.copy()
    for key, item in value.items() if kind is dict else enumerate(value):
        if type(item) is dict or type(item) is list:
            copy[key] = deep_copy(item)
    return copy


def fingerprint(value: Json) -> bytes | None:
    """Encode a value as JSON with sorted keys, so that values can be compared quickly as bytes.

    Returns None if the value cannot be encoded, for example because it is nested too deeply.
    """
    try:
        return orjson.dumps(value, option=orjson.OPT_SORT_KEYS)
    except orjson.JSONEncodeError:
        return None


def same_fingerprint(left: Json, right: Json) -> bool:
    """Quickly test two values for equality by comparing their JSON, ignoring key order.

    Return False if encoding fails.
    """
    try:
        return orjson.dumps(left, option=orjson.OPT_SORT_KEYS) == orjson.dumps(right, option=orjson.OPT_SORT_KEYS)
    except orjson.JSONEncodeError:
        return False


def deep_equal(left: Json, right: Json) -> bool:
    """Compare two values as Go's reflect.DeepEqual does: ``1``, ``1.0`` and ``true`` all differ, at any depth."""
    if left is right:
        return True
    if left != right:
        return False
    return (type(left) in (dict, list) and same_fingerprint(left, right)) or _same_types(left, right)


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


def string_at(value: Json, *path: str) -> str:
    """Return the string at a path of field names, or an empty string if there is none."""
    for name in path:
        value = value.get(name) if isinstance(value, dict) else None
    return value if isinstance(value, str) else ""


def value_at(value: Json, *path: str) -> Json:
    """Return the value at a path of field names, or None if there is none."""
    for name in path:
        value = value.get(name) if isinstance(value, dict) else None
    return value


def items_at(value: Json, *path: str) -> list[Json]:
    """Return the list at a path of field names, or an empty list if there is none."""
    return items if isinstance(items := value_at(value, *path), list) else []


def mapping_at(value: Json, *path: str) -> JsonObject:
    """Return the mapping at a path of field names, or an empty mapping if there is none."""
    found = value_at(value, *path)
    return found if isinstance(found, dict) else {}


def labels_of(obj: JsonObject) -> dict[str, str]:
    """Return the labels of an object or template. They are empty if it has no metadata."""
    return (obj.get("metadata") or {}).get("labels") or {}


def annotations_of(obj: JsonObject) -> dict[str, str]:
    """Return the annotations of an object or template. They are empty if it has no metadata."""
    return (obj.get("metadata") or {}).get("annotations") or {}


def mapped(value: Json, change: Callable[[Json], Json]) -> Json:
    """Return a copy of a value in which a function has replaced each key, scalar and null."""
    if isinstance(value, dict):
        return {str(change(name)): mapped(item, change) for name, item in value.items()}
    if isinstance(value, list):
        return [mapped(item, change) for item in value]
    return change(value)


def without(value: Json, is_removed: Callable[[str, Json], bool]) -> Json:
    """Return a copy of a value without some fields and items. The function gets the name, or "", and the value."""
    if isinstance(value, dict):
        return {name: without(item, is_removed) for name, item in value.items() if not is_removed(name, item)}
    if isinstance(value, list):
        return [without(item, is_removed) for item in value if not is_removed("", item)]
    return value


def is_empty(value: Json) -> bool:
    """Return whether a value is absent, null, or an empty string, list or object."""
    return value is ABSENT or value in (None, "", [], {})
