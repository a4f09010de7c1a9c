"""Turns the JSON Schemas that kubeconform and flux-schema use back into CRDs.

Such a schema was generated from one version of a CRD. It does not state the kind's scope or plural, and may lack CEL
rules and defaults, so the objects that it validates count as checked only in part.
"""

from collections.abc import Mapping
from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at, without
from crdkit.checkers.manifests.parse.identity import GroupKind

_MARKER: Final = "crdkit/source"
"""The annotation by which `is_converted` recognizes a CRD that was made from a JSON Schema."""
_INT_OR_STRING: Final = "x-kubernetes-int-or-string"
_PRESERVE: Final = "x-kubernetes-preserve-unknown-fields"
_ANNOTATIONS: Final = frozenset({"$schema", "$id", "description", "title", "x-kubernetes-group-version-kind"})
"""The keywords that restrict no value. They are dropped, since a CRD does not allow some, such as ``$schema``."""


def to_crd(kind: GroupKind, schemas: Mapping[str, JsonObject]) -> JsonObject:
    """Return a CRD with a JSON Schema for each of its versions. It is namespaced, since a schema has no scope."""
    plural = f"{kind.kind.lower()}-objects"
    versions: list[JsonObject] = []
    for name, schema in schemas.items():
        root = _structural(schema) | {"type": "object"}
        if "metadata" in root.get("properties", {}):
            root["properties"]["metadata"] = {"type": "object"}
        version = {"name": name, "served": True, "storage": not versions, "schema": {"openAPIV3Schema": root}}
        versions.append(version | {"subresources": {"status": {}}})
    annotations = {_MARKER: "JSON Schema", "api-approved.kubernetes.io": "unapproved, converted"}
    # With a webhook, which is never called, one version's schema does not prune the objects of another.
    webhook = {"conversionReviewVersions": ["v1"], "clientConfig": {"url": "https://conversion.invalid"}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{kind.group}", "annotations": annotations},
        "spec": {
            "group": kind.group,
            "names": {"kind": kind.kind, "plural": plural},
            "scope": "Namespaced",
            "versions": versions,
            "conversion": {"strategy": "Webhook", "webhook": webhook},
        },
    }


def is_converted(crd: JsonObject) -> bool:
    """Return whether a CRD comes from `to_crd`.

    The scope of its kind is then unknown, and its objects count as checked only in part.
    """
    return bool(string_at(crd, "metadata", "annotations", _MARKER))


def _structural(schema: Json) -> Json:
    """Return a JSON Schema as a CRD's structural schema, by undoing what the generators of JSON Schemas do.

    They add ``additionalProperties: false`` to reject unknown fields, which a CRD prunes anyway. An object with neither
    that keyword nor properties may have any fields, so it preserves unknown fields.
    """
    if not isinstance(schema, dict):
        return schema
    node = {keyword: value for keyword, value in schema.items() if keyword not in _ANNOTATIONS}
    _restore_type(node)
    is_closed = node.get("additionalProperties") is False
    if is_closed:
        del node["additionalProperties"]
    may_be_object = node.get("type", "object") == "object" and _INT_OR_STRING not in node
    if isinstance(node.get("properties"), dict):
        node["properties"] = {name: _structural(child) for name, child in node["properties"].items()}
    elif may_be_object and not is_closed and "additionalProperties" not in node:
        node[_PRESERVE] = True
    for keyword in node.keys() & {"items", "additionalProperties"}:
        node[keyword] = _structural(node[keyword])
    for keyword in node.keys() & {"allOf", "anyOf", "oneOf", "not"}:
        # A CRD may not have additionalProperties inside these keywords.
        node[keyword] = without(node[keyword], lambda name, item: (name, item) == ("additionalProperties", False))
    return node


def _restore_type(node: JsonObject) -> None:
    """Replace a schema's list of types, or its alternatives for int-or-string, with the keywords of a CRD."""
    types = node.pop("type", [])
    if not isinstance(types, list):
        types = [types]
    if "null" in types:
        node["nullable"] = True
        types = [name for name in types if name != "null"]
    for keyword in ("oneOf", "anyOf"):
        if _is_int_or_string(node.get(keyword)):
            del node[keyword]
            node[_INT_OR_STRING] = True
    if len(types) == 1 and not node.get(_INT_OR_STRING):
        node["type"] = types[0]


def _is_int_or_string(alternatives: Json) -> bool:
    """Return whether the items of a ``oneOf`` or an ``anyOf`` say only that a value is an integer or a string."""
    if not isinstance(alternatives, list):
        return False
    types = set()
    for alternative in alternatives:
        if not isinstance(alternative, dict) or len(alternative) != 1:
            return False
        type_name = alternative.get("type")
        if isinstance(type_name, list) and type_name:
            type_name = type_name[0]
        types.add(str(type_name))
    return types - {"null"} == {"integer", "string"}
