"""Finds the fields that were removed, modified and added between two versions of an object, for managedFields."""

from __future__ import annotations

from typing import Final, NamedTuple, TypeAlias

from crdkit.managedfields.fieldpath import sets
from crdkit.managedfields.fieldpath.elements import Element
from crdkit.managedfields.fieldpath.sets import LEAF, SELF, FieldSet
from crdkit.managedfields.typed.list_items import item_element
from crdkit.managedfields.typed.schema import UNTYPED_ATOMIC, Atom, ListType, MapType, Type
from crdkit.managedfields.value import equals
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.values import same_fingerprint

_Nodes: TypeAlias = tuple[FieldSet | None, ...]
"""The node of one element in the removed, modified and added sets; None where a set does not have it."""
_UNCHANGED: Final = (None, None, None)
_MODIFIED: Final = (None, LEAF, None)


class Comparison(NamedTuple):
    """The fields that were removed, modified and added between two versions of an object, each as a FieldsV1 tree."""

    removed: FieldSet
    modified: FieldSet
    added: FieldSet

    @property
    def is_same(self) -> bool:
        """Whether no field differs. The items of lists with list type ``map`` or ``set`` may still differ in order."""
        return not any(self)

    @property
    def written(self) -> FieldSet:
        """The modified and the added fields."""
        return sets.union(self.modified, self.added)


def compare(type_: Type, old: Json, new: Json) -> Comparison:
    """Return the fields removed, modified and added from ``old`` to ``new``. Both must match the schema ``type_``."""
    removed, modified, added = _compare(type_, old, new)
    return Comparison(removed or {}, modified or {}, added or {})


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
    pairs = zip(nodes, _compare_as(new_atom, old, new), strict=True)
    return tuple(second if first is None else first for first, second in pairs)


def _compare_as(atom: Atom, old: Json, new: Json) -> _Nodes:
    """Compare two values as the map, list or scalar that the schema ``atom`` describes.

    Returns FieldsV1 subtrees of the ``(removed, modified, added)`` fields, each None if there are none. Where a map
    or list is expected, a value of another type counts as an empty one.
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
    changes: dict[Element, _Nodes] = {}
    fields, undeclared = map_.fields, map_.values or UNTYPED_ATOMIC
    for name, value in new.items():
        if name not in old:
            changes["f:" + name] = None, None, _all_fields(fields.get(name, undeclared), value)
        elif type(value) is not str or value != old[name]:
            nodes = _compare(fields.get(name, undeclared), old[name], value)
            if nodes is not _UNCHANGED:
                changes["f:" + name] = nodes
    for name in old.keys() - new.keys():
        changes["f:" + name] = _all_fields(fields.get(name, undeclared), old[name]), None, None
    return _parent_nodes(changes)


def _compare_lists(list_: ListType, old: list[Json], new: list[Json]) -> _Nodes:
    before, after = _group_items(list_, old), _group_items(list_, new)
    return _parent_nodes(
        {key: _compare_items(list_.items, before.get(key, []), after.get(key, [])) for key in before | after}
    )


def _parent_nodes(changes: dict[Element, _Nodes]) -> _Nodes:
    """Combine the changes to the children of a map or list into its own ``(removed, modified, added)`` field sets.

    ``changes`` has such a triple for each child, by FieldsV1 key. In a triple, None means no fields.
    """
    if not changes:
        return _UNCHANGED
    removed, modified, added = {}, {}, {}
    for element, (removed_node, modified_node, added_node) in changes.items():
        if removed_node is not None:
            removed[element] = removed_node
        if modified_node is not None:
            modified[element] = modified_node
        if added_node is not None:
            added[element] = added_node
    return removed or None, modified or None, added or None


def _group_items(list_: ListType, items: list[Json]) -> dict[Element, list[Json]]:
    groups: dict[Element, list[Json]] = {}
    for item in items:
        groups.setdefault(item_element(list_, item), []).append(item)
    return groups


def _compare_items(type_: Type, old: list[Json], new: list[Json]) -> _Nodes:
    """Return the ``(removed, modified, added)`` fields between the old and new list items that have one key.

    Each side normally has one item or none. Several items with the same key are treated as one atomic value.
    """
    if len(old) == len(new) == 1:
        return _compare(type_, old[0], new[0])
    if len(old) > 1 and len(new) > 1:
        return _UNCHANGED if equals(old, new) else _MODIFIED
    return _item_fields(type_, old), None, _item_fields(type_, new)


def _item_fields(type_: Type, items: list[Json]) -> FieldSet | None:
    if len(items) == 1:
        return _all_fields(type_, items[0])
    return LEAF if items else None


def _all_fields(type_: Type, value: Json) -> FieldSet:
    """Return the field set that contains an added or removed value and everything inside that value."""
    node: FieldSet = {SELF: LEAF}
    if type(value) is dict and (map_ := type_.map) and not map_.atomic:
        fields, undeclared = map_.fields, map_.values or UNTYPED_ATOMIC
        for name, child in value.items():
            node["f:" + name] = LEAF if type(child) is str else _all_fields(fields.get(name, undeclared), child)
    elif type(value) is list and (list_ := type_.list) and not list_.atomic:
        for element, items in _group_items(list_, value).items():
            node[element] = _item_fields(list_.items, items)
    return node if len(node) > 1 else LEAF
