"""The write operations that controllers use."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator

from crdkit.auth.user import User
from crdkit.gocompat import json
from crdkit.meta.status import StatusError
from crdkit.meta.time_slice import time_sliced
from crdkit.meta.types import JsonObject
from crdkit.registry.delete_options import DeleteOptions
from crdkit.registry.encoding.patch_types import MERGE_PATCH
from crdkit.registry.field_management import CONTROLLER_MANAGER
from crdkit.registry.handlers.delete import delete_entry
from crdkit.registry.request import Request, Response
from crdkit.registry.resource import Resource, ResourceChanged
from crdkit.resources.registry import Registry
from crdkit.scheme.kinds import CUSTOM_RESOURCE_DEFINITION, BuiltinKind
from crdkit.storage.types import Conflict, Entry


@contextlib.contextmanager
def ignore_concurrent_changes() -> Iterator[None]:
    """Suppress Conflict and NotFound errors from a controller's write.

    They mean that someone else changed or deleted the object, and that change will trigger another reconcile.
    """
    try:
        yield
    except StatusError as error:
        if error.status.get("reason") not in ("Conflict", "NotFound"):
            raise


class Client:
    """The API client through which controllers write objects, without HTTP.

    Methods with a ``user`` parameter act like a request from that user: they run admission and raise `StatusError`
    if rejected. The others skip admission.
    """

    def __init__(self, registry: Registry) -> None:
        self._registry, self._cache, self._store = registry, registry.cache, registry.store

    async def write(
        self, verb: str, kind: BuiltinKind, obj: JsonObject, user: User, subresource: str = ""
    ) -> JsonObject:
        """Create or update an object of a built-in kind, or a subresource of one, and return the response."""
        resource, metadata = self._registry.resource_of(kind), obj["metadata"]
        name = metadata["name"] if subresource or verb == "update" else ""
        response = await self._send(
            verb, resource, metadata.get("namespace", ""), name, obj, user, subresource=subresource
        )
        assert isinstance(response.body, bytes)
        result: JsonObject = json.decode(response.body)
        return result

    async def patch_metadata(self, resource: Resource, entry: Entry, metadata: JsonObject, user: User) -> None:
        """Merge-patch the metadata of the stored object ``entry``.

        Fails with 409 if it has changed since it was read.
        """
        patch = {"metadata": {"resourceVersion": str(entry.revision), **metadata}}
        await self._send("patch", resource, *resource.info.split_key(entry.key), patch, user)

    async def delete(self, resource: Resource, key: str, options: JsonObject, user: User) -> None:
        """Delete the object at a storage key, such as ``/registry/pods/default/web``, with the given DeleteOptions."""
        await self._send("delete", resource, *resource.info.split_key(key), options, user)

    async def delete_all(self, resource: Resource, prefix: str, options: DeleteOptions) -> list[str]:
        """Delete every object whose storage key starts with ``prefix``, such as ``/registry/pods/default/``.

        Admission is skipped. Returns the distinct error messages of the deletions that failed.
        """
        self._cache.require_readable(prefix)
        errors: dict[str, None] = {}
        async for entry in time_sliced(self._cache.list(prefix).entries):
            try:
                await self._delete_entry(resource, entry.key, options)
            except ResourceChanged:
                return [f"the CRD of {resource.info.group_resource} changed during the deletion"]
            except StatusError as error:
                if error.status.get("reason") != "NotFound":
                    errors[str(error)] = None
        return list(errors)

    async def update(
        self,
        kind: BuiltinKind,
        name: str,
        change: Callable[[JsonObject], JsonObject | None],
        *,
        subresource: str = "status",
        manager: str = CONTROLLER_MANAGER,
    ) -> bool:
        """Update a cluster-scoped object, skipping admission and retrying on conflicts.

        ``change`` receives the current object and returns a modified copy, or None to skip the update. A terminating
        object that loses its last finalizer is deleted. Returns False if the object does not exist.
        """
        resource = self._registry.resource_of(kind)
        endpoint = resource.endpoint(subresource)
        assert endpoint is not None
        while (entry := self._cache.get(kind.prefix + name)) is not None:
            crd = self._registry.crds.get(name) if kind is CUSTOM_RESOURCE_DEFINITION else None
            old = crd.raw if crd else await resource.read(entry)  # CRDs are large, and already decoded
            new = change(old)
            if new is None or new == old:
                return True
            with contextlib.suppress(Conflict):
                if resource.main.strategy.should_delete_during_update(new, old):
                    await self._store.remove(resource, entry, old)
                else:
                    await self._store.update_object(endpoint, entry, new, old, manager)
                return True
        return False

    async def _delete_entry(self, resource: Resource, key: str, options: DeleteOptions) -> None:
        try:
            await delete_entry(self._store, resource, key, options)
        except ResourceChanged:  # usually just a concurrent update of the CRD's status
            await delete_entry(self._store, resource, key, options)

    async def _send(
        self,
        verb: str,
        resource: Resource,
        namespace: str,
        name: str,
        body: JsonObject,
        user: User,
        *,
        subresource: str = "",
    ) -> Response:
        info = resource.info
        request = Request(
            verb,
            info.group,
            info.version,
            info.plural,
            namespace=namespace,
            name=name,
            subresource=subresource,
            content_type=MERGE_PATCH if verb == "patch" else "application/json",
            body=json.encode(body),
            user=user,
            user_agent=CONTROLLER_MANAGER,
        )
        response = await self._registry.handle(request)
        assert isinstance(response, Response)
        return response
