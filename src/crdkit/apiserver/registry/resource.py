"""Defines `Resource`, one served API version of a resource, and `Endpoint`, one of its URL paths.

For example, apps/v1 deployments is a resource with endpoints for the object itself, /status and /scale.
"""

import itertools
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Coroutine, Iterable, Mapping, Sequence
from functools import cached_property
from typing import Any, Final, cast

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.offload import run_coroutine_in_thread
from crdkit.apimachinery.meta.status import bad_request
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry import limits, unreadable
from crdkit.apiserver.registry.cache_health import CacheHealth
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.encoding.codec import Codec
from crdkit.apiserver.registry.encoding.patch_types import (
    CUSTOM_PATCH_TYPES,
)
from crdkit.apiserver.registry.encoding.selectable import ValueCache, Values, as_read, decode_labels
from crdkit.apiserver.registry.encoding.serialization import (
    Encoded,
    Serialization,
    SerializationCache,
    decode_around_managed_fields,
)
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.strategy import FieldGetter, Strategy
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.registry.unreadable import UnreadableObject
from crdkit.apiserver.storage.subscription import Subscription
from crdkit.apiserver.storage.types import Entry, Precondition

_serials: Final = itertools.count(1)


class ResourceChanged(Exception):
    """Raised to restart a request, because something that it depends on changed while it was being handled.

    Examples are a new spec for the object's CRD, and a cluster IP that another server allocated first.
    """


