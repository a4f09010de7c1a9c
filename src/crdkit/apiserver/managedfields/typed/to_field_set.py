"""Computes which fields a field manager owns after it sends an object with server-side apply."""

from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import EMPTY, LEAF, FieldSet
from crdkit.apiserver.managedfields.typed.list_items import item_element
from crdkit.apiserver.managedfields.typed.schema import ListType, MapType, Scalar, Type

_NULL_ITEM: Final = "k:{}"
"""The path element of a null list item, which results when an apply prunes every field of an item."""


def to_field_set(type_: Type, value: Json) -> FieldSet:
    """Return the fields that a manager owns by applying ``value``, as a FieldsV1 tree.

    These are scalars, atomic values, empty maps, list items and map entries. A declared property that only contains
    other fields, such as ``spec``, is not itself owned. ``value`` must match the schema ``type_``.
    """
    atom = type_.atom(value)
    if not value or isinstance(atom, Scalar) or atom.atomic:
        return EMPTY
    return _map_fields(atom, value) if isinstance(atom, MapType) else _list_fields(atom, value)


def _map_fields(map_: MapType, value: JsonObject) -> FieldSet:
    fields: FieldSet = {}
    for name in sorted(value):
        child = value[name]
        if type(child) is not list and (type(child) is not dict or not child):
            fields["f:" + name] = LEAF
        elif type_ := map_.fields.get(name, map_.values):
            atom = type_.map if type(child) is dict else type_.list
            if atom is None or atom.atomic:
                fields["f:" + name] = LEAF
                continue
            children = _map_fields(atom, value[name]) if isinstance(atom, MapType) else _list_fields(atom, value[name])
            if name not in map_.fields:
                fields["f:" + name] = sets.make_node(children, member=True)
            elif children:
                fields["f:" + name] = children
    return fields


def _list_fields(list_: ListType, value: list[Json]) -> FieldSet:
    """Return the FieldsV1 tree for a ``map`` or ``set`` list, with an entry like ``k:{"name":"web"}`` per item.

    If several items have the same key, they share one entry, which lists none of their fields.
    """
    fields: FieldSet = {}
    for item in value:
        element = _NULL_ITEM if item is None else item_element(list_, item)
        fields[element] = LEAF if element in fields else sets.make_node(to_field_set(list_.items, item), member=True)
    return sets.sorted_node(fields)
