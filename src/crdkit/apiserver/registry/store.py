"""Commits writes to storage with optimistic concurrency.

Each attempt reads the stored object, runs admission and validation, and stores the result with compare-and-swap. If
another write got there first, the attempt is repeated.
"""

from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import StatusError, already_exists, unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.managedfields.manager import ignore_timestamp_changes
from crdkit.apiserver.registry import limits, metadata
from crdkit.apiserver.registry.admission import AdmissionChain
from crdkit.apiserver.registry.context import Cluster, Guard, WriteContext
from crdkit.apiserver.registry.encoding.serialization import Encoded
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.options import WriteOptions
from crdkit.apiserver.registry.pipeline import Build, prepare_write
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Endpoint, Resource
from crdkit.apiserver.registry.responses import response_formats
from crdkit.apiserver.registry.responses.list_cache import ListCache
from crdkit.apiserver.registry.responses.watch_events import EventCache
from crdkit.apiserver.storage.types import ABSENT, Conflict, Entry, Precondition, Revision
from crdkit.apiserver.trace.decisions import note_name
from crdkit.apiserver.trace.entries import Subject
from crdkit.apiserver.trace.trace import Trace

_MAX_NAME_ATTEMPTS: Final = 8
"""The maximum number of names that a create with ``generateName`` tries."""


