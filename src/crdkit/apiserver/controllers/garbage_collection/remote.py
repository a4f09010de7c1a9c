"""Shows the garbage collector the objects of extension API servers, as if they were stored here.

Their metadata is listed and watched, and kept under keys such as ``/remote/example.com/kites/default/red``.
"""

import asyncio
import itertools
import logging
import time
from collections.abc import Callable
from functools import partial
from typing import Final
from urllib.parse import urlencode

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.aggregation.client import ExtensionClient, ExtensionError, ExtensionResponse
from crdkit.apiserver.aggregation.discovery import decode_response
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.controllers.remote_content import (
    ACCEPT_METADATA_LIST,
    PAGE_SIZE,
    REQUEST_SECONDS,
    RemoteResource,
    preferred_resources,
)
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Entry, Event, EventKind, Revision

logger = logging.getLogger(__name__)

PREFIX: Final = "/remote/"
MAX_RESOURCES: Final = 500
MAX_BYTES: Final = 64 * 1024 * 1024
"""The limit on the metadata that is kept for one API group."""
_ENTRY_OVERHEAD_BYTES: Final = 300
_ACCEPT_METADATA: Final = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json"
_METADATA_TYPE: Final = "meta.v1.PartialObjectMetadata"
_KEPT_FIELDS: Final = ("namespace", "resourceVersion", "ownerReferences", "finalizers", "deletionTimestamp")
_NEEDED_VERBS: Final = frozenset(("delete", "list", "watch"))
_WATCH_SECONDS: Final = 300
_FIRST_LIST_SECONDS: Final = 5.0
_EVENT_SECONDS: Final = 0.2
"""How long the event for a write may take to arrive."""
_FIRST_RETRY_SECONDS: Final = 0.25
_MAX_RETRY_SECONDS: Final = 30.0


def prefix_of(resource: RemoteResource) -> str:
    """Return how the keys of a resource's objects begin, in any of its versions."""
    return f"{PREFIX}{resource.api.group}/{resource.plural}/"