class Resource(ABC):
    """One served API version of a resource, such as apps/v1 deployments.

    It converts between the JSON bytes in storage and objects of this version, and caches the results.
    """

    patch_types: Sequence[str] = CUSTOM_PATCH_TYPES
    uses_webhook = False
    """Whether `decode`, `encode` and `convert` may wait for a conversion webhook."""
    cache_health: CacheHealth | None = None
    """The state of the watch cache, or None if conversions cannot fail."""

    def __init__(self, info: ResourceInfo) -> None:
        self.info = info
        self.serial = next(_serials)
        """Identifies this instance in cache keys."""
        self.serializations = SerializationCache(info)
        self.stored_head = self.serializations.stored_head
        self.labels, self.fields = ValueCache(), ValueCache()
        self.watches: set[Subscription] = set()
        self.retired = False
        """Whether the CRD has been changed or deleted. Open watches continue until `close`."""
        self._closed = False

    # Endpoints

    @abstractmethod
    def create_endpoints(self) -> Iterable[Endpoint]:
        """Create an `Endpoint` for each URL path of this resource: the objects themselves, /status and so on.

        Each one decodes and validates the requests to its path. This is called once, on first use.
        """

    @cached_property
    def _endpoints(self) -> dict[str, Endpoint]:
        return {endpoint.subresource: endpoint for endpoint in self.create_endpoints()}

    @cached_property
    def main(self) -> Endpoint:
        """The endpoint that serves the objects themselves, as opposed to a subresource such as /status."""
        return self._endpoints[""]

    def endpoint(self, subresource: str) -> Endpoint | None:
        """Return the endpoint of a subresource, or None if there is no such subresource."""
        return self._endpoints.get(subresource)

    # The stored representation

    @abstractmethod
    async def decode(self, value: bytes) -> JsonObject:
        """Decode a stored value and convert it to the served version. The result has no resourceVersion."""

    @abstractmethod
    async def encode(self, obj: JsonObject) -> Encoded:
        """Convert an object to the storage version and encode it. ``obj`` is not modified."""

    @abstractmethod
    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Convert an object to another version without pruning or defaulting it. Raises `ConversionFailed`."""

    @abstractmethod
    def served_versions(self, subresource: str) -> Sequence[str]:
        """Return every apiVersion that serves a subresource of this resource. Pass "" for the resource itself.

        Admission needs these versions to match rules that have ``matchPolicy: Equivalent``.
        """

    def codec_for_version(self, api_version: str) -> Codec | None:
        """Return the codec that decodes and defaults this resource's objects in another ``api_version``.

        None means that the caller can use the codec of the requested endpoint for that version too.
        """
        return None

    def reads_back_unchanged(self, ctx: WriteContext, obj: JsonObject, encoded: Encoded) -> bool:
        """Return whether reading ``obj`` back from storage is certain not to prune or default any field.

        If so, responses can reuse ``encoded``, its stored JSON. False only makes reads slower.
        """
        return True

    def default_growth(self) -> int:
        """Estimate the factor by which schema defaults can multiply the number of JSON values in an object.

        Callers use it to decide whether a request is large enough to need a worker thread.
        """
        return 1

    def check_replaceable(self, entry: Entry) -> None:  # noqa: B027 (a CRD's schema is the same in each release)
        """Raise `StatusError` if a write would lose a field that another Kubernetes release has stored in an entry."""

    def preconditions(self) -> list[Precondition]:
        """Return the conditions that storage must check when it commits a write to this resource.

        For a custom resource, the condition is that its CRD is unchanged, so that no object is stored under an
        outdated schema. Raises `ResourceChanged` if the CRD has been deleted or its spec has changed.
        """
        return []

    def may_be_unreadable(self, entry: Entry) -> bool:
        """Return whether reading a stored object needs a conversion webhook, or a version that has been removed."""
        return False

    async def prefetch(self, entries: Sequence[Entry]) -> Mapping[str, Serialization]:
        """Convert stored objects ahead of reading them, so that the conversion webhook calls run concurrently.

        Returns a mapping from storage key to converted JSON. The mapping is empty if the resource has no conversion
        webhook. Raises `StatusError` if a conversion fails.
        """
        return {}

    async def find_unreadable(self, entries: Sequence[Entry], *, refresh: bool) -> Sequence[UnreadableObject]:
        """Convert stored objects, and return the errors of the first ones that fail, as many as a list reports.

        kube-apiserver's watch cache holds converted objects, but it converts those that it reads from etcd every
        time. Requests that it serves from etcd pass ``refresh=True``, which also converts the cached objects.
        """
        return ()

    @property
    def reads_objects_from_cache(self) -> bool:
        """Whether kube-apiserver would now take the latest state of an object from its watch cache instead of etcd."""
        health = self.cache_health
        if health and (health.is_unavailable or health.stalled_at is not None):
            return False
        return self.info.kube.has(Feature.OBJECTS_READ_FROM_CACHE)

    async def require_readable(self, entry: Entry, *, refresh: bool) -> None:
        """Raise the `StatusError` of a get or delete if `find_unreadable` cannot convert a stored object."""
        if errors := await self.find_unreadable([entry], refresh=refresh):
            raise unreadable.get_error(self.info, errors[0])

    # Reading

    async def read(self, entry: Entry, revision: int | None = None) -> JsonObject:
        """Return a stored object, which the caller may modify. ``revision`` overrides its resourceVersion."""
        served = self.serializations.get(entry)
        if served is None and self.may_be_unreadable(entry):
            served = await self.serialize(entry)
        if served is None:
            obj = await self._run(self.decode(entry.value), entry.value)
        else:
            obj = json.decode(served.data or entry.value)
            obj["apiVersion"] = self.info.api_version
        obj["metadata"]["resourceVersion"] = str(entry.revision if revision is None else revision)
        return obj

    async def read_summary(self, entry: Entry, revision: int | None = None, *, only_metadata: bool) -> JsonObject:
        """Return a stored object for a Table or PartialObjectMetadata, in a fraction of the time that `read` takes.

        Its managedFields can be encoded, but not read.
        """
        served = self.serializations.get(entry) or await self.serialize(entry)
        data = served.data or entry.value
        if only_metadata:
            data = data[: served.metadata_end] + b"}"
        obj = decode_around_managed_fields(data, served.metadata_end)
        obj["apiVersion"] = self.info.api_version
        obj["metadata"]["resourceVersion"] = str(entry.revision if revision is None else revision)
        return obj

    async def render_at(self, entry: Entry, revision: int) -> bytes:
        """Return a stored object as JSON, with ``revision`` as its resourceVersion."""
        served = self.serializations.get(entry) or await self.serialize(entry)
        return self.serializations.render(served.data or entry.value, served.offset, revision)

    async def serialize(self, entry: Entry) -> Serialization:
        """Encode a storage entry for responses in this API version, and cache the result."""
        return self.serializations.add(entry, await self.reencode(entry.value))

    async def serialize_all(self, entries: Sequence[Entry]) -> list[Serialization]:
        """Encode storage entries for responses, letting other requests run while uncached ones are encoded."""
        cached = [self.serializations.get(entry) for entry in entries]
        if all(cached):
            return cast("list[Serialization]", cached)
        missing = [entry for entry, hit in zip(entries, cached, strict=True) if hit is None]
        converted = await self.prefetch(missing)
        computed = iter(
            [converted.get(entry.key) or await self.serialize(entry) async for entry in time_sliced(missing)]
        )
        return [hit or next(computed) for hit in cached]

    async def reencode(self, value: bytes) -> Encoded:
        """Decode a stored value and encode it for responses in this API version, without caching the result."""
        return self.serializations.encode(await self._run(self.decode(value), value))

    def _run[T](self, decoding: Coroutine[Any, Any, T], value: bytes) -> Awaitable[T]:
        """Return an awaitable for ``decoding`` that uses a worker thread if the stored JSON ``value`` needs one."""
        is_slow = limits.read_needs_thread(value, self.default_growth())
        return run_coroutine_in_thread(decoding) if is_slow else decoding

    # Selectors

    @cached_property
    def _selectable_fields(self) -> Mapping[str, FieldGetter]:
        return self.main.strategy.selectable_fields()

    def check_selectable(self, field: str) -> None:
        """Raise `StatusError` (400) unless field selectors may use ``field``."""
        if field == "metadata.name" or field in self._selectable_fields:
            return
        if field == "metadata.namespace" and (self.info.namespaced or self.info.typed):
            return
        if self._selectable_fields or not self.info.typed:
            raise bad_request(self.main.strategy.unselectable_field_message(field))
        raise bad_request(f'"{field}" is not a known field selector: only "metadata.name", "metadata.namespace"')

    async def read_labels(self, entry: Entry) -> Values:
        """Return the labels of a stored object."""
        if (labels := self.labels.get(entry)) is not None:
            return labels
        if self.may_be_unreadable(entry):  # A conversion webhook may change the labels.
            return self.labels.add(entry, (await self.read(entry))["metadata"].get("labels") or {})
        return self.labels.add(entry, decode_labels(entry.value))

    async def read_fields(self, entry: Entry) -> Values:
        """Return the selectable fields of a stored object apart from its name and namespace, as strings."""
        if (fields := self.fields.get(entry)) is not None:
            return fields
        return self.fields.add(entry, self._field_values(await self.read(entry)))

    def remember_selectable(self, entry: Entry, obj: JsonObject) -> None:
        """Cache the labels and selectable fields of an object that has just been stored, and reads back as ``obj``.

        That takes a fraction of the time that the first list with a selector would need to decode the object.
        """
        if labels := obj["metadata"].get("labels"):
            self.labels.add(entry, as_read(labels))
        if self._selectable_fields:
            self.fields.add(entry, self._field_values(obj))

    def _field_values(self, obj: JsonObject) -> Values:
        return {field: getter(obj) for field, getter in self._selectable_fields.items()}

    # Lifecycle

    def cached_keys(self) -> list[str]:
        """Return the storage keys of the objects about which this resource has cached anything. Keys may repeat."""
        return [*self.serializations.cached_keys(), *self.labels, *self.fields]

    def forget(self, key: str) -> None:
        """Drop what is cached for a deleted object."""
        self.serializations.forget(key)
        self.labels.forget(key)
        self.fields.forget(key)

    def watch(self, subscription: Subscription) -> None:
        """Register an open watch, so that it is ended when this resource stops being served."""
        self.watches.add(subscription)
        if self._closed:
            subscription.close()

    def close(self) -> None:
        """End all watches, including those that are still starting."""
        self.retired = self._closed = True
        self.end_watches()
        if self.cache_health:
            self.cache_health.close()

    def end_watches(self) -> None:
        """End the open watches, while still allowing new ones."""
        for subscription in list(self.watches):
            subscription.close()


class Endpoint:
    """One URL path of a resource: the objects themselves, or a subresource such as /status or /scale.

    It pairs a codec, which decodes request bodies, with a strategy, which holds the validation rules. The object
    that clients read and write at this path is called the *view*. It is usually the whole stored object; for /scale
    it is a Scale.
    """

    has_own_kind = False
    """Whether the endpoint serves another kind than the stored object's, as /scale does."""

    def __init__(self, resource: Resource, codec: Codec, strategy: Strategy, subresource: str = "") -> None:
        self.resource = resource
        self.codec = codec
        self.strategy = strategy
        self.subresource = subresource

    @cached_property
    def table(self) -> Table:
        """The columns that ``kubectl get`` shows."""
        return self.resource.main.strategy.table()

    def view(self, obj: JsonObject) -> JsonObject:
        """Return a stored object as clients see it at this URL path, such as a Scale for /scale.

        The result may share nested values with ``obj``, or be ``obj`` itself.
        """
        return self.codec.to_external(obj)

    def view_for_update(self, old: JsonObject) -> JsonObject:
        """Return the stored object ``old`` in the form to which a PUT or PATCH at this URL path is applied.

        That is usually what a GET returns. For /scale, it is a Scale with managedFields added.
        """
        return self.view(old)

    def merge_view(self, view: JsonObject, old: JsonObject) -> JsonObject:
        """Return the whole object to store when a client writes ``view``, such as a Scale. Raises `StatusError`."""
        return view

    async def read(self, entry: Entry, revision: int | None = None) -> JsonObject:
        """Return a stored object as a GET of this URL path would, such as a Scale for /scale.

        The caller may modify the result. ``revision`` overrides its resourceVersion.
        """
        obj = await self.resource.read(entry, revision)
        return self.view(obj) if self.has_own_kind else obj

    def render_unstored(self, encoded: Encoded, revision: int) -> bytes:
        """Return this endpoint's JSON response body for an encoded object that is not stored, as in a dry run."""
        data = self.resource.serializations.render(encoded.data, encoded.offset, revision)
        return json.encode(self.view(json.decode(data))) if self.has_own_kind else data
