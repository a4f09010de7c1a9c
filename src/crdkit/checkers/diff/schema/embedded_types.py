"""Recognizes the changes that a CRD inherits from an embedded Kubernetes type when its libraries are updated."""

from __future__ import annotations

from crdkit.checkers.diff.changes import Aspect, Difference
from crdkit.checkers.samples.built_in_types import Struct, conforms, has_default_of, recognize, structs_at
from crdkit.checkers.samples.nodes import Node


def followed_type(difference: Difference, old: Node, new: Node) -> str:
    """Return the built-in type that a difference brings a schema in line with, or "" if there is none.

    ``old`` and ``new`` are the root schemas. The table has no validation keywords, so a change to those never counts.
    """
    path = difference.path
    fields = [(index, step) for index, step in enumerate(path) if isinstance(step, str)]
    if not fields or difference.aspect in (Aspect.CONSTRAINT, Aspect.TYPE, Aspect.NULLABLE):
        return ""
    index, name = fields[-1]
    old_parent = old.find(path[:index])
    parent = new.find(path[:index])
    if old_parent is None or parent is None:
        return ""
    if difference.aspect is Aspect.REMOVAL and not any(name in struct.fields for struct in recognize(old_parent)):
        return ""  # The CRD's author had added the field beside those of the built-in type.
    for struct in structs_at(new, path[:index]):
        if _agrees(difference, struct, parent, name, new.find(path)):
            return struct.declaring_type(name)
    return ""


def _agrees(difference: Difference, struct: Struct, parent: Node, name: str, node: Node | None) -> bool:
    """Return whether a built-in struct has the result of a difference in its field ``name``.

    ``node`` is the new schema at the difference's path, and ``parent`` that of the object with the field.
    """
    field = struct.fields.get(name)
    if field is None or node is None:
        return field is None and difference.aspect is Aspect.REMOVAL
    if not conforms(parent.schema.properties.get(name), field.type, struct.kube):
        return False
    match difference.aspect:
        case Aspect.REQUIRED:
            return field.required == (name in parent.schema.required)
        case Aspect.DEFAULT:
            return has_default_of(node.schema, field)
        case Aspect.TOPOLOGY if node.schema.type == "array":
            keys = ",".join(node.schema.list_map_keys) or None
            return (node.schema.list_type, keys) == (field.options.get("listType"), field.options.get("listMapKeys"))
        case Aspect.TOPOLOGY:
            child = struct.child(name)
            return node.schema.map_type == (field.options.get("mapType") or (child and child.map_type))
    return difference.aspect is Aspect.ADDITION
