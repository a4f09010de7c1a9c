"""Recognizes the changes that a CRD inherits from an embedded Kubernetes type when its libraries are updated.

For example, a CRD that embeds ``core.v1.Container`` gains the field ``restartPolicy`` when its author updates
k8s.io/api. The report then notes that the change *follows* that type. The verdict stays the same, since users are
affected all the same. `samples.built_in_types` recognizes a built-in type, called a *struct*, by its fields.
"""

from crdkit.checkers.diff.changes import Aspect, Difference
from crdkit.checkers.samples.built_in_types import Struct, conforms, has_default_of, recognize, structs_at
from crdkit.checkers.samples.nodes import Node


def followed_type(difference: Difference, old: Node, new: Node) -> str:
    """Return the name of the built-in type whose definition a difference adopts, or "" if there is none.

    ``old`` and ``new`` are the root schemas. Only an added or removed field, a requirement, a default and a list or map
    type can count. crdkit's table of built-in types has no validation keywords with which to compare a constraint.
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
    """Return whether the field ``name`` is the same in ``struct`` as in the new schema, in the aspect that changed.

    For example, a field that became required must be required in the struct, and a removed field must be absent from
    it. ``node`` is the new schema at the difference's path, and ``parent`` is the new schema of the object with the
    field.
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
