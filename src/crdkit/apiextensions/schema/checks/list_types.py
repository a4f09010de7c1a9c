"""Checks of x-kubernetes-list-type, x-kubernetes-list-map-keys and x-kubernetes-map-type."""

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apiextensions.schema.go_structs import items_struct
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.errors import FieldError, forbidden, invalid, not_supported, required
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject

LIST_TYPES: Final = ("atomic", "set", "map")
MAP_TYPES: Final = ("atomic", "granular")

_LIST_TYPE: Final = "x-kubernetes-list-type"
_LIST_MAP_KEYS: Final = "x-kubernetes-list-map-keys"
_MAP_TYPE: Final = "x-kubernetes-map-type"


def check_list_and_map_types(schema: JsonObject, at: FieldPath) -> Iterator[FieldError]:
    """Validate a schema node's x-kubernetes-list-type, x-kubernetes-list-map-keys and x-kubernetes-map-type."""
    map_type, list_type = schema.get(_MAP_TYPE), schema.get(_LIST_TYPE)
    if map_type is not None:
        yield from _check_type(schema, at, "object", _MAP_TYPE)
        if map_type not in MAP_TYPES:
            yield not_supported(at / _MAP_TYPE, map_type, MAP_TYPES)
    if list_type is not None:
        yield from _check_type(schema, at, "array", _LIST_TYPE)
        if list_type not in LIST_TYPES:
            yield not_supported(at / _LIST_TYPE, list_type, LIST_TYPES)
    keys = schema.get(_LIST_MAP_KEYS)
    if keys and list_type is None:
        yield required(at / _LIST_TYPE, "must be map if x-kubernetes-list-map-keys is non-empty")
    elif keys and list_type != "map":
        yield invalid(at / _LIST_TYPE, list_type, "must be map if x-kubernetes-list-map-keys is non-empty")
    if list_type == "map":
        yield from _check_map_list(schema, keys or (), at)
    if list_type == "set":
        yield from _check_set(schema, at)
    if list_type in ("set", "map") and _single_items(schema).get("nullable"):
        yield forbidden(at / "items" / "nullable", f"cannot be nullable when x-kubernetes-list-type is {list_type}")


def _single_items(schema: JsonObject) -> JsonObject:
    items = schema.get("items")
    return items if isinstance(items, dict) else {}


def _check_type(schema: JsonObject, at: FieldPath, expected: str, keyword: str) -> Iterator[FieldError]:
    actual = schema.get("type", "")
    if actual == expected:
        return
    detail = f"must be {expected} if {keyword} is specified"
    yield invalid(at / "type", actual, detail) if actual else required(at / "type", detail)


def _check_set(schema: JsonObject, at: FieldPath) -> Iterator[FieldError]:
    """Require the items of an ``x-kubernetes-list-type: set`` list to be scalars, atomic lists or atomic objects."""
    if schema.get("type") != "array":
        return
    items = _single_items(schema)
    list_type = items.get(_LIST_TYPE)
    detail = "must be atomic as item of a list with x-kubernetes-list-type=set"
    if items.get("type") == "array" and list_type not in (None, "atomic"):
        yield invalid(at / "items" / _LIST_TYPE, list_type, detail)
    if items.get("type") == "object" and items.get(_MAP_TYPE) != "atomic":
        # kube-apiserver shows the list type here, not the map type.
        yield invalid(at / "items" / _MAP_TYPE, list_type, detail)


def _check_map_list(schema: JsonObject, keys: Sequence[str], at: FieldPath) -> Iterator[FieldError]:
    if not keys:
        yield required(at / _LIST_MAP_KEYS, "must not be empty if x-kubernetes-list-type is map")
    items = schema.get("items")
    if items is None:
        yield required(at / "items", "must have a schema if x-kubernetes-list-type is map")
    elif not isinstance(items, dict):
        yield invalid(
            at / "items", items_struct(items), "must only have a single schema if x-kubernetes-list-type is map"
        )
    elif items.get("type") != "object":
        yield invalid(
            at / "items" / "type",
            items.get("type", ""),
            "must be object if parent array's x-kubernetes-list-type is map",
        )
    else:
        yield from _check_keys(items, keys, at)
    yield from _check_key_values(_single_items(schema), keys, at / "items")


def _check_keys(items: JsonObject, keys: Sequence[str], at: FieldPath) -> Iterator[FieldError]:
    properties = items.get("properties") or {}
    shown_keys = fmt.strings(list(keys))
    seen = set()
    for key in keys:
        if key not in properties:
            yield invalid(at / _LIST_MAP_KEYS, shown_keys, "entries must all be names of item properties")
        elif properties[key].get("type") in ("array", "object"):
            # kube-apiserver shows the type of the items here, not that of the key.
            detail = "must be a scalar type if parent array's x-kubernetes-list-type is map"
            yield invalid((at / "items" / "properties").key(key) / "type", items["type"], detail)
        if key in seen:
            yield invalid(at / _LIST_MAP_KEYS, shown_keys, "must not contain duplicate entries")
        seen.add(key)


def _check_key_values(items: JsonObject, keys: Sequence[str], at: FieldPath) -> Iterator[FieldError]:
    """Require each field in ``x-kubernetes-list-map-keys`` to be non-nullable and either required or defaulted."""
    properties, required_fields = items.get("properties") or {}, set(items.get("required") or ())
    for key in keys:
        if key not in properties:
            continue
        path = (at / "properties").key(key)
        if key not in required_fields and properties[key].get("default") is None:
            detail = (
                "this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property"
            )
            yield required(path / "default", detail)
        if properties[key].get("nullable"):
            yield forbidden(
                path / "nullable", "this property is in x-kubernetes-list-map-keys, so it cannot be nullable"
            )
