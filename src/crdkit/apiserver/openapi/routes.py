"""Describes the URL paths and operations of each resource, for the ``paths`` section of both OpenAPI v2 and v3."""

from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import (
    ALL_VERBS,
    SCALE_SUBRESOURCE,
    STREAMING_SUBRESOURCES,
    BuiltinKind,
    Subresource,
)
from crdkit.apimachinery.scheme.openapi import META, group_version_kind
from crdkit.apimachinery.scheme.types import to_openapi_name, type_name_for_kind
from crdkit.apiserver.endpoints.negotiation import BUILTIN_LIST_TYPES, OBJECT_TYPES
from crdkit.apiserver.openapi.crd_schemas import schema_name
from crdkit.apiserver.openapi.parameters import Parameter, parameters_for
from crdkit.apiserver.registry.encoding.patch_types import BUILTIN_PATCH_TYPES, CUSTOM_PATCH_TYPES

_MEDIA_TYPES: Final = ("application/json", "application/yaml")


class Action(NamedTuple):
    """The HTTP method, description and response codes that OpenAPI lists for an API verb, such as create.

    ``name`` is the value of ``x-kubernetes-action``.
    """

    name: str
    method: str
    id_prefix: str
    description: str
    codes: tuple[int, ...] = (200,)


_ACTIONS: Final = {
    "list": Action("list", "get", "list", "list objects of kind {kind}"),
    "create": Action("post", "post", "create", "create {part}{article}{kind}", (200, 201, 202)),
    "deletecollection": Action("deletecollection", "delete", "delete", "delete collection of {kind}"),
    "get": Action("get", "get", "read", "read {part}the specified {kind}"),
    "update": Action("put", "put", "replace", "replace {part}the specified {kind}", (200, 201)),
    "patch": Action("patch", "patch", "patch", "partially update {part}the specified {kind}"),
    "delete": Action("delete", "delete", "delete", "delete {article}{kind}", (200, 202)),
}
_BUILTIN_ACTIONS: Final = _ACTIONS | {"patch": _ACTIONS["patch"]._replace(codes=(200, 201))}


class RequestBody(NamedTuple):
    """The schema name and media types of a request body."""

    schema: str
    media_types: tuple[str, ...]
    required: bool = True


@record(kw_only=True)
class Operation:
    """An OpenAPI operation: one HTTP method on one URL path.

    Parameters that all operations on the path share are listed in the `Route` instead of in ``parameters``.
    """

    action: Action
    operation_id: str
    description: str
    tag: str
    group_version_kind: JsonObject
    parameters: list[Parameter]
    body: RequestBody | None
    response_schema: str
    request_types: tuple[str, ...]
    """The media types that the operation accepts unless its body has its own."""
    response_types: tuple[str, ...]


class Route(NamedTuple):
    """One entry of OpenAPI's ``paths``: a URL such as ``/api/v1/nodes/{name}`` and the operations on it.

    ``parameters`` apply to all of the operations.
    """

    path: str
    operations: list[Operation]
    parameters: list[Parameter]


def build_routes(kinds: Iterable[BuiltinKind], versions: Iterable[CRDVersion], kube: KubeVersion) -> list[Route]:
    """Return the entries of OpenAPI's ``paths`` for the given built-in kinds and CRD versions, sorted by URL."""
    resources = [*map(_builtin_resource, kinds), *map(_custom_resource, versions)]
    routes = [route for resource in resources for route in resource.routes(kube)]
    return sorted(routes, key=lambda route: route.path)


def referenced_schemas(routes: Iterable[Route]) -> set[str]:
    """Return the names of the request and response schemas of the routes."""
    operations = [operation for route in routes for operation in route.operations]
    return {operation.response_schema for operation in operations} | {
        operation.body.schema for operation in operations if operation.body
    }


@lru_cache(maxsize=256)
def camel_case(name: str, *, capitalize: bool = False) -> str:
    """Convert a name to camel case for OpenAPI operation IDs and tags: ``cert-manager.io`` gives ``certManagerIo``.

    ``capitalize`` also makes the first letter uppercase.
    """
    if name.isascii() and name.isalpha():
        return name[0].upper() + name[1:] if capitalize else name
    letters = []
    for index, letter in enumerate(name):
        if letter.isalpha() or letter == "_" or (index and letter.isdecimal()):
            letters.append(letter.upper() if capitalize else letter)
            capitalize = False
        else:
            capitalize = True
    return "".join(letters)


