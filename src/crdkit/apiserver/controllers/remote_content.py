"""Lists the resources of extension API servers, and deletes their objects in a terminating namespace."""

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
ACCEPT_METADATA_LIST: Final = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"
PAGE_SIZE: Final = 250
REQUEST_SECONDS: Final = 60.0
_NOT_SERVED: Final = (404, 405)


class RemoteResource(NamedTuple):
    """One version of a resource that an extension API server has."""

    api: RemoteAPI
    plural: str
    kind: str
    namespaced: bool
    verbs: list[str]

    def path(self, namespace: str = "", name: str = "") -> str:
        """Return the URL path of an object, or without a name that of a collection."""
        segments = ["namespaces", namespace] if self.namespaced and namespace else []
        segments.append(self.plural)
        if name:
            segments.append(name)
        return f"/apis/{self.api.api_version}/" + "/".join(quote(segment, safe="") for segment in segments)

    def has_same_endpoint(self, other: RemoteResource) -> bool:
        """Return whether requests for two resources go to the same server and path."""
        return self.api.target == other.api.target and self.path() == other.path()


def remote_resources(apis: Iterable[RemoteAPI]) -> Iterator[RemoteResource]:
    """Yield the resources of those ``apis`` whose discovery has succeeded."""
    for api in apis:
        if api.discovered is None:
            continue
        for resource in api.discovered.resources:
            plural = resource["resource"]
            namespaced = resource["scope"] == "Namespaced"
            if "/" not in plural:
                yield RemoteResource(api, plural, resource["responseKind"]["kind"], namespaced, resource["verbs"] or [])


def preferred_resources(apis: Iterable[RemoteAPI]) -> list[RemoteResource]:
    """Return each resource once, in the first of the ``apis`` that has it."""
    found: dict[tuple[str, str], RemoteResource] = {}
    for resource in remote_resources(apis):
        found.setdefault((resource.api.group, resource.plural), resource)
    return list(found.values())


def deletable_resources(apis: Iterable[RemoteAPI]) -> list[RemoteResource]:
    """Return the namespaced resources whose objects can be deleted."""
    return [resource for resource in preferred_resources(apis) if resource.namespaced and "delete" in resource.verbs]


class RemoteCollection:
    """The objects of one resource in one namespace, as ``user`` sees them. The methods raise `ExtensionError`."""

    def __init__(
        self, client: ExtensionClient, resource: RemoteResource, namespace: str, user: User, kube: KubeVersion
    ) -> None:
        self._client = client
        self._resource = resource
        self._user = user
        self._kube = kube
        self._path = resource.path(namespace)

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
            target, "DELETE", path, self._user, body=_DELETE_OPTIONS, seconds=REQUEST_SECONDS
        )
        if response.status >= 300 and response.status not in _NOT_SERVED:
            raise ExtensionError(f"the server responded with the status {response.status}")
        return response.status < 300

    async def _list(self) -> list[JsonObject]:
        if "list" not in self._resource.verbs:
            return []
        path = f"{self._path}?limit={PAGE_SIZE}"
        response = await self._client.request(
            self._resource.api.target, "GET", path, self._user, accept=ACCEPT_METADATA_LIST, seconds=REQUEST_SECONDS
        )
        if response.status in _NOT_SERVED:
            return []
        objects = await decode_response(response, "meta.v1.PartialObjectMetadataList", self._kube)
        return [obj["metadata"] for obj in objects["items"] or ()]
