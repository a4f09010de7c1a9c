"""Traversal of the OpenAPI schemas in a decoded CRD."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta.types import Json, JsonObject

_SCHEMA_KEYWORDS: Final = ("items", "not", "additionalProperties", "additionalItems", "allOf", "anyOf", "oneOf")
_MAP_KEYWORDS: Final = ("properties", "patternProperties", "definitions", "dependencies")
_NESTING_KEYWORDS: Final = frozenset((*_SCHEMA_KEYWORDS, *_MAP_KEYWORDS))
_VISITING_ORDER: Final = (*_SCHEMA_KEYWORDS, *_MAP_KEYWORDS).index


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
        if isinstance(node, dict):
            yield node
            if not _NESTING_KEYWORDS.isdisjoint(node):
                nesting = _NESTING_KEYWORDS.intersection(node)
                for keyword in nesting if len(nesting) == 1 else sorted(nesting, key=_VISITING_ORDER, reverse=True):
                    child = node[keyword]
                    pending += reversed((child or {}).values()) if keyword in _MAP_KEYWORDS else (child,)
        elif isinstance(node, list):
            pending += reversed(node)