@record(kw_only=True)
class _Resource:
    """The facts about a built-in or custom resource from which its OpenAPI paths and operations are generated."""

    api_version: str
    kind: str
    plural: str
    namespaced: bool
    verbs: tuple[str, ...]
    subresources: list[Subresource]
    schema: str
    list_schema: str
    builtin: bool

    def routes(self, kube: KubeVersion) -> Iterator[Route]:
        root = f"/apis/{self.api_version}" if "/" in self.api_version else f"/api/{self.api_version}"
        main = Subresource("", self.verbs)
        if self.namespaced:
            yield from self._route(f"{root}/{self.plural}", ("list",), main, kube)
            root += "/namespaces/{namespace}"
        yield from self._route(f"{root}/{self.plural}", ("deletecollection", "list", "create"), main, kube)
        item = f"{root}/{self.plural}/{{name}}"
        yield from self._route(item, ("delete", "get", "patch", "update"), main, kube)
        for subresource in self.subresources:
            yield from self._route(f"{item}/{subresource.name}", subresource.verbs, subresource, kube)

    def _route(self, path: str, verbs: Iterable[str], target: Subresource, kube: KubeVersion) -> Iterator[Route]:
        """Yield the OpenAPI description of one URL path, with an operation for each of ``verbs`` that ``target`` has.

        ``target`` is the subresource served at ``path``. The main resource is passed as a subresource with an empty
        name. Nothing is yielded if there would be no operations.
        """
        actions = [(_BUILTIN_ACTIONS if self.builtin else _ACTIONS)[verb] for verb in verbs if verb in target.verbs]
        if not actions:
            return
        parameters = {
            action: parameters_for(action.name, path, self.kind, kube, builtin=self.builtin) for action in actions
        }
        shared = frozenset.intersection(*parameters.values())
        operations = [self._operation(action, path, target, sorted(parameters[action] - shared)) for action in actions]
        yield Route(path, operations, sorted(shared))

    def _operation(self, action: Action, path: str, target: Subresource, parameters: list[Parameter]) -> Operation:
        group, _, version = self.api_version.rpartition("/")
        group = group.removesuffix(".k8s.io") or "core"
        noun = self._noun(action, path) + target.name.title()
        payload = target.api_version or self.api_version, target.kind or self.kind
        schema = to_openapi_name(type_name_for_kind(*payload)) if target.kind else self.schema
        responses = {"list": self.list_schema, "delete": f"{META}Status", "deletecollection": f"{META}Status"}
        return Operation(
            action=action,
            operation_id=action.id_prefix + "".join([camel_case(s, capitalize=True) for s in (group, version, noun)]),
            description=action.description.format(
                kind=self.kind, article=_article(self.kind), part=f"{target.name} of " if target.name else ""
            ),
            tag=f"{camel_case(group)}_{camel_case(version)}",
            # A CRD's /scale is labeled with the CRD's own kind.
            group_version_kind=group_version_kind(*(payload if self.builtin else (self.api_version, self.kind))),
            parameters=parameters,
            body=self._request_body(action, schema),
            response_schema=responses.get(action.name, schema),
            request_types=self._request_types,
            response_types=self._response_types(action),
        )

    @property
    def _request_types(self) -> tuple[str, ...]:
        return ("*/*",) if self.builtin else _MEDIA_TYPES

    def _response_types(self, action: Action) -> tuple[str, ...]:
        if not self.builtin:
            return _MEDIA_TYPES
        return BUILTIN_LIST_TYPES if action.name == "list" else OBJECT_TYPES

    def _noun(self, action: Action, path: str) -> str:
        """Return the part of an operation ID that names the objects, such as ``CollectionNamespacedPod``."""
        collection = "Collection" if action.name == "deletecollection" else ""
        if not self.namespaced:
            return collection + self.kind
        return f"{collection}Namespaced{self.kind}" if "{namespace}" in path else f"{self.kind}ForAllNamespaces"

    def _request_body(self, action: Action, schema: str) -> RequestBody | None:
        if action.name == "patch":
            return RequestBody(f"{META}Patch", BUILTIN_PATCH_TYPES if self.builtin else CUSTOM_PATCH_TYPES)
        if action.name == "delete" or (self.builtin and action.name == "deletecollection"):
            return RequestBody(f"{META}DeleteOptions", self._request_types, required=False)
        return RequestBody(schema, self._request_types) if action.name in ("post", "put") else None


def _builtin_resource(kind: BuiltinKind) -> _Resource:
    return _Resource(
        api_version=kind.api_version,
        kind=kind.kind,
        plural=kind.plural,
        namespaced=kind.namespaced,
        verbs=kind.verbs,
        subresources=[entry for entry in kind.subresources if entry.name not in STREAMING_SUBRESOURCES],
        schema=kind.openapi_name,
        list_schema=f"{kind.openapi_name}List",
        builtin=True,
    )


def _custom_resource(version: CRDVersion) -> _Resource:
    names = version.crd.spec_names  # kube-apiserver publishes the requested names, not the accepted ones
    enabled = {SCALE_SUBRESOURCE: version.scale is not None, Subresource("status"): version.has_status}
    return _Resource(
        api_version=version.api_version,
        kind=names.kind,
        plural=names.plural,
        namespaced=version.crd.namespaced,
        verbs=ALL_VERBS,
        subresources=[subresource for subresource, is_enabled in enabled.items() if is_enabled],
        schema=schema_name(version, names.kind),
        list_schema=schema_name(version, names.list_kind),
        builtin=False,
    )


def _article(noun: str) -> str:
    if noun.endswith("s") and not noun.endswith("ss"):
        return ""
    return "an " if noun[0].lower() in "aeiou" else "a "
