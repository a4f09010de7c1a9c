"""Adjusts managedFields after a schema change, such as a CRD update, has made a map or list atomic."""

from __future__ import annotations

from crdkit.managedfields.fieldpath.sets import LEAF, FieldSet
from crdkit.managedfields.typed.schema import DEDUCED, Type


def reconcile(type_: Type, fields: FieldSet) -> FieldSet:
    """Adjust the ``fields`` that a manager owns to the current schema ``type_``.

    If a map or list has become atomic, owning anything inside it becomes owning all of it. The opposite change needs
    no adjustment. Returns ``fields`` itself if nothing changes.
    """
    changed: FieldSet = {}
    map_, items = type_.map, type_.list.items if type_.list else None
    for element, node in fields.items():
        child = node and (map_.fields.get(element[2:], map_.values) if map_ else items)
        if child and (child.is_atomic or any(node.values())) and not _is_schemaless(child):
            reconciled = LEAF if child.is_atomic else reconcile(child, node)
            if reconciled is not node:
                changed[element] = reconciled
    return fields | changed if changed else fields


def _is_schemaless(type_: Type) -> bool:
    return type_.map is not None and type_.map.values is DEDUCED and not type_.map.fields
