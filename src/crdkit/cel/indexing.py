"""Map lookup and list indexing, with cel-go's error messages."""

from typing import Final

from crdkit.apimachinery.gocompat.fmt import format_float
from crdkit.cel.errors import EvaluationError
from crdkit.cel.types import Type
from crdkit.cel.values import (
    LISTS,
    MAPS,
    MAX_INT,
    MISSING,
    Duration,
    ListValue,
    MapValue,
    Optional,
    Timestamp,
    Uint,
    Value,
    type_of,
)

_KEY_TYPES: Final = (str, int, Uint, bool, float)
_GO_NAMES: Final = {
    EvaluationError: "*types.Err", Optional: "*types.Optional",
    bytes: "types.Bytes", type(None): "types.Null", Timestamp: "types.Timestamp", Duration: "types.Duration",
    list: "*types.baseList", dict: "*types.baseMap", Type: "*types.Type",
}  # fmt: skip


def select(container: Value, key: Value) -> Value:
    """Return ``container[key]``. Raises `EvaluationError` if the key or index does not exist."""
    found = select_if_present(container, key)
    if found is MISSING:
        problem = "index out of bounds" if isinstance(container, LISTS) else "no such key"
        raise EvaluationError(f"{problem}: {describe_value(key)}")
    return found


def select_if_present(container: Value, key: Value) -> Value:
    """Return ``container[key]``, or `MISSING` if the key or index does not exist."""
    if isinstance(container, dict):
        return container.get(key, MISSING) if key.__class__ is str else MISSING
    if isinstance(container, MapValue):
        return container.find(key)
    if not isinstance(container, LISTS) or not 0 <= (index := _list_index(key)) < len(container):
        return MISSING
    if key.__class__ is not int and isinstance(container, ListValue):
        raise EvaluationError(f"unsupported index: {describe_value(key)}")
    return container[index]


def _list_index(key: Value) -> int:
    """Convert a CEL number to a list index: ``2.0`` gives 2, while ``2.5`` or ``"a"`` raises `EvaluationError`."""
    kind = key.__class__
    if kind is int or (kind is Uint and key <= MAX_INT) or (kind is float and key.is_integer() and abs(key) < MAX_INT):
        return int(key)
    if kind in (float, Uint):
        raise EvaluationError(f"unsupported index value {describe_value(key)} in list")
    raise EvaluationError(f"unsupported index type '{type_of(key).name}' in list")


def check_key(key: Value) -> Value:
    """Check that ``key`` has a type allowed in CEL's ``container[key]``, and return it. Raises `EvaluationError`."""
    if not isinstance(key, _KEY_TYPES):
        raise EvaluationError(f"invalid qualifier type: {go_type_name(key)}")
    return key


def go_type_name(value: Value) -> str:
    """Return cel-go's name for the type of a value, such as ``types.String``, for use in error messages."""
    if (name := _GO_NAMES.get(value.__class__)) is not None:
        return name
    if isinstance(value, LISTS):
        return _GO_NAMES[list]
    if isinstance(value, MapValue):
        return _GO_NAMES[dict]
    name = type_of(value).name
    return f"cel.{name.rpartition('.')[2]}" if "." in name else f"types.{name.title()}"


def describe_value(value: Value) -> str:
    """Format a value for an error message. Lists and maps may be huge, so only their type is named."""
    if isinstance(value, (*LISTS, *MAPS, Optional)):
        return type_of(value).name
    if value.__class__ is bool:
        return "true" if value else "false"
    return format_float(value) if value.__class__ is float else str(value)
