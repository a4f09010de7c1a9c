"""Traversal of the OpenAPI schemas in a decoded CRD."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from crdkit.meta.types import Json, JsonObject
from crdkit.schema.structural import is_unconstrained_scalar

_SCHEMA_KEYWORDS: Final = ("items", "not", "additionalProperties", "additionalItems", "allOf", "anyOf", "oneOf")
_MAP_KEYWORDS: Final = ("properties", "patternProperties", "definitions", "dependencies")


def version_schema(version: JsonObject) -> JsonObject | None:
    """Return the openAPIV3Schema of an entry of ``spec.versions``, if it has one."""
    return (version.get("schema") or {}).get("openAPIV3Schema")


def all_nodes(crd: JsonObject) -> Iterator[JsonObject]:
    """Yield every schema node of every version of a CRD."""
    return nodes([version_schema(version) for version in crd["spec"]["versions"] or ()])


def nodes(schema: Json) -> Iterator[JsonObject]:
    """Yield a schema and every schema nested in it, parents first. A list of schemas is accepted too."""
    pending = [schema]
    while pending:
        node = pending.pop()
        if isinstance(node, list):
            pending += reversed(node)
        elif isinstance(node, dict):
            yield node
            if is_unconstrained_scalar(node):
                continue
            children = [node[keyword] for keyword in _SCHEMA_KEYWORDS if keyword in node]
            children += [list(node[keyword].values()) for keyword in _MAP_KEYWORDS if node.get(keyword)]
            pending += reversed(children)
