"""Adjusts managedFields after a schema change, such as a CRD update, has made a map or list atomic."""

from crdkit.apiserver.managedfields.fieldpath.sets import LEAF, FieldSet
from crdkit.apiserver.managedfields.typed.schema import Scalar, Type


def reconcile(type_: Type, fields: FieldSet) -> FieldSet:
    """Adjust the ``fields`` that a manager owns to the current schema ``type_``.

    If a map or list has become atomic, owning anything inside it becomes owning all of it. The opposite change needs
    no adjustment. Returns ``fields`` itself if nothing changes.
    """
    changed: FieldSet = {}
    map_, items = type_.map, type_.list.items if type_.list else None
    for element, node in fields.items():
        if not node:
            continue
        child = map_.fields.get(element[2:], map_.values) if map_ else items
        if child is None:
            continue
        if child.map:
            if child.map.values and child.map.values.scalar is Scalar.UNTYPED and not child.map.fields:
                continue  # kube-apiserver takes any map of untyped values, such as int-or-strings, for schemaless.
            is_atomic = child.map.atomic
        else:
            is_atomic = child.scalar is None and child.list is not None and child.list.atomic
        if is_atomic:
            changed[element] = LEAF
        elif any(node.values()) and (reconciled := reconcile(child, node)) is not node:
            changed[element] = reconciled
    return fields | changed if changed else fields
