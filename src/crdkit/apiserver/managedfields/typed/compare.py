"""Finds the fields that were removed, modified and added between two versions of an object, for managedFields."""

from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import same_fingerprint
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.elements import Element
from crdkit.apiserver.managedfields.fieldpath.sets import LEAF, SELF, FieldSet
from crdkit.apiserver.managedfields.typed.list_items import item_element
from crdkit.apiserver.managedfields.typed.schema import UNTYPED_ATOMIC, Atom, ListType, MapType, Type
from crdkit.apiserver.managedfields.value import equals

type _Nodes = tuple[FieldSet | None, FieldSet | None]
"""A field's subtree in the set of written fields and in the set of removed fields, each None if it is absent."""
_UNCHANGED: Final = (None, None)
_MODIFIED: Final = (LEAF, None)


@record
class Comparison:
    """The fields written (added or modified) and removed between two versions of an object, as FieldsV1 trees."""

    written: FieldSet
    removed: FieldSet

    @property
    def is_same(self) -> bool:
        """Whether no field differs. The items of lists with list type ``map`` or ``set`` may still differ in order."""
        return not (self.written or self.removed)


def compare(type_: Type, old: Json, new: Json) -> Comparison:
    """Return the fields removed, modified and added from ``old`` to ``new``. Both must match the schema ``type_``."""
    written, removed = _compare(type_, old, new)
    return Comparison(written or {}, removed or {})


def _compare(type_: Type, old: Json, new: Json) -> _Nodes:
    if old is new or (old == new and same_fingerprint(old, new)):  # `==` alone confuses 1 and true
        return _UNCHANGED
    if type(old) is dict is type(new) and type_.map and not type_.map.atomic:
        return _compare_maps(type_.map, old, new)
    old_atom, new_atom = type_.atom(old), type_.atom(new)
    nodes = _compare_as(old_atom, old, new)
    if old_atom is new_atom:
        return nodes
    # A map that became a scalar, say, has both lost its fields and been modified.
    written, removed = map(_merge_nodes, nodes, _compare_as(new_atom, old, new))
    return written, removed


def _merge_nodes(first: FieldSet | None, second: FieldSet | None) -> FieldSet | None:
    if first is None:
        return second
    return first if second is None else sets.union_nodes(first, second)


def _compare_as(atom: Atom, old: Json, new: Json) -> _Nodes:
    """Find the fields that changed from ``old`` to ``new``. ``atom`` is their schema: a map, list or scalar type.

    Returns two FieldsV1 subtrees, ``(written, removed)``, with None in place of a subtree that has no fields. If the
    schema calls for a map or list, a value of another type is treated as an empty map or list.
    """
    if isinstance(atom, MapType) and not atom.atomic:
        maps = old if type(old) is dict else {}, new if type(new) is dict else {}
        if any(maps):
            return _compare_maps(atom, *maps)
    elif isinstance(atom, ListType) and not atom.atomic:
        lists = old if type(old) is list else [], new if type(new) is list else []
        if any(lists):
            return _compare_lists(atom, *lists)
    return _UNCHANGED if equals(old, new) else _MODIFIED


def _compare_maps(map_: MapType, old: JsonObject, new: JsonObject) -> _Nodes:
    written: FieldSet = {}
    removed: FieldSet = {}
    fields, undeclared = map_.fields, map_.values or UNTYPED_ATOMIC
    for name, value in new.items():
        if name not in old:
            written["f:" + name] = LEAF if type(value) is str else _all_fields(fields.get(name, undeclared), value)
        elif value is not old[name] and (type(value) is not str or value != old[name]):
            written_node, removed_node = _compare(fields.get(name, undeclared), old[name], value)
            if written_node is not None:
                written["f:" + name] = written_node
            if removed_node is not None:
                removed["f:" + name] = removed_node
    for name, value in old.items():
        if name not in new:
            removed["f:" + name] = _all_fields(fields.get(name, undeclared), value)
    return sets.sorted_node(written) if written else None, sets.sorted_node(removed) if removed else None


def _compare_lists(list_: ListType, old: list[Json], new: list[Json]) -> _Nodes:
    written: FieldSet = {}
    removed: FieldSet = {}
    before, after = _group_items(list_, old), _group_items(list_, new)
    for element in sorted(before | after):
        written_node, removed_node = _compare_items(list_.items, before.get(element, []), after.get(element, []))
        if written_node is not None:
            written[element] = written_node
        if removed_node is not None:
            removed[element] = removed_node
    return written or None, removed or None


def _group_items(list_: ListType, items: list[Json]) -> dict[Element, list[Json]]:
    groups: dict[Element, list[Json]] = {}
    for item in items:
        groups.setdefault(item_element(list_, item), []).append(item)
    return groups


def _compare_items(type_: Type, old: list[Json], new: list[Json]) -> _Nodes:
    """Compare the old and new versions of a list item, and return the ``(written, removed)`` fields.

    The item is identified by a key, such as ``name: web``. ``old`` and ``new`` are lists because that key may occur
    once, several times or not at all. Items with the same key are compared together, not field by field.
    """
    if len(old) == len(new) == 1:
        return _compare(type_, old[0], new[0])
    if len(old) > 1 and len(new) > 1:
        return _UNCHANGED if equals(old, new) else _MODIFIED
    return _item_fields(type_, new), _item_fields(type_, old)


def _item_fields(type_: Type, items: list[Json]) -> FieldSet | None:
    if len(items) == 1:
        return _all_fields(type_, items[0])
    return LEAF if items else None


def _all_fields(type_: Type, value: Json) -> FieldSet:
    """Return a FieldsV1 subtree that covers all of ``value``: ``{"a": 1}`` gives ``{".": {}, "f:a": {}}``.

    A map or list that the schema ``type_`` marks as atomic counts as a single field.
    """
    if value and type(value) is dict and (map_ := type_.map) and not map_.atomic:
        node, fields, undeclared = {SELF: LEAF}, map_.fields, map_.values or UNTYPED_ATOMIC
        for name in sorted(value):
            child = value[name]
            node["f:" + name] = LEAF if type(child) is str else _all_fields(fields.get(name, undeclared), child)
        return node
    if value and type(value) is list and (list_ := type_.list) and not list_.atomic:
        node = {}
        for item in value:
            element = item_element(list_, item)
            node[element] = LEAF if element in node else _all_fields(list_.items, item)
        return {SELF: LEAF, **sets.sorted_node(node)}
    return LEAF
