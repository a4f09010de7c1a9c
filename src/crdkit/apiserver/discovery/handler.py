"""Serves API discovery: ``/api``, ``/apis``, and the groups and versions below them."""

from collections.abc import Mapping, Sequence
from hashlib import sha512
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.aggregation.remote_apis import RemoteAPIs
from crdkit.apiserver.discovery import documents
from crdkit.apiserver.discovery.catalog import Catalog, CRDLister, build_catalog
from crdkit.apiserver.endpoints import negotiation
from crdkit.apiserver.endpoints.messages import JSON, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.negotiation import OBJECT_TYPES
from crdkit.apiserver.endpoints.rendering import render
from crdkit.apiserver.endpoints.routing import method_not_allowed

_AGGREGATED: Final = {"g": "apidiscovery.k8s.io", "v": "v2", "as": "APIGroupDiscoveryList"}
"""The media type parameters that select aggregated discovery."""


class DiscoveryHandler:
    """Serves the discovery documents under ``/api`` and ``/apis``, and keeps them current as CRDs change."""

    def __init__(
        self,
        crds: CRDLister,
        kinds: Sequence[BuiltinKind],
        kube: KubeVersion,
        *,
        address: str = "",
        remote: RemoteAPIs | None = None,
    ) -> None:
        self._crds, self._remote = crds, remote or RemoteAPIs()
        self._kinds = kinds
        self._kube = kube
        self._address = address
        self._builtin_versions = {(kind.group, kind.version) for kind in kinds}
        self._generation = -1
        self._catalog: Catalog = {}
        self._aggregated: dict[str, tuple[bytes, str]] = {}
        """The aggregated documents of ``api`` and ``apis``, each with its ETag."""

    async def handle(self, request: HttpRequest) -> HttpResponse | None:
        """Serve the discovery document at the request's path, or return None if there is none.

        Raises `StatusError` for an unsupported method (405) or Accept header (406).
        """
        root, *rest = request.path.rstrip("/").removeprefix("/").split("/")
        if root not in ("api", "apis"):
            return None
        if self._generation != (generation := self._crds.generation + self._remote.generation):
            self._generation, self._aggregated = generation, {}
            self._catalog = build_catalog(self._kinds, self._crds.all(), self._remote.listed())
        accept = request.headers.get(b"accept")
        if not rest and (media_type := _negotiate(accept, _AGGREGATED)):
            return await self._serve_aggregated(request, root, media_type)
        document = self._document([root, *rest])
        if document is None:
            return None
        if root == "api" or tuple(rest) in self._builtin_versions:  # the other documents allow any method
            if request.method != "GET":
                raise method_not_allowed()
            negotiation.check_route_produces(accept, OBJECT_TYPES)
        if (media_type := _negotiate(accept, {})) is None:
            raise negotiation.not_acceptable(OBJECT_TYPES)
        return HttpResponse(await render(json.encode(document), media_type, self._kube), content_type=media_type)

    def _document(self, segments: list[str]) -> JsonObject | None:
        match segments:
            case ["api"]:
                return documents.api_versions(self._address)
            case ["api", version]:
                return documents.resource_list(self._catalog, "", version)
            case ["apis"]:
                return documents.group_list(self._catalog)
            case ["apis", group]:
                return documents.api_group(self._catalog, group)
            case ["apis", group, version] if group:
                return documents.resource_list(self._catalog, group, version)
        return None

    async def _serve_aggregated(self, request: HttpRequest, root: str, media_type: str) -> HttpResponse:
        if root == "api" and request.method != "GET":
            raise method_not_allowed()
        if root not in self._aggregated:
            remote = self._remote.listed()
            document = json.encode(documents.aggregated(self._catalog, self._kube, core=root == "api", remote=remote))
            self._aggregated[root] = document, f'"{sha512(document).hexdigest().upper()}"'
        document, etag = self._aggregated[root]
        headers = (("ETag", etag), ("Vary", "Accept"))
        content_type = media_type + "".join(f";{name}={value}" for name, value in _AGGREGATED.items())
        if request.headers.get(b"if-none-match") == etag:
            return HttpResponse(b"", 304, content_type, "public", headers)
        return HttpResponse(await render(document, media_type, self._kube), 200, content_type, "public", headers)


def _negotiate(accept: str, parameters: Mapping[str, str]) -> str | None:
    """Choose the media type of a discovery response from an Accept header, or return None if none is supported.

    Clients ask for aggregated discovery with ``application/json;g=...;v=...;as=...``. Pass those ``parameters`` to
    consider only such entries of the header, or an empty mapping to consider only entries without them.
    """
    for clause in negotiation.parse_accept(accept or JSON):
        if all(clause.parameters.get(name) == parameters.get(name) for name in _AGGREGATED):
            for media_type in OBJECT_TYPES:
                if clause.matches(media_type):
                    return media_type
    return None