class RemoteObjects:
    """Reads and writes the objects of extension API servers as ``user``, and passes their changes to ``on_event``."""

    def __init__(self, registry: Registry, user: User, on_event: Callable[[Event], None]) -> None:
        self._registry = registry
        self._user = user
        self._on_event = on_event
        self._resources: dict[str, RemoteResource] = {}
        """The resources that are being watched, by prefix."""
        self._watches: dict[str, asyncio.Task[None]] = {}
        self._unlisted: dict[str, float] = {}
        """The monotonic time until which to wait for the first list of a resource, by prefix."""
        self._entries: dict[str, dict[str, Entry]] = {}
        """The objects, by prefix and key. They are kept while their server is unavailable."""
        self._bytes: dict[str, int] = {}
        """The size of the objects, by API group."""
        self._revisions = map(Revision, itertools.count(1))

    def follow_discovery(self) -> list[str]:
        """Start and stop watches, so that there is one for each resource that can be listed, watched and deleted.

        Returns the UIDs of the objects that are no longer served, whose deletion no event will report.
        """
        apis = self._registry.remote_apis.listed()
        resources = [resource for resource in preferred_resources(apis) if _NEEDED_VERBS.issubset(resource.verbs)]
        if len(resources) > MAX_RESOURCES:
            logger.warning("the garbage collector sees only %d resources of extension API servers", MAX_RESOURCES)
        previous = self._resources
        self._resources = {prefix_of(resource): resource for resource in resources[:MAX_RESOURCES]}
        for prefix, resource in previous.items():
            if prefix not in self._resources or not resource.has_same_endpoint(self._resources[prefix]):
                self._watches.pop(prefix).cancel()
                self._unlisted.pop(prefix, None)
        for prefix in self._resources.keys() - self._watches.keys():
            self._entries.setdefault(prefix, {})
            self._unlisted[prefix] = time.monotonic() + _FIRST_LIST_SECONDS
            self._watches[prefix] = asyncio.create_task(self._follow(self._resources[prefix]), name=prefix)
        unavailable = tuple(f"{PREFIX}{api.group}/" for api in apis if api.discovered is None)
        forgotten: list[str] = []
        for prefix in self._entries.keys() - self._resources.keys():
            if not prefix.startswith(unavailable):
                forgotten += map(_uid_of, self._entries[prefix].values())
                self._forget(prefix)
        return forgotten

    async def stop(self) -> None:
        """End all watches."""
        for task in self._watches.values():
            task.cancel()
        await asyncio.gather(*self._watches.values(), return_exceptions=True)

    async def catch_up(self, moment: float) -> None:
        """Give any lists and watches a limited time to report the objects that existed at a monotonic ``moment``."""
        if self._watches:
            await asyncio.sleep(moment + _EVENT_SECONDS - time.monotonic())
        while time.monotonic() < max(self._unlisted.values(), default=0):  # noqa: ASYNC110 (it ends without an event too)
            await asyncio.sleep(_EVENT_SECONDS)

    def get(self, key: str) -> Entry | None:
        """Return the last known state of an object, with only its type and a part of its metadata."""
        return self._entries.get(_prefix_of_key(key), {}).get(key)

    def resource(self, key: str) -> RemoteResource | None:
        """Return the resource through which to modify the object at ``key``, or None if it is not being served."""
        return self._resources.get(_prefix_of_key(key))

    async def fetch(self, resource: RemoteResource, namespace: str, name: str) -> JsonObject | None:
        """Ask the server for an object's current metadata, or return None if it is missing. Raises `ExtensionError`."""
        response = await self._request(resource, "GET", resource.path(namespace, name))
        if response.status == 404:
            return None
        metadata: JsonObject = (await decode_response(response, _METADATA_TYPE, self._registry.kube))["metadata"]
        return metadata

    async def write(self, resource: RemoteResource, method: str, metadata: JsonObject, body: JsonObject) -> None:
        """Send a merge PATCH or a DELETE for an object, which may already be gone.

        Raises `StatusError` for a conflict, and `ExtensionError` for any other failure.
        """
        path = resource.path(metadata.get("namespace", ""), metadata["name"])
        response = await self._request(resource, method, path, body=body)
        if response.status == 409:
            await asyncio.sleep(_FIRST_RETRY_SECONDS)  # Another attempt can succeed only after the watch's next event.
            raise StatusError(failure(409, "Conflict", f"{path} has been modified"))
        if response.status >= 300 and response.status != 404:
            raise ExtensionError(f"the server responded to {method} {path} with the status {response.status}")

    @property
    def _client(self) -> ExtensionClient:
        assert self._registry.extensions is not None  # Without one, no resource is discovered.
        return self._registry.extensions

    async def _request(
        self,
        resource: RemoteResource,
        method: str,
        path: str,
        *,
        accept: str = _ACCEPT_METADATA,
        body: JsonObject | None = None,
    ) -> ExtensionResponse:
        return await self._client.request(
            resource.api.target, method, path, self._user, accept=accept, body=body, seconds=REQUEST_SECONDS
        )

    async def _follow(self, resource: RemoteResource) -> None:
        """List and watch a resource in turn, and warn once if that keeps failing."""
        failures = 0
        delay = _FIRST_RETRY_SECONDS
        while True:
            try:
                await self._watch(resource, await self._list(resource))
                failures = 0
                delay = _FIRST_RETRY_SECONDS
            except ExtensionError as error:
                failures += 1
                delay = min(2 * delay, _MAX_RETRY_SECONDS)
                if failures == 3:  # The restart of a server causes one or two.
                    logger.warning("the garbage collector cannot watch %s: %s", resource.path(), error)
            await asyncio.sleep(delay)

    async def _list(self, resource: RemoteResource) -> str:
        """Replace the known objects of a resource with the current ones, and return the list's resourceVersion."""
        entries = self._entries[prefix_of(resource)]
        deleted = set(entries)
        query = {"limit": PAGE_SIZE}
        while True:
            path = f"{resource.path()}?{urlencode(query)}"
            response = await self._request(resource, "GET", path, accept=ACCEPT_METADATA_LIST)
            page = await decode_response(response, f"{_METADATA_TYPE}List", self._registry.kube)
            async for obj in time_sliced(page["items"] or ()):
                deleted.discard(self._put(resource, obj["metadata"]))
            if "continue" not in page["metadata"]:
                break
            query["continue"] = page["metadata"]["continue"]
        async for key in time_sliced(deleted):
            self._delete(key)
        self._unlisted.pop(prefix_of(resource), None)
        return str(page["metadata"].get("resourceVersion", ""))

    async def _watch(self, resource: RemoteResource, resource_version: str) -> None:
        """Apply the changes to a resource's objects until its server ends the watch."""
        query = urlencode({"watch": "true", "resourceVersion": resource_version, "timeoutSeconds": _WATCH_SECONDS})
        path = f"{resource.path()}?{query}"
        seconds = _WATCH_SECONDS + REQUEST_SECONDS
        on_line = partial(self._apply_event, resource)
        await self._client.watch(
            resource.api.target, path, self._user, on_line, accept=_ACCEPT_METADATA, seconds=seconds
        )

    async def _apply_event(self, resource: RemoteResource, line: bytes) -> None:
        event = await self._decode(line, "meta.v1.WatchEvent")
        if event["type"] not in ("ADDED", "MODIFIED", "DELETED"):
            raise ExtensionError("the watch has reported an error")
        metadata = (await self._decode(json.encode(event["object"]), _METADATA_TYPE))["metadata"]
        if event["type"] == "DELETED":
            self._delete(_key_of(resource, metadata))
        else:
            self._put(resource, metadata)

    async def _decode(self, content: bytes, type_name: str) -> JsonObject:
        return await decode_response(ExtensionResponse(200, "", content), type_name, self._registry.kube)

    def _put(self, resource: RemoteResource, metadata: JsonObject) -> str:
        """Record the state of an object, and return its key. Raises `ExtensionError` if there are too many."""
        key = _key_of(resource, metadata)
        kept = {"name": metadata["name"], "uid": metadata.get("uid", "")}
        kept |= {field: metadata[field] for field in _KEPT_FIELDS if field in metadata}
        previous = self.get(key)
        if previous and _uid_of(previous) != kept["uid"]:  # It was replaced between two watches.
            self._delete(key)
        value = json.encode({"apiVersion": resource.api.api_version, "kind": resource.kind, "metadata": kept})
        entry = Entry(key, value, next(self._revisions))
        size = self._bytes.get(resource.api.group, 0) + _size_of(entry) - _size_of(self.get(key))
        if size > MAX_BYTES:
            raise ExtensionError(f"the metadata of its API group takes more than {MAX_BYTES} bytes")
        self._bytes[resource.api.group] = size
        self._entries[prefix_of(resource)][key] = entry
        self._on_event(Event(EventKind.PUT, key, value, entry.revision, None))
        return key

    def _delete(self, key: str) -> None:
        if entry := self.get(key):
            self._remove(entry)
            self._on_event(Event(EventKind.DELETE, key, b"", next(self._revisions), entry))

    def _forget(self, prefix: str) -> None:
        """Drop the objects of a resource that is no longer served. They may exist, so this is no deletion."""
        for entry in list(self._entries[prefix].values()):
            self._remove(entry)
            without_owners = json.encode({"metadata": {"uid": _uid_of(entry)}})
            self._on_event(Event(EventKind.PUT, entry.key, without_owners, next(self._revisions), None))
        del self._entries[prefix]

    def _remove(self, entry: Entry) -> None:
        del self._entries[_prefix_of_key(entry.key)][entry.key]
        group = entry.key.split("/")[2]
        self._bytes[group] -= _size_of(entry)
        if not self._bytes[group]:
            del self._bytes[group]


def _key_of(resource: RemoteResource, metadata: JsonObject) -> str:
    if "name" not in metadata:
        raise ExtensionError("the server has sent an object without a name")
    if resource.namespaced:
        return f"{prefix_of(resource)}{metadata.get('namespace', '')}/{metadata['name']}"
    return f"{prefix_of(resource)}{metadata['name']}"


def _prefix_of_key(key: str) -> str:
    group, plural = key.split("/")[2:4]
    return f"{PREFIX}{group}/{plural}/"


def _uid_of(entry: Entry) -> str:
    return str(json.decode(entry.value)["metadata"]["uid"])


def _size_of(entry: Entry | None) -> int:
    return len(entry.key) + len(entry.value) + _ENTRY_OVERHEAD_BYTES if entry else 0