class Store:
    """Commits writes for all resources, and holds the storage, admission chain and caches that their handlers share."""

    def __init__(self, cluster: Cluster, kube: KubeVersion, admission: AdmissionChain, trace: Trace | None) -> None:
        self.cluster = cluster
        self.cache = cluster.cache
        self.kube = kube
        self.admission = admission
        self.lists = ListCache()
        self.events = EventCache()
        self.trace = trace

    async def write(self, endpoint: Endpoint, request: Request, options: WriteOptions, build: Build) -> Response:
        """Admit, validate and store a new or updated object, and return the API response.

        ``build`` produces the new object from the request and the stored object. It is called again if another write
        got there first. Raises `StatusError` if the write is rejected, or `ResourceChanged` if the CRD's spec
        changed or the namespace was replaced, and the request must be handled again.
        """
        info = endpoint.resource.info
        is_create = request.verb == "create"
        entry = None if is_create else self.cache.get(info.key(request.namespace, request.name))
        earlier_warnings, names_left = len(request.warnings), _MAX_NAME_ATTEMPTS
        while True:
            use_thread = limits.needs_thread(request, entry.value if entry else b"", endpoint.resource.default_growth())
            ctx = WriteContext(info, request, options, self.cluster, use_thread)
            try:
                return await self._attempt(ctx, endpoint, build, entry)
            except Conflict as error:
                names_left -= 1
                if not is_create:
                    entry = error.current
                elif not (ctx.generated_name and names_left):
                    raise _already_exists(ctx, error) from error
            del request.warnings[earlier_warnings:]

    async def put(
        self,
        resource: Resource,
        key: str,
        encoded: Encoded,
        expected: Revision,
        guards: Sequence[Guard] = (),
        *,
        canonical: bool = False,
        is_for_deletion: bool = False,
    ) -> Entry:
        """Store an encoded object if ``key`` is still at revision ``expected`` (0 to create), and return the entry.

        Raises `Conflict` if the revision differs, `StatusError` if the object is too large, `ResourceChanged` if the
        spec of its CRD has changed, or the error of `Resource.check_replaceable` or of one of the ``guards``.

        ``canonical=True`` lets responses reuse the stored bytes. Pass it only if they need no conversion, pruning or
        defaulting. A write that ``is_for_deletion`` may lose the fields of another release.
        """
        limits.check_size(key, encoded.data, expected)
        if expected and not is_for_deletion and (replaced := self.cache.inherited(key)):
            resource.check_replaceable(replaced)
        write = _guarded(resource, guards, key, partial(self.cache.put, key, encoded.data, expected=expected))
        revision = await (resource.serializations.track_write(key, encoded, write) if canonical else write)
        self._claim(resource.info, key, revision)
        entry = Entry(key, encoded.data, revision)
        if canonical and encoded.source is not None:
            resource.remember_selectable(entry, encoded.source)
        return entry

    async def remove(self, resource: Resource, entry: Entry, obj: JsonObject) -> Revision:
        """Delete ``entry`` from storage, then run the clean-up of its kind (`Strategy.after_delete`).

        ``obj`` is the decoded object. Returns the revision of the deletion. Raises `Conflict` if the object has
        changed since ``entry`` was read.
        """
        delete = partial(self.cache.delete, entry.key, expected=entry.revision)
        revision = await _guarded(resource, (), entry.key, delete)
        self._claim(resource.info, entry.key, revision)
        await resource.main.strategy.after_delete(self.cluster, obj)
        return revision

    def _claim(self, info: ResourceInfo, key: str, revision: Revision) -> None:
        if self.trace is not None:
            self.trace.claim(revision, Subject(info.kind, *info.split_key(key), info.group, info.plural))

    async def _attempt(self, ctx: WriteContext, endpoint: Endpoint, build: Build, entry: Entry | None) -> Response:
        try:
            old = await endpoint.resource.read(entry) if entry else None
            new = await prepare_write(ctx, endpoint, build, old, self.admission)
            if entry is None or old is None:
                return Response(201, await self._create(ctx, endpoint, new))
            return Response(200, await self._update(ctx, endpoint, new, old, entry))
        finally:
            for finish in ctx.on_finish:
                await finish()

    async def _create(self, ctx: WriteContext, endpoint: Endpoint, new: JsonObject) -> bytes:
        meta = new["metadata"]
        key = ctx.info.key(meta.get("namespace") or "", meta["name"])
        note_name(meta)
        claimed_revision = 0
        if resource_version := meta.pop("resourceVersion", None):
            with suppress(ValueError):  # kube-apiserver ignores a malformed resourceVersion on create.
                claimed_revision = metadata.parse_revision(resource_version)
        if ctx.options.dry_run:
            if (existing := self.cache.get(key)) is not None:
                raise Conflict(key, existing)
            return await _render_unstored(ctx, endpoint, new, await _encode(ctx, endpoint, new), claimed_revision)
        if claimed_revision and ctx.request.verb == "create":
            raise unknown("resourceVersion should not be set on objects to be created")
        new = _with_applied_values(ctx, new)
        ctx.guards.append(partial(_create_still_allowed, ctx, endpoint, meta["name"]))
        return await self._commit(ctx, endpoint, new, await _encode(ctx, endpoint, new), key, ABSENT)

    async def _update(
        self, ctx: WriteContext, endpoint: Endpoint, new: JsonObject, old: JsonObject, entry: Entry
    ) -> bytes:
        resource = endpoint.resource
        if not entry.value.startswith(resource.stored_head):
            ctx.canonical = False  # Fields copied from the old object have the defaults of another version.
        stored = _with_applied_values(ctx, new)
        if resource.main.strategy.should_delete_during_update(new, old):
            revision = entry.revision
            if not ctx.options.dry_run:
                removal = await self.remove(resource, entry, old)
                ctx.request.changed = True
                if self.kube.has(Feature.DELETION_RESOURCE_VERSION):
                    revision = removal
            return await _render_finalized(ctx, endpoint, stored, revision)
        encoded = await _encode(ctx, endpoint, stored)
        may_be_unchanged = stored is new and len(encoded.data) == len(entry.value)
        if may_be_unchanged and await ctx.run(_is_unchanged, ctx.info, encoded.data, entry.value):
            return await response_formats.render_entry(endpoint, ctx.request, entry)
        if ctx.options.dry_run:
            return await _render_unstored(ctx, endpoint, stored, encoded, entry.revision)
        return await self._commit(ctx, endpoint, stored, encoded, entry.key, entry.revision)

    async def _commit(
        self, ctx: WriteContext, endpoint: Endpoint, obj: JsonObject, encoded: Encoded, key: str, expected: Revision
    ) -> bytes:
        canonical = await _is_canonical(ctx, endpoint, obj, encoded)
        entry = await self.put(endpoint.resource, key, encoded, expected, ctx.guards, canonical=canonical)
        ctx.committed = ctx.request.changed = True
        return await response_formats.render_entry(endpoint, ctx.request, entry)


