"""Update, and what all changes share: one loop of reading, changing, validating and committing, repeated where another writer came first."""

from __future__ import annotations

from collections.abc import Coroutine
from typing import Any, Protocol, TypeVar

from crdkit.managedfields.manager import ignore_timestamp_changes
from crdkit.meta.features import Feature
from crdkit.meta.offload import is_large, run_coroutine_in_thread, run_in_thread, run_in_thread_if
from crdkit.meta.records import record
from crdkit.meta.status import conflict, invalid, not_found
from crdkit.meta.types import JsonObject
from crdkit.meta.values import deep_copy
from crdkit.registry import metadata
from crdkit.registry.admission import Admitted
from crdkit.registry.checking import check_change
from crdkit.registry.comparison import is_reordered
from crdkit.registry.encoding import response_formats
from crdkit.registry.encoding.applied_values import AsApplied
from crdkit.registry.encoding.serialization import NULL, Parts
from crdkit.registry.endpoint import Endpoint
from crdkit.registry.field_management import owner_of
from crdkit.registry.handlers import delete
from crdkit.registry.handlers.create import create_missing
from crdkit.registry.limits import check_size, is_too_large
from crdkit.registry.options import WriteOptions, write_options
from crdkit.registry.request import Request, Response
from crdkit.registry.resource import Resource, ResourceChanged
from crdkit.registry.store import Store
from crdkit.storage.types import Conflict, Entry

T = TypeVar("T")


class Change(Protocol):
    """Makes the endpoint's new view, with its owners, of the stored object, which stays as it is. May be asked again, with a newer one.

    ``sound`` tells that the stored one is sound, so that only what differs needs a look; if it can, it tells what that is, but for owners.
    """

    def __call__(self, old: JsonObject) -> Coroutine[Any, Any, JsonObject]: ...


async def update(store: Store, endpoint: Endpoint, request: Request) -> Response:
    """Replace an object by that of the body."""
    options = write_options(request, store.kube)
    decode = endpoint.decode
    view = await run_in_thread(decode, request, options) if is_large(request.body) else decode(request, options)
    meta = metadata.metadata_of(view)
    metadata.ensure_namespace(meta, request.namespace if endpoint.resource.namespaced else "")
    metadata.check_name(meta, request.name)
    metadata.check_path_segment(request.name)
    metadata.drop_repeated_owners(meta, request.warnings)
    resource, owner = endpoint.resource, owner_of(request, options)
    if resource.creates_on_update and store.cache.get(resource.key(request.namespace, request.name)) is None:
        check_uid(resource, request, meta.get("uid") or "", "")
        return await create_missing(store, resource, request, options, view)

    async def change(old: JsonObject) -> JsonObject:
        sent = deep_copy(view) if endpoint.resource.unconditional_update or endpoint.is_part else view
        await endpoint.owners.update(sent, old, owner)
        return sent

    return await apply_change(store, endpoint, request, options, change, uid=meta.get("uid") or "")


def check_uid(resource: Resource, request: Request, uid: str, found: str) -> None:
    """An object meant by its uid is the one that is there, if any is: what is missing has none. Raises a `Refusal` (409)."""
    if uid and uid != found:
        key = resource.key(request.namespace, request.name)
        raise conflict(resource.group_resource, request.name, resource.wrong_uid(key, uid, found))


def apply_change(
    store: Store,
    endpoint: Endpoint,
    request: Request,
    options: WriteOptions,
    change: Change,
    *,
    uid: str = "",
    applied: AsApplied | None = None,
) -> Coroutine[Any, Any, Response]:
    """Commit a change of an object that is there. ``uid`` names the object meant, if the client does.

    Where an object grows too large its owners are forgotten, unless the change is ``applied``.
    """
    return _Update(store, endpoint, request, options, change, uid, applied).run()


