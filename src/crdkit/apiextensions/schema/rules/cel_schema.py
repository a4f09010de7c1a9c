"""Determines which fields of a CRD's schema its CEL rules can access.

Rules cannot see untyped fields, but always see a resource's apiVersion, kind, name and generateName.
"""

import dataclasses
from typing import Final

from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.openapi.adapters import declares_resource_fields

NO_CEL_TYPE: Final = "failed to convert to declType for CEL validation rules"

_STRING: Final = Structural(type="string")
_MAX_NAME_LENGTHS: Final = {"name": 253, "generateName": 252}


def to_cel_schema(node: Structural, kube: KubeVersion) -> JsonObject:
    """Convert a parsed CRD schema to the OpenAPI dict that the CEL compiler takes.

    Only keywords that matter to CEL are included: ``type`` and ``maxItems``, for example, but not ``pattern``.
    """
    if node.unconstrained and not node.format:
        return {"type": node.type}
    ignores_length = node.int_or_string and not kube.has(Feature.CEL_BOUNDED_INT_OR_STRING)
    keywords = {
        "type": node.type or None,
        "format": node.format or None,
        "nullable": node.nullable or None,
        "default": node.default if node.has_default else None,
        "enum": node.enum or None,
        "required": node.required or None,
        "maxLength": None if ignores_length else node.max_length,
        "maxItems": node.max_items,
        "maxProperties": node.max_properties,
        "properties": {name: to_cel_schema(child, kube) for name, child in node.properties.items()} or None,
        "additionalProperties": node.values and to_cel_schema(node.values, kube),
        "items": node.items and to_cel_schema(node.items, kube),
        "x-kubernetes-list-type": node.list_type,
        "x-kubernetes-list-map-keys": node.list_type and node.list_map_keys,
        "x-kubernetes-int-or-string": node.int_or_string or None,
        "x-kubernetes-preserve-unknown-fields": node.preserve_unknown_fields or None,
        "x-kubernetes-embedded-resource": node.embedded_resource or None,
    }
    return {keyword: value for keyword, value in keywords.items() if value is not None}


def as_resource(node: Structural, kube: KubeVersion, *, is_root: bool = False) -> Structural:
    """Return a schema node with the fields added that CEL rules can read on every resource.

    These are apiVersion, kind, metadata.name and metadata.generateName. A node that is neither the schema's root nor
    an embedded resource is returned unchanged.
    """
    if not is_root and not node.embedded_resource:
        return node
    properties = node.properties
    declared = {name: to_cel_schema(properties[name], kube) for name in RESOURCE_FIELDS if name in properties}
    if declares_resource_fields(declared):
        return node
    metadata = properties.get("metadata")
    names = metadata.properties if metadata is not None and metadata.type == "object" else {}
    metadata = Structural(
        type="object",
        properties={name: _name_schema(name, names.get(name, _STRING), kube) for name in _MAX_NAME_LENGTHS},
    )
    return dataclasses.replace(
        node, properties={**properties, "kind": _STRING, "apiVersion": _STRING, "metadata": metadata}
    )


def _name_schema(field: str, declared: Structural, kube: KubeVersion) -> Structural:
    if not kube.has(Feature.CEL_BOUNDED_NAMES):
        return _STRING
    limits = (_MAX_NAME_LENGTHS[field], declared.max_length)
    return Structural(type="string", max_length=min(limit for limit in limits if limit is not None))


def element_schema(node: Structural) -> Structural | None:
    """Return the schema of a CEL list's items or a CEL map's values, or None if the node has another type."""
    if node.int_or_string:
        return None
    return {"array": node.items, "object": node.values}.get(node.type)


def is_visible(node: Structural) -> bool:
    """Return whether CEL rules can access values of this schema.

    Untyped values, and lists or maps of them, are hidden.
    """
    if (element := element_schema(node)) is not None:
        return is_visible(element)
    return node.int_or_string or node.type in ("object", "string", "boolean", "number", "integer")
