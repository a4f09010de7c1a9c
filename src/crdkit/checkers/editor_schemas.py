"""JSON Schemas (draft 7) of custom resources, for editors that use yaml-language-server.

They reject nothing that the API server accepts with strict field validation. CEL rules, formats and patterns that
JavaScript reads differently are therefore left out.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Final

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta.types import JsonObject

DRAFT: Final[JsonObject] = {"$schema": "http://json-schema.org/draft-07/schema#"}
_SAME_KEYWORDS: Final = (
    *("title", "description", "type", "default", "enum", "multipleOf"),
    *("minLength", "maxLength", "minItems", "maxItems"),
)
_JUNCTORS: Final = ("allOf", "anyOf", "oneOf", "not")
_ONLY_IN_RE2: Final = re.compile(r"\(\?[^:]|\[:|\[\^?\]|\\[AzQCpPS0-9]|\\x\{")
_STRING: Final[JsonObject] = {"type": "string"}
_OPTIONAL_STRING: Final[JsonObject] = {"type": ["string", "null"]}
_STRING_MAP: Final[JsonObject] = {"type": ["object", "null"], "additionalProperties": _OPTIONAL_STRING}
_METADATA: Final[JsonObject] = {
    "type": ["object", "null"],
    "properties": {
        **dict.fromkeys(("name", "generateName", "namespace"), _OPTIONAL_STRING),
        **dict.fromkeys(("labels", "annotations"), _STRING_MAP),
    },
}


def resource_schemas(versions: Iterable[CRDVersion]) -> Iterator[tuple[str, JsonObject]]:
    """Yield the relative path and the schema of each CRD version, and then ``all.json``, which selects one by kind."""
    branches = []
    for version in versions:
        kind = version.crd.spec_names.kind
        identity = {"apiVersion": {"const": version.api_version}, "kind": {"const": kind}}
        schema = _convert(version.schema | {"x-kubernetes-embedded-resource": True})
        schema["properties"] |= identity
        # A create ignores the status, so the fields that it requires do not have to be there.
        if version.has_status and "status" in schema["properties"]:
            schema["properties"]["status"] = {"description": "Written through the status subresource."}
        path = f"{version.api_version.partition('/')[0]}/{kind.lower()}_{version.name}.json"
        branches.append({"if": {"properties": identity, "required": list(identity)}, "then": {"$ref": path}})
        yield path, DRAFT | schema
    if branches:
        yield "all.json", DRAFT | {"allOf": branches}


def _convert(source: JsonObject, *, allows_null: bool = False, is_branch: bool = False) -> JsonObject:
    """Convert an OpenAPI schema. ``is_branch`` is set inside a junctor, where undeclared fields are not unknown."""
    schema = {keyword: source[keyword] for keyword in _SAME_KEYWORDS if source.get(keyword) is not None}
    for bound in source.keys() & {"minimum", "maximum"}:
        exclusive = f"exclusive{bound.title()}"
        schema[exclusive if source.get(exclusive) else bound] = source[bound]
    if source.get("pattern") and not _ONLY_IN_RE2.search(source["pattern"]):
        schema["pattern"] = source["pattern"]
    if rules := [
        f"Rule: {rule.get('message') or rule['rule']}" for rule in source.get("x-kubernetes-validations") or ()
    ]:
        schema["description"] = "\n\n".join(filter(None, (schema.get("description"), *rules)))
    if isinstance(items := source.get("items"), dict):
        inherited = {key: True for key in ["x-kubernetes-preserve-unknown-fields"] if source.get(key)}
        schema["items"] = _convert(items | inherited, allows_null="default" in items, is_branch=is_branch)
    schema |= _fields(source, is_branch=is_branch)
    if source.get("x-kubernetes-int-or-string"):
        schema["type"] = ["integer", "string"]
    elif _has_exact_junctors(source):
        for keyword in filter(source.get, _JUNCTORS):
            branches = [_convert(branch, is_branch=True) for branch in _branches(source, keyword)]
            schema[keyword] = branches[0] if keyword == "not" else branches
    if allows_null or source.get("nullable"):
        if types := schema.get("type"):
            schema["type"] = [*types, "null"] if isinstance(types, list) else [types, "null"]
        if "enum" in schema:
            schema["enum"] = [*schema["enum"], None]
        if junctors := {keyword: schema.pop(keyword) for keyword in _JUNCTORS if keyword in schema}:
            schema |= {"if": {"type": "null"}, "else": junctors}
    return schema


def _fields(source: JsonObject, *, is_branch: bool) -> JsonObject:
    """Convert the keywords of an object. The server drops or defaults a null field, unless it is required."""
    declared, values = source.get("properties") or {}, source.get("additionalProperties")
    required = [name for name in source.get("required") or () if "default" not in declared.get(name, {})]
    properties = {
        name: _convert(child or {}, allows_null=not is_branch and name not in required, is_branch=is_branch)
        for name, child in declared.items()
    }
    if source.get("x-kubernetes-embedded-resource"):
        properties = {"apiVersion": _STRING, "kind": _STRING} | properties | {"metadata": _METADATA}
    schema: JsonObject = {key: value for key, value in (("properties", properties), ("required", required)) if value}
    if isinstance(values, dict):
        schema["additionalProperties"] = _convert(values, allows_null=True)
    elif source.get("type") == "object" and not (
        values or is_branch or source.get("x-kubernetes-preserve-unknown-fields")
    ):
        schema["additionalProperties"] = False
    return schema


def _branches(source: JsonObject, keyword: str) -> list[JsonObject]:
    value = source.get(keyword) or []
    return value if isinstance(value, list) else [value]


def _has_exact_junctors(source: JsonObject, node: JsonObject | None = None) -> bool:
    """Return whether the junctors of ``source`` mean the same to an editor, which applies no defaults to ``node``.

    Leaving out a keyword inside ``oneOf`` or ``not`` could reject valid objects.
    """
    declared = (node := node or source).get("properties") or {}
    for branch in (item for keyword in _JUNCTORS for item in _branches(source, keyword)):
        if (
            branch.keys() - {*_SAME_KEYWORDS, *_JUNCTORS, "required", "properties"}
            or any(child.keys() - set(_SAME_KEYWORDS) for child in (branch.get("properties") or {}).values())
            or any(
                "default" in declared.get(name, {})
                for name in (*branch.get("required", ()), *branch.get("properties", ()))
            )
            or not _has_exact_junctors(branch, node)
        ):
            return False
    return True