async def _guarded(
    resource: Resource, guards: Sequence[Guard], key: str, write: Callable[..., Awaitable[Revision]]
) -> Revision:
    """Call ``write`` with the preconditions of a resource and of ``guards``, again if one of them is outdated.

    A change to a CRD or Namespace, such as a new label, thus does not send a write through admission twice.
    """
    while True:
        preconditions = resource.preconditions()
        for guard in guards:
            preconditions += await guard()
        try:
            return await write(preconditions=preconditions)
        except Conflict as error:
            if error.key == key:
                raise


async def _create_still_allowed(ctx: WriteContext, endpoint: Endpoint, name: str) -> Sequence[Precondition]:
    endpoint.strategy.check_create_allowed(ctx, name)
    return ()  # The resource's own preconditions cover the CRD.


def _with_applied_values(ctx: WriteContext, obj: JsonObject) -> JsonObject:
    """Return ``obj`` for storage, putting back empty values like ``labels: {}`` that a server-side apply sent.

    Decoding the request dropped them. As in kube-apiserver, they are put back only if the request's API version is
    the storage version.
    """
    if ctx.applied is None or ctx.info.api_version != ctx.info.stored_api_version:
        return obj
    stored = ctx.applied.restore(obj)
    ctx.canonical &= stored is obj
    return stored


async def _encode(ctx: WriteContext, endpoint: Endpoint, obj: JsonObject) -> Encoded:
    """Encode an object for storage.

    If it is too large for etcd, its managedFields are removed, unless the request is a server-side apply.
    """
    encoded = await ctx.run_coroutine(endpoint.resource.encode(obj))
    too_large = len(encoded.data) > limits.MAX_ETCD_REQUEST_BYTES
    if too_large and ctx.applied is None and obj["metadata"].pop("managedFields", None):
        return await _encode(ctx, endpoint, obj)
    return encoded


def _is_unchanged(info: ResourceInfo, new: bytes, old: bytes) -> bool:
    """Return whether the new and the stored JSON describe the same object, which makes an update a no-op.

    For built-in kinds, equal objects can have different bytes: map keys may be in another order, and sending a value
    that is never stored, such as an empty list, still changes a timestamp in managedFields.
    """
    if new == old or not info.typed:
        return new == old
    updated, stored = json.decode(new), json.decode(old)
    ignore_timestamp_changes(updated, stored)
    return deep_equal(updated, stored)


async def _is_canonical(ctx: WriteContext, endpoint: Endpoint, obj: JsonObject, encoded: Encoded) -> bool:
    if not ctx.canonical or endpoint.has_own_kind or ctx.info.api_version != ctx.info.stored_api_version:
        return False
    return await ctx.run(endpoint.resource.reads_back_unchanged, ctx, obj, encoded)


async def _render_unstored(
    ctx: WriteContext, endpoint: Endpoint, obj: JsonObject, encoded: Encoded, revision: int
) -> bytes:
    """Return the response body for a write that stores nothing, such as a dry run.

    The object is pruned and defaulted as if it had been stored and read back.
    """
    if not await _is_canonical(ctx, endpoint, obj, encoded):
        encoded = await endpoint.resource.reencode(encoded.data)
    return response_formats.render_unstored(endpoint, ctx.request, encoded, revision)


async def _render_finalized(ctx: WriteContext, endpoint: Endpoint, obj: JsonObject, revision: int) -> bytes:
    """Return the response body for an update that deleted an object by removing its last finalizer.

    A custom resource is not converted to its storage version, so it keeps the fields that this version lacks.
    """
    if ctx.info.typed:
        return await _render_unstored(ctx, endpoint, obj, await _encode(ctx, endpoint, obj), revision)
    served = await ctx.run(endpoint.resource.serializations.encode, obj)
    return response_formats.render_unstored(endpoint, ctx.request, served, revision)


def _already_exists(ctx: WriteContext, cause: Conflict) -> StatusError:
    status = already_exists(ctx.info.group_resource, ctx.info.split_key(cause.key)[1]).status
    if ctx.has_generate_name:
        status["message"] += ", the server was not able to generate a unique name for the object"
        status["details"]["retryAfterSeconds"] = 1
    if cause.current is not None and json.decode(cause.current.value)["metadata"].get("deletionTimestamp"):
        status["message"] = f"object is being deleted: {status['message']}"
    return StatusError(status)
