"""The OpenAPI v2 document, which covers the whole server."""

from base64 import urlsafe_b64encode
from collections.abc import Sequence
from hashlib import sha256
from http import HTTPStatus
from typing import Final

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apimachinery.scheme.openapi import META, REF_PREFIX
from crdkit.apiserver.openapi import builtin_schemas, crd_schemas
from crdkit.apiserver.openapi.parameters import Parameter
from crdkit.apiserver.openapi.routes import Operation, RequestBody, Route, build_routes, referenced_schemas
from crdkit.apiserver.openapi.v3 import server_info

_DEFINITIONS: Final = "#/definitions/"
_BEARER_TOKEN: Final = {
    "type": "apiKey",
    "description": "Bearer Token authentication",
    "name": "authorization",
    "in": "header",
}
# The description of "name" differs by kind, and older kubectl versions look for the other two in each operation.
_INLINE_PARAMETERS: Final = frozenset({"name", "fieldValidation", "dryRun"})


def build_document(kinds: Sequence[BuiltinKind], versions: Sequence[CRDVersion], kube: KubeVersion) -> JsonObject:
    """Build the specification served at ``/openapi/v2``, covering the given built-in kinds and CRD versions."""
    routes = build_routes(kinds, versions, kube)
    schemas = crd_schemas.collect(versions, crd_schemas.object_schema_v2)
    schemas |= builtin_schemas.collect(referenced_schemas(routes) - schemas.keys(), kube)
    shared = _SharedParameters()
    paths = {route.path: _path_item(route, shared) for route in routes}
    return {
        "swagger": "2.0",
        "info": server_info(kube),
        "paths": paths,
        "definitions": {name: convert_schema(schemas[name]) for name in sorted(schemas)},
        "parameters": dict(sorted(shared.by_name.items())),
        "securityDefinitions": {"BearerToken": _BEARER_TOKEN},
        "security": [{"BearerToken": []}],
    }


def convert_schema(schema: JsonObject) -> JsonObject:
    """Convert an OpenAPI v3 schema to v2: drop defaults, and replace ``allOf: [{$ref}]`` with a plain ``$ref``."""
    converted = {
        key: _convert_keyword(key, value) for key, value in schema.items() if key not in ("default", "allOf", "oneOf")
    }
    if "allOf" in schema:
        converted |= convert_schema(schema["allOf"][0])
    if "oneOf" in schema:  # Quantity and IntOrString
        converted["type"] = "string"
    return converted


def _convert_keyword(key: str, value: Json) -> Json:
    match key:
        case "$ref":
            return _DEFINITIONS + value.removeprefix(REF_PREFIX)
        case "properties":
            return {name: convert_schema(child) for name, child in value.items()}
        case "items" | "additionalProperties" if isinstance(value, dict):
            return convert_schema(value)
        case _:
            return value


class _SharedParameters:
    """Collects the parameters that many operations use, for the top-level ``parameters`` of the OpenAPI v2 document.

    As in kube-apiserver, each is listed under its name plus a hash of its JSON.
    """

    def __init__(self) -> None:
        self.by_name: dict[str, JsonObject] = {}
        self._references: dict[Parameter | RequestBody, JsonObject] = {}

    def render(self, source: Parameter | RequestBody) -> JsonObject:
        """Return the OpenAPI v2 entry for a parameter or request body.

        A parameter that is common to many operations is defined once, in the top-level ``parameters``. Its entry is
        then a ``$ref`` to that definition.
        """
        if source not in self._references:
            if isinstance(source, RequestBody):
                parameter, is_shared = _body_parameter(source), source.schema.startswith(META)
            else:
                parameter, is_shared = _parameter(source), source.name not in _INLINE_PARAMETERS
            if not is_shared:
                return parameter
            name = f"{parameter['name']}-{_short_hash(json.encode(parameter))}"
            self.by_name[name] = parameter
            self._references[source] = {"$ref": f"#/parameters/{name}"}
        return self._references[source]


def _short_hash(data: bytes) -> str:
    """Hash an OpenAPI parameter's JSON to get the eight characters that make its name unique."""
    return urlsafe_b64encode(sha256(data).digest()[:6]).decode()


def _path_item(route: Route, shared: _SharedParameters) -> JsonObject:
    operations = {operation.action.method: _operation(operation, shared) for operation in route.operations}
    return {**operations, "parameters": list(map(shared.render, route.parameters))}


def _operation(operation: Operation, shared: _SharedParameters) -> JsonObject:
    parameters = [shared.render(operation.body)] if operation.body else []
    parameters += map(shared.render, operation.parameters)
    schema = {"$ref": _DEFINITIONS + operation.response_schema}
    successes = {
        str(code): {"description": HTTPStatus(code).phrase, "schema": schema} for code in operation.action.codes
    }
    return {
        "description": operation.description,
        "consumes": list(operation.body.media_types if operation.body else operation.request_types),
        "produces": list(operation.response_types),
        "schemes": ["https"],
        "tags": [operation.tag],
        "operationId": operation.operation_id,
        **({"parameters": parameters} if parameters else {}),
        "responses": {**successes, "401": {"description": "Unauthorized"}},
        "x-kubernetes-action": operation.action.name,
        "x-kubernetes-group-version-kind": operation.group_version_kind,
    }


def _body_parameter(body: RequestBody) -> JsonObject:
    required = {"required": True} if body.required else {}
    return {"name": "body", "in": "body", **required, "schema": {"$ref": _DEFINITIONS + body.schema}}


def _parameter(parameter: Parameter) -> JsonObject:
    return {
        "uniqueItems": True,
        "type": parameter.type,
        "description": parameter.description,
        "name": parameter.name,
        "in": parameter.location,
        **({"required": True} if parameter.location == "path" else {}),
    }
