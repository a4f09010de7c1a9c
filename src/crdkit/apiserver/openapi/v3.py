"""The OpenAPI v3 document of one group version."""

from collections.abc import Sequence
from functools import lru_cache
from http import HTTPStatus

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apimachinery.scheme.openapi import reference
from crdkit.apiserver.openapi import builtin_schemas, crd_schemas
from crdkit.apiserver.openapi.parameters import Parameter
from crdkit.apiserver.openapi.routes import Operation, Route, build_routes, referenced_schemas


def build_document(kinds: Sequence[BuiltinKind], versions: Sequence[CRDVersion], kube: KubeVersion) -> JsonObject:
    """Build the OpenAPI v3 document of one API group version, such as ``apps/v1``.

    Pass ``kinds`` for a built-in group, or ``versions`` for a group that CRDs define.
    """
    routes = build_routes(kinds, versions, kube)
    schemas = crd_schemas.collect(versions, crd_schemas.object_schema_v3)
    schemas |= builtin_schemas.collect(referenced_schemas(routes) - schemas.keys(), kube)
    return {
        "openapi": "3.0.0",
        "info": server_info(kube) if kinds else {"title": "Kubernetes CRD Swagger", "version": "v0.1.0"},
        "paths": {route.path: _path_item(route) for route in routes},
        "components": {"schemas": dict(sorted(schemas.items()))},
    }


def server_info(kube: KubeVersion) -> JsonObject:
    """Return the ``info`` section (title and server version) for an OpenAPI document that covers built-in kinds."""
    return {"title": "Kubernetes", "version": kube.git_version}


def _path_item(route: Route) -> JsonObject:
    operations = {operation.action.method: _operation(operation) for operation in route.operations}
    return {**operations, "parameters": list(map(_parameter, route.parameters))}


def _operation(operation: Operation) -> JsonObject:
    result: JsonObject = {
        "tags": [operation.tag],
        "description": operation.description,
        "operationId": operation.operation_id,
    }
    if operation.parameters:
        result["parameters"] = list(map(_parameter, operation.parameters))
    if body := operation.body:
        result["requestBody"] = {"content": _content(body.schema, body.media_types)}
        if body.required:
            result["requestBody"]["required"] = True
    content = _content(operation.response_schema, operation.response_types)
    successes = {
        str(code): {"description": HTTPStatus(code).phrase, "content": content} for code in operation.action.codes
    }
    return result | {
        "responses": {**successes, "401": {"description": "Unauthorized"}},
        "x-kubernetes-action": operation.action.name,
        "x-kubernetes-group-version-kind": operation.group_version_kind,
    }


@lru_cache(maxsize=256)
def _content(schema: str, media_types: tuple[str, ...]) -> JsonObject:
    return {media_type: {"schema": reference(schema)} for media_type in sorted(media_types)}


@lru_cache(maxsize=256)
def _parameter(parameter: Parameter) -> JsonObject:
    return {
        "name": parameter.name,
        "in": parameter.location,
        "description": parameter.description,
        **({"required": True} if parameter.location == "path" else {}),
        "schema": {"type": parameter.type, "uniqueItems": True},
    }
