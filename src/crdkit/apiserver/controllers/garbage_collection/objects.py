"""Reads and writes objects for the garbage collector, whether this server or an extension API server stores them."""

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.controllers.client import Client
from crdkit.apiserver.controllers.garbage_collection.kinds import KindMapper
from crdkit.apiserver.controllers.garbage_collection.remote import PREFIX, RemoteObjects
from crdkit.apiserver.controllers.remote_content import RemoteResource
from crdkit.apiserver.registry.encoding.serialization import decode_metadata
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Entry


class NotServed(Exception):
    """Raised when an object cannot be changed because its resource, in the API group ``group``, is not being served."""

    def __init__(self, group: str) -> None:
        self.group = group


def is_remote(key: str) -> bool:
    """Return whether a key is that of an extension API server's object."""
    return key.startswith(PREFIX)


class Objects:
    """All objects, by key. Writes are made as ``user``, and raise `NotServed`, `StatusError` or `ExtensionError`."""

    def __init__(self, cache: Cache, client: Client, kinds: KindMapper, remote: RemoteObjects, user: User) -> None:
        self._cache = cache
        self._client = client
        self._kinds = kinds
        self._remote = remote
        self._user = user

    def get(self, key: str) -> Entry | None:
        """Return the object at a key, or None. That of an extension API server may be outdated."""
        return self._remote.get(key) if is_remote(key) else self._cache.get(key)

    def kind(self, key: str) -> str:
        """Return the kind of the object at a key. Raises `NotServed`."""
        resource = self._resource(key)
        return resource.kind if isinstance(resource, RemoteResource) else resource.info.kind

    @staticmethod
    def resource_version(entry: Entry) -> str | None:
        """Return the resourceVersion of an object. An extension API server need not give it one."""
        if is_remote(entry.key):
            return decode_metadata(entry.value).get("resourceVersion")
        return str(entry.revision)

    async def patch_metadata(self, entry: Entry, fields: JsonObject) -> None:
        """Merge-patch the metadata of an object. This fails with 409 if it has changed since it was read."""
        resource = self._resource(entry.key)
        if isinstance(resource, RemoteResource):
            patch = {"metadata": {"resourceVersion": self.resource_version(entry), **fields}}
            await self._remote.write(resource, "PATCH", decode_metadata(entry.value), patch)
        else:
            await self._client.patch_metadata(resource, entry, fields, self._user)

    async def delete(self, entry: Entry, options: JsonObject) -> None:
        """Delete an object with the given DeleteOptions."""
        resource = self._resource(entry.key)
        if isinstance(resource, RemoteResource):
            body = {"apiVersion": "meta.k8s.io/v1", "kind": "DeleteOptions", **options}
            await self._remote.write(resource, "DELETE", decode_metadata(entry.value), body)
        else:
            await self._client.delete(resource, entry.key, options, self._user)

    def _resource(self, key: str) -> Resource | RemoteResource:
        resource = self._remote.resource(key) if is_remote(key) else self._kinds.resource(key)
        if resource is None:
            raise NotServed(key.split("/")[2])
        return resource