@record(frozen=False)
class _Update:
    """One request for a change, tried on one stored state after the other."""

    store: Store
    endpoint: Endpoint
    request: Request
    options: WriteOptions
    change: Change
    uid: str
    applied: AsApplied | None
    _long: bool = False
    _plain: bool = False
    _sound: bool = False
    """Whether the object at hand, the stored one and then the new one, is sound."""

    async def run(self) -> Response:
        resource, request = self.endpoint.resource, self.request
        key = resource.key(request.namespace, request.name)
        entry = self.store.cache.get(key)
        told = len(request.warnings)
        while True:
            if entry is None:
                if not self.store.kube.has(Feature.NOT_FOUND_BEFORE_UID_CHECK):
                    check_uid(resource, request, self.uid, "")
                raise not_found(resource.group_resource, request.name)
            del request.warnings[told:]
            try:
                return await self._attempt(entry)
            except Conflict as lost:
                if lost.key != key:
                    raise ResourceChanged from lost
                entry = lost.current

    async def _attempt(self, entry: Entry) -> Response:
        endpoint, request = self.endpoint, self.request
        resource, preconditions = endpoint.resource, endpoint.resource.preconditions()
        self._long = not resource.uses_webhook and (is_large(entry.value) or is_large(request.body))
        old = resource.read_plain(entry) if self._sound and not self._long else await self._done(resource.read(entry))
        new = await self._changed(entry, old)
        parts, value = await self._written(new)
        if delete.is_due(new["metadata"], old["metadata"]) and resource.may_be_deleted_by_update(new):
            if not self.options.dry_run:
                await self.store.cache.delete(entry.key, expected=entry.revision, preconditions=preconditions)
            return Response(200, await response_formats.render_unstored(endpoint, request, value, entry.revision))
        stored = self.applied.as_stored(new) if self.applied is not None and resource.is_stored_version else new
        if stored is new and await self._is_as_it_was(value, entry):
            return Response(200, await response_formats.render_entry(endpoint, request, entry))
        if self.options.dry_run:
            return Response(200, await response_formats.render_unstored(endpoint, request, value, entry.revision))
        if stored is not new:
            value = resource.stored_head + (await self._done(resource.dump(stored))).text()
            self._plain = self._sound = False
        check_size(value)
        revision = await self.store.cache.put(entry.key, value, expected=entry.revision, preconditions=preconditions)
        return await self._answer(Entry(entry.key, value, revision), parts)

    async def _written(self, new: JsonObject) -> tuple[Parts, bytes]:
        """The text of the new object, which may lose its owners for it."""
        resource = self.endpoint.resource
        parts = resource.style.parts(new) if self._sound else await self._done(resource.dump(new))
        value = resource.stored_head + parts.text()
        if self.applied is not None and NULL in value:
            self._plain = self._sound = False  # an applied null is stored, and may be dropped when it is read again
        if self.applied is None and is_too_large(len(value)) and new["metadata"].pop("managedFields", None):
            parts = await self._done(resource.dump(new))
            value = resource.stored_head + parts.text()
        return parts, value

    async def _is_as_it_was(self, value: bytes, entry: Entry) -> bool:
        return value == entry.value or (
            self.endpoint.resource.typed and await run_in_thread_if(self._long, is_reordered, value, entry.value)
        )

    async def _answer(self, written: Entry, parts: Parts) -> Response:
        serializations = self.endpoint.resource.serializations
        if self._plain:
            serializations.keep_plain(written, parts)
        if self._sound and not self.request.response_format.kind:
            return Response(200, serializations.join(parts, written.revision))
        return Response(200, await response_formats.render_entry(self.endpoint, self.request, written))

    async def _done(self, work: Coroutine[Any, Any, T]) -> T:
        """What comes of a part of the work, which goes on beside other requests if it may take long."""
        return await (run_coroutine_in_thread(work) if self._long else work)

    async def _changed(self, entry: Entry, old: JsonObject) -> JsonObject:
        """The new object, ready to be stored. Raises a `Refusal` for one that may not be."""
        endpoint, request = self.endpoint, self.request
        check_uid(endpoint.resource, request, self.uid, old["metadata"].get("uid", ""))
        change = self.change(old)
        new = await (run_coroutine_in_thread(change) if self._long else change)
        admitted = None
        if not self.store.admission.configurations.idle:
            admitted = Admitted.change(self.store, endpoint, request, self.options, old)
            new = await admitted.mutate(new)
        new = endpoint.merged(new, old)
        await endpoint.resource.check_rights(request, new, old)
        await self._prepared(entry, new, old)
        # Whether an object that admission may have changed is of its type throughout was not looked at.
        await self._judge(new, old)
        if admitted is not None:
            await admitted.validate(new)
        if self.applied is None or not self.applied.is_change(new):
            await run_in_thread_if(self._long, ignore_timestamp_changes, new, old)
        return new

    async def _prepared(self, entry: Entry, new: JsonObject, old: JsonObject) -> None:
        """Put back, in place, what requests cannot change, and complete the rest. Gives what differs then, where that is known."""
        endpoint, old_meta = self.endpoint, old["metadata"]
        if new:
            meta = metadata.metadata_of(new)
            self._take_revision(entry, meta)
            metadata.carry_over(meta, old_meta)
        # What is carried over from an object of another version had its defaults filled in by that version's schema.
        self._plain = entry.value.startswith(endpoint.resource.stored_head) and endpoint.is_plain(new)
        if self._plain and self.applied is not None:
            self._plain = endpoint.is_clean(new)
        await run_in_thread_if(self._long, endpoint.prepare, new, old)
        if self.applied is not None and not endpoint.subresource and self.applied.changes_content(new):
            new["metadata"]["generation"] = old_meta.get("generation", 0) + 1

    def _take_revision(self, entry: Entry, meta: JsonObject) -> None:
        """What the client has seen is what is there. Raises a `Refusal` (409)."""
        resource = self.endpoint.resource
        if resource.unconditional_update and metadata.names_no_revision(meta):
            meta["resourceVersion"] = str(entry.revision)
        else:
            metadata.check_revision(meta, entry.revision, resource.group_resource, self.request.name, self.store.kube)

    async def _judge(self, new: JsonObject, old: JsonObject) -> None:
        """Raises a `Refusal` (422) for a new object that is not valid."""
        endpoint, request = self.endpoint, self.request
        found = await check_change(endpoint, new, old, request.warnings)
        if found := found or endpoint.check_references(request, new, old):
            raise invalid(endpoint.told_as(new), new["metadata"].get("name") or "", found, self.store.kube)
        request.warnings += await run_in_thread_if(self._long, endpoint.warnings, new, old)
