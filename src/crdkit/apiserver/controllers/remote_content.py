"""Deletes the objects of a terminating namespace that extension API servers store."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple
from urllib.parse import quote

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.aggregation.client import ExtensionClient, ExtensionError
from crdkit.apiserver.aggregation.discovery import decode_response
from crdkit.apiserver.aggregation.remote_apis import RemoteAPI
from crdkit.apiserver.auth.user import User

_DELETE_OPTIONS: Final = {"kind": "DeleteOptions", "apiVersion": "v1", "propagationPolicy": "Background"}
_ACCEPT_METADATA: Final = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"
_PAGE_SIZE: Final = 250
_REQUEST_SECONDS: Final = 60.0
_NOT_SERVED: Final = (404, 405)


class RemoteResource(NamedTuple):
    """A namespaced resource of an extension API server whose objects can be deleted."""

    api: RemoteAPI
    plural: str
    verbs: list[str]


def deletable_resources(apis: Iterable[RemoteAPI]) -> Iterator[RemoteResource]:
    """Yield each namespaced resource that supports deletion once, in the first of the ``apis`` that has it."""
    seen = set()
    for api in apis:
        if api.discovered is None:
            continue
        for resource in api.discovered.resources:
            key = api.group, resource["resource"]
            verbs = resource["verbs"] or []
            if resource["scope"] == "Namespaced" and "delete" in verbs and key not in seen:
                seen.add(key)
                yield RemoteResource(api, resource["resource"], verbs)


class RemoteCollection:
    """The objects of one resource in one namespace, as ``user`` sees them. The methods raise `ExtensionError`."""

    def __init__(
        self, client: ExtensionClient, resource: RemoteResource, namespace: str, user: User, kube: KubeVersion
    ) -> None:
        self._client = client
        self._resource = resource
        self._user = user
        self._kube = kube
        self._path = f"/apis/{resource.api.api_version}/namespaces/{namespace}/{quote(resource.plural, safe='')}"

    async def delete(self) -> list[JsonObject]:
        """Delete the objects, and return the metadata of the first few hundred that remain."""
        if "deletecollection" not in self._resource.verbs or not await self._delete(self._path):
            for metadata in await self._list():
                await self._delete(f"{self._path}/{quote(metadata.get('name', ''), safe='')}")
        return await self._list()

    async def _delete(self, path: str) -> bool:
        """Send a DELETE request, and return False if the server has no such path or does not allow the method."""
        target = self._resource.api.target
        response = await self._client.request(
            target, "DELETE", path, self._user, body=_DELETE_OPTIONS, seconds=_REQUEST_SECONDS
        )
        if response.status >= 300 and response.status not in _NOT_SERVED:
            raise ExtensionError(f"the server responded with the status {response.status}")
        return response.status < 300

    async def _list(self) -> list[JsonObject]:
        if "list" not in self._resource.verbs:
            return []
        path = f"{self._path}?limit={_PAGE_SIZE}"
        response = await self._client.request(
            self._resource.api.target, "GET", path, self._user, accept=_ACCEPT_METADATA, seconds=_REQUEST_SECONDS
        )
        if response.status in _NOT_SERVED:
            return []
        objects = await decode_response(response, "meta.v1.PartialObjectMetadataList", self._kube)
        return [obj["metadata"] for obj in objects["items"] or ()]
