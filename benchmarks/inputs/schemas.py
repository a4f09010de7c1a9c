"""Converts a server's OpenAPI v2 document to the self-contained, strict JSON Schemas that kubeconform reads."""

from collections.abc import Container, Iterator
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject

LOCATION: Final = "{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json"
"""The names of the files, which are also those of ``crdkit generate schema``."""
_STRING_OR_NUMBER: Final = ("IntOrString", "Quantity")


def for_kubeconform(openapi: JsonObject, kinds: Container[str]) -> Iterator[tuple[str, JsonObject]]:
    """Yield the file name and the schema of each version of some kinds."""
    definitions = openapi["definitions"]
    for definition in definitions.values():
        for served in definition.get("x-kubernetes-group-version-kind", ()):
            if served["kind"] in kinds:
                directory = served["group"] or served["version"]
                yield f"{directory}/{served['kind'].lower()}_{served['version']}.json", _strict(definition, definitions)


def _strict(schema: JsonObject, definitions: JsonObject) -> JsonObject:
    """Return a schema without references or descriptions, which rejects unknown fields."""
    if reference := schema.get("$ref"):
        if reference.endswith(_STRING_OR_NUMBER):
            return {"type": ["string", "number"]}
        return _strict(definitions[reference.removeprefix("#/definitions/")], definitions)
    result: JsonObject = {}
    for keyword, value in schema.items():
        match keyword:
            case "type" | "required" | "enum":
                result[keyword] = value
            case "items" | "additionalProperties":
                result[keyword] = _strict(value, definitions)
            case "properties":
                result[keyword] = {name: _strict(child, definitions) for name, child in value.items()}
                result["additionalProperties"] = False
    return result
