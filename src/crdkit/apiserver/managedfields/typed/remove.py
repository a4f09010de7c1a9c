"""Removes fields from an object, as server-side apply does when a manager stops applying them."""

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.managedfields.fieldpath.sets import LEAF, SELF, FieldSet, is_member
from crdkit.apiserver.managedfields.typed.list_items import item_element
from crdkit.apiserver.managedfields.typed.schema import ListType, MapType, Scalar, Type


def remove(type_: Type, value: Json, fields: FieldSet, kube: KubeVersion) -> Json:
    """Return a copy of a JSON value with the given ``fields``, a FieldsV1 tree, removed.

    ``value`` must match the schema ``type_``. Unchanged parts are shared with the original. In most Kubernetes
    versions, a map or list that ends up empty becomes null.
    """
    atom = type_.atom(value)
    remaining: Json
    if value is None or isinstance(atom, Scalar):
        return value
    if atom.atomic:
        remaining = type(value)()
    elif isinstance(atom, MapType):
        remaining = _remove_from_map(atom, value, fields, kube)
    else:
        remaining = _remove_from_list(atom, value, fields, kube)
    return remaining if remaining or kube.has(Feature.APPLY_KEEPS_EMPTY_CONTAINERS) else None


def _remove_from_map(map_: MapType, value: JsonObject, fields: FieldSet, kube: KubeVersion) -> JsonObject:
    remaining: JsonObject = {}
    for name, child in value.items():
        node, type_ = fields.get("f:" + name), map_.fields.get(name, map_.values)
        if node is None or not is_member(node):
            remaining[name] = remove(type_, child, node, kube) if node and type_ else child
    return remaining


def _remove_from_list(list_: ListType, value: list[Json], fields: FieldSet, kube: KubeVersion) -> list[Json]:
    remaining = []
    for item in value:
        node = fields.get(item_element(list_, item))
        if node is None or not is_member(node):
            remaining.append(remove(list_.items, item, node, kube) if node else item)
    return remaining


def with_named_fields(type_: Type, fields: FieldSet) -> FieldSet:
    """Return a set of fields with their parent fields added: ``.spec.replicas`` brings in ``.spec``.

    Only parents that the schema ``type_`` declares as properties are added, not map entries or list items.
    """
    result = dict(fields)
    for element, node in fields.items():
        if node and type_.map and element.startswith("f:"):
            if declared := type_.map.fields.get(element[2:]):
                result[element] = {SELF: LEAF, **with_named_fields(declared, node)}
            elif type_.map.values:
                result[element] = with_named_fields(type_.map.values, node)
        elif node and type_.list and element.startswith("k:"):
            result[element] = with_named_fields(type_.list.items, node)
    return result
