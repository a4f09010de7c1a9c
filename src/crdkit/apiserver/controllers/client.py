"""The API client of the controllers. Its requests pass through admission and validation like any others."""

import contextlib
from collections.abc import Callable, Iterator

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.auth.user import AUTHENTICATED, User, service_account_user
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH, MERGE_PATCH
from crdkit.apiserver.registry.request import Query, Request, Response
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Entry


def controller_user(name: str) -> User:
    """Return the user that a controller has on a real cluster, given the name of its ServiceAccount."""
    return service_account_user("kube-system", name).with_group(AUTHENTICATED)


def is_concurrent_change(error: StatusError) -> bool:
    """Return whether a controller's write failed because someone else got there first.

    The object was created, changed or deleted, which will trigger another reconcile, or its namespace is terminating.
    """
    causes = error.status.get("details", {}).get("causes", ())
    reasons = {error.status.get("reason"), *(cause.get("reason") for cause in causes)}
    return not reasons.isdisjoint(("AlreadyExists", "Conflict", "NotFound", "NamespaceTerminating"))


@contextlib.contextmanager
def ignore_concurrent_changes() -> Iterator[None]:
    """Suppress the errors of a controller's write for which `is_concurrent_change` is true."""
    try:
        yield
    except StatusError as error:
        if not is_concurrent_change(error):
            raise


class Client:
    """The API client through which controllers write objects, without HTTP.

    Each method acts like a request from ``user``, and raises `StatusError` if the request is rejected.
    """

    def __init__(self, registry: Registry, field_manager: str) -> None:
        self._registry, self._field_manager = registry, field_manager

    async def write(
        self, verb: str, kind: BuiltinKind, obj: JsonObject, user: User, subresource: str = ""
    ) -> JsonObject:
        """Create or update an object or a subresource, and return the response. The kind may be a CRD's."""
        metadata = obj["metadata"]
        resource = self._registry.find(kind.group, kind.version, kind.plural) or self._registry.resource_of(kind)
        name = metadata["name"] if subresource or verb == "update" else ""
        request = self._request(verb, resource, metadata.get("namespace", ""), name, obj, user)
        request.subresource = subresource
        return await self._send(request)

    async def read_scale(self, resource: Resource, namespace: str, name: str, user: User) -> JsonObject:
        """Return the Scale of an object. Raises `PlainTextError` if a built-in kind has no such subresource."""
        request = self._request("get", resource, namespace, name, {}, user)
        request.subresource = "scale"
        return await self._send(request)

    async def write_scale(self, resource: Resource, scale: JsonObject, user: User) -> None:
        """Update the Scale of an object."""
        metadata = scale["metadata"]
        request = self._request("update", resource, metadata.get("namespace", ""), metadata["name"], scale, user)
        request.subresource = "scale"
        await self._send(request)

    async def _send(self, request: Request) -> JsonObject:
        response = await self._registry.handle(request)
        assert isinstance(response, Response)
        assert isinstance(response.body, bytes)
        result: JsonObject = json.decode(response.body)
        return result

    async def patch_metadata(self, resource: Resource, entry: Entry, metadata: JsonObject, user: User) -> None:
        """Merge-patch the metadata of the stored object ``entry``.

        Fails with 409 if it has changed since it was read.
        """
        patch = {"metadata": {"resourceVersion": str(entry.revision), **metadata}}
        await self._registry.handle(self._request("patch", resource, *resource.info.split_key(entry.key), patch, user))

    async def delete(self, resource: Resource, key: str, options: JsonObject, user: User) -> None:
        """Delete the object at a storage key, such as ``/registry/pods/default/web``, with the given DeleteOptions."""
        await self._registry.handle(self._request("delete", resource, *resource.info.split_key(key), options, user))

    async def delete_collection(self, resource: Resource, namespace: str, options: JsonObject, user: User) -> None:
        """Delete the objects of a resource in a namespace, stopping at the first that cannot be deleted."""
        await self._registry.handle(self._request("deletecollection", resource, namespace, "", options, user))

    async def apply(
        self, kind: BuiltinKind, config: JsonObject, user: User, manager: str, subresource: str = ""
    ) -> None:
        """Apply a configuration as the field manager ``manager``, taking over any conflicting fields."""
        resource, metadata = self._registry.resource_of(kind), config["metadata"]
        config = {"apiVersion": kind.api_version, "kind": kind.kind} | config
        request = self._request("patch", resource, metadata.get("namespace", ""), metadata["name"], config, user)
        request.content_type, request.query = APPLY_PATCH, Query(fieldManager=[manager], force=["true"])
        request.subresource = subresource
        await self._registry.handle(request)

    async def update(
        self,
        kind: BuiltinKind,
        name: str,
        change: Callable[[JsonObject], JsonObject | None],
        user: User,
        subresource: str = "status",
    ) -> bool:
        """Update a subresource of a cluster-scoped object, retrying on conflicts. Return whether the object exists.

        ``change`` receives the current object and returns a modified copy, or None to skip the update.
        """
        while (entry := self._registry.cache.get(kind.prefix + name)) is not None:
            old = await self._registry.resource_of(kind).read(entry)
            try:
                if (new := change(old)) is not None and new != old:
                    await self.write("update", kind, new, user, subresource)
            except StatusError:
                if self._registry.cache.get(entry.key) == entry:
                    raise
            else:
                return True
        return False

    def _request(
        self, verb: str, resource: Resource, namespace: str, name: str, body: JsonObject, user: User
    ) -> Request:
        info = resource.info
        return Request(
            verb,
            info.group,
            info.version,
            info.plural,
            namespace=namespace,
            name=name,
            content_type=MERGE_PATCH if verb == "patch" else "application/json",
            body=json.encode(body),
            user=user,
            user_agent=self._field_manager,
        )
