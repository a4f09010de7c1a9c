"""Map lookup and list indexing, with cel-go's error messages."""

from __future__ import annotations

from typing import Final

from crdkit.cel.errors import EvaluationError
from crdkit.cel.types import Type
from crdkit.cel.values import LISTS, MISSING, Duration, ListValue, MapValue, Optional, Timestamp, Uint, Value, type_of
from crdkit.gocompat.fmt import format_float

_KEY_TYPES: Final = (str, int, Uint, bool, float)
_GO_NAMES: Final = {
    EvaluationError: "*types.Err", Optional: "*types.Optional",
    bytes: "types.Bytes", type(None): "types.Null", Timestamp: "types.Timestamp", Duration: "types.Duration",
    list: "*types.baseList", dict: "*types.baseMap", Type: "*types.Type",
}  # fmt: skip
_MAX_INT: Final = 2**63 - 1


def select(container: Value, key: Value) -> Value:
    """Return ``container[key]``. Raises `EvaluationError` if the key or index does not exist."""
    if isinstance(container, dict):
        found = container.get(key, MISSING) if key.__class__ is str else MISSING
    elif isinstance(container, LISTS):
        index = _list_index(key)
        if not 0 <= index < len(container):
            raise EvaluationError(f"index out of bounds: {describe_value(key)}")
        return _list_element(container, index, key)
    elif isinstance(container, MapValue):
        found = container.find(key)
    else:
        found = MISSING
    if found is MISSING:
        raise EvaluationError(f"no such key: {describe_value(key)}")
    return found


def select_if_present(container: Value, key: Value) -> Value:
    """Return ``container[key]``, or `MISSING` if the key or index does not exist."""
    if isinstance(container, dict):
        return container.get(key, MISSING) if key.__class__ is str else MISSING
    if isinstance(container, LISTS):
        index = _list_index(key)
        return _list_element(container, index, key) if 0 <= index < len(container) else MISSING
    return container.find(key) if isinstance(container, MapValue) else MISSING


def _list_element(values: Value, index: int, key: Value) -> Value:
    """Return a list element. Schema-backed lists accept only an int as the original ``key``."""
    if key.__class__ is not int and isinstance(values, ListValue):
        raise EvaluationError(f"unsupported index: {describe_value(key)}")
    return values[index]


def _list_index(key: Value) -> int:
    """Convert a number to a list index. Raises `EvaluationError` if the conversion is lossy."""
    kind = key.__class__
    if kind is int:
        return int(key)
    if kind is Uint and key <= _MAX_INT:
        return int(key)
    if kind is float and key.is_integer() and abs(key) < _MAX_INT:
        return int(key)
    if kind in (float, Uint):
        msg = f"unsupported index value {describe_value(key)} in list"
    else:
        msg = f"unsupported index type '{type_of(key).name}' in list"
    raise EvaluationError(msg)


def check_key(key: Value) -> None:
    """Raise `EvaluationError` if a value's type cannot be used as a key or index."""
    if not isinstance(key, _KEY_TYPES):
        raise EvaluationError(f"invalid qualifier type: {go_type_name(key)}")


def go_type_name(value: Value) -> str:
    """Return the name of the Go type that cel-go uses for a value; some error messages include it."""
    if (name := _GO_NAMES.get(value.__class__)) is not None:
        return name
    if isinstance(value, LISTS):
        return _GO_NAMES[list]
    if isinstance(value, MapValue):
        return _GO_NAMES[dict]
    name = type_of(value).name
    return f"cel.{name.rpartition('.')[2]}" if "." in name else f"types.{name.title()}"


def describe_value(key: Value) -> str:
    """Format a value for an error message. Lists and maps may be huge, so only their type is named."""
    if key.__class__ is bool:
        return "true" if key else "false"
    return format_float(key, high=6) if key.__class__ is float else str(key)
