"""Detects lists and maps that two API versions merge differently, which changes their managedFields paths.

The *merge type* says whether a list or a map is owned as a whole (atomic) or item by item, and by which keys. For
example, the manager of an atomic list owns ``f:ports``, and the manager of a list with keys owns ``k:{"name":"http"}``
inside it. Such paths differ even if the CRD has no webhook and no field has moved.
"""

from collections.abc import Sequence

from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import FieldSet
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.checkers.versions.migration.object_fields import Field, unmanaged_values


def merge_types_differ(fields: FieldSet, old: Type, new: Type) -> bool:
    """Return whether a FieldsV1 set names a list or map that is atomic in only one schema, or has other list keys."""
    if old.map and new.map and old.map.atomic != new.map.atomic:
        return True
    if old.list and new.list and (old.list.atomic, set(old.list.keys)) != (new.list.atomic, set(new.list.keys)):
        return True
    for element, children in fields.items():
        if element == sets.SELF:
            continue
        old_child = _child_type(old, element)
        new_child = _child_type(new, element)
        if old_child and new_child and merge_types_differ(children, old_child, new_child):
            return True
    return False


def _child_type(type_: Type, element: str) -> Type | None:
    """Return the type of the field or list item that one element of a path names, or None if the schema has none."""
    if element.startswith("f:"):
        return type_.map.fields.get(element[2:], type_.map.values) if type_.map else None
    return type_.list.items if type_.list else None


def fits_merge_types(entry: FieldSet, fields: Sequence[Field], owned: FieldSet) -> bool:
    """Return whether an ``entry`` of a removed version with an unknown schema fits the new version's merge types.

    ``fields`` are the fields of the object in the new version, and each path of the entry must be one of them. The
    entry also does not fit if a list or a map was probably atomic in the removed version. For example, the entry owns
    ``spec.ports`` but nothing inside it, and the object has a port that is no default and is not in ``owned``. The
    manager then probably owned that port as part of the whole list.
    """
    paths = set(sets.paths(entry))
    if not paths <= {path for field in fields for path in (field.path, *field.keys)}:
        return False
    leaves = paths - {path[:length] for path in paths for length in range(len(path))}
    for field in unmanaged_values(fields, owned):
        if any(field.path[:length] in leaves for length in range(len(field.path))):
            return False
    return True
