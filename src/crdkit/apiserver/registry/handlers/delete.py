"""The delete and deletecollection verbs. An object with finalizers or a grace period is only marked as terminating."""

from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import StatusError, not_found, unknown
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.registry import metadata
from crdkit.apiserver.registry.admission import RequestAdmission
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.delete_options import DeleteOptions, delete_options
from crdkit.apiserver.registry.handlers import listing
from crdkit.apiserver.registry.handlers.unsafe_delete import delete_unreadable
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.options import WriteOptions
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Endpoint, Resource
from crdkit.apiserver.registry.responses import response_formats
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.registry.strategy import Strategy
from crdkit.apiserver.storage.types import Conflict, Entry

_MAX_GRACE_SECONDS: Final = 2**63 // 10**9
"""The longest Go duration. Longer periods would not give a valid timestamp."""


class Deletion(NamedTuple):
    """The result of deleting one object."""

    obj: JsonObject
    entry: Entry
    """The object's latest storage entry. If the object was removed, the entry has the revision of the removal."""
    removed: bool
    """False if the object remains in storage as terminating."""


async def delete(store: Store, endpoint: Endpoint, request: Request) -> Response:
    """Delete one object. Raises `StatusError`."""
    resource = endpoint.resource
    options = await delete_options(request, store.kube)
    if options.is_unsafe:
        return await delete_unreadable(store, resource, request, dry_run=options.dry_run)
    request.warnings += endpoint.strategy.deletion_warnings(options)
    metadata.check_path_segment(request.name)
    key = resource.info.key(request.namespace, request.name)
    obj, entry, removed = await delete_entry(store, resource, key, options, request=request)
    if removed and not endpoint.strategy.return_deleted_object:
        response_formats.include_object_policy(request, store.kube)  # Validated even though the response is a Status.
        return Response(200, json.encode(_success_status(resource.info, obj["metadata"], entry.revision)))
    code = 202 if options.orphan_dependents is False and not removed else 200
    if not removed and not options.dry_run:
        return Response(code, await response_formats.render_entry(endpoint, request, entry))
    served = await resource.reencode((await resource.encode(obj)).data)
    return Response(code, response_formats.render_unstored(endpoint, request, served, entry.revision))


async def delete_collection(store: Store, endpoint: Endpoint, request: Request) -> Response:
    """Delete every object that matches the request's selectors, and return them as they were before deletion.

    Raises `StatusError` at the first object that cannot be deleted.
    """
    resource = endpoint.resource
    list_options = listing.with_exact_match(await listing.parse_options(store, resource, request))
    options = await delete_options(request, store.kube)
    request.warnings += endpoint.strategy.deletion_warnings(options)
    entries, list_meta = await listing.select(store, resource, request, list_options)
    await resource.prefetch(entries)
    async for entry in time_sliced(entries):
        try:
            await delete_entry(store, resource, entry.key, options, request=request)
        except StatusError as error:
            if error.status.get("reason") != "NotFound":
                raise
    return Response(200, await response_formats.render_list(endpoint, request, entries, list_meta))


async def delete_entry(
    store: Store, resource: Resource, key: str, options: DeleteOptions, *, request: Request | None = None
) -> Deletion:
    """Delete the object at a storage key, or mark it as terminating if it has finalizers or a grace period.

    ``key`` looks like ``/registry/pods/default/web``. Admission runs only if a client's ``request`` is given. Raises
    `StatusError`, or `ResourceChanged` if the object's CRD changed in the meantime.
    """
    entry = store.cache.get(key)
    while entry is not None:
        try:
            deletion = await _attempt(store, resource, entry, options, request)
        except Conflict as error:
            entry = error.current
            continue
        if request is not None:
            request.changed |= deletion.entry.revision != entry.revision
        return deletion
    raise not_found(resource.info.group_resource, resource.info.split_key(key)[1])


async def _attempt(
    store: Store, resource: Resource, entry: Entry, options: DeleteOptions, request: Request | None
) -> Deletion:
    strategy = resource.main.strategy
    obj = await _read_for_deletion(resource, entry, dry_run=options.dry_run)
    strategy.check_delete_preconditions(obj["metadata"], options)
    graceful = _mark_for_grace_period(strategy, obj, options)
    if graceful is obj:  # The grace period continues, so there is nothing to admit or to store.
        return Deletion(obj, entry, removed=False)
    in_collection = request is not None and request.verb == "deletecollection"
    if graceful is not None and not in_collection:
        period = graceful["metadata"]["deletionGracePeriodSeconds"]
        options = replace(options, fields=options.fields | {"gracePeriodSeconds": period})
    if request is not None:
        strategy.check_delete_allowed(obj["metadata"]["name"])
        ctx = WriteContext(resource.info, request, WriteOptions(dry_run=options.dry_run), store.cluster)
        await RequestAdmission(store.admission, ctx, resource.main, obj).admit_delete(options)
    # In kube-apiserver, deletecollection bypasses a kind's own Delete method.
    terminating = None if in_collection else strategy.begin_deletion(obj, options)
    terminating = terminating or graceful or _mark_for_finalizers(strategy, obj, options)
    if terminating is None:
        if not options.dry_run:
            entry = Entry(entry.key, entry.value, await store.remove(resource, entry, obj))
        return Deletion(obj, entry, removed=True)
    if not options.dry_run and (encoded := await resource.encode(terminating)).data != entry.value:
        canonical = resource.serializations.is_canonical(entry) and not resource.uses_webhook
        entry = await store.put(resource, entry.key, encoded, entry.revision, canonical=canonical, is_for_deletion=True)
    # Even with a grace period of zero, watchers see a MODIFIED event before the DELETED event.
    removed = graceful is not None and strategy.should_delete_during_update(graceful, graceful)
    if removed and not options.dry_run:
        entry = await _remove_terminating(store, resource, entry, terminating)
    return Deletion(terminating, entry, removed)


async def _read_for_deletion(resource: Resource, entry: Entry, *, dry_run: bool) -> JsonObject:
    """Read a stored object, with the webhook calls of a deletion on kube-apiserver. Raises `StatusError`."""
    if resource.may_be_unreadable(entry):
        await resource.require_readable(entry, refresh=not resource.reads_objects_from_cache)
    obj = await resource.read(entry)
    health = resource.cache_health
    if health and health.converts_writes and resource.reads_objects_from_cache and not dry_run:
        try:  # kube-apiserver encodes the cached object for storage, although it then deletes it.
            await resource.convert(deep_copy(obj), resource.info.stored_api_version)
        except ConversionFailed as error:
            raise unknown(str(error)) from error
    return obj


async def _remove_terminating(store: Store, resource: Resource, entry: Entry, obj: JsonObject) -> Entry:
    """Remove an object that this request has just marked as terminating, and return its last storage entry.

    Another client's update may remove the object first. That counts as success, because a retry could delete a new
    object of the same name. Raises `Conflict` if the object has changed but still exists.
    """
    try:
        return Entry(entry.key, entry.value, await store.remove(resource, entry, obj))
    except Conflict as error:
        current_uid = error.current and json.decode(error.current.value)["metadata"].get("uid")
        if current_uid == obj["metadata"].get("uid"):
            raise
        return entry


def _mark_for_grace_period(strategy: Strategy, obj: JsonObject, options: DeleteOptions) -> JsonObject | None:
    """Return an object that terminates gracefully, such as a Pod, with its deletionTimestamp and grace period set.

    A repeated deletion can only shorten the period. Returns a modified copy, ``obj`` itself if its period stays as
    it is, or None if the kind has no graceful deletion or the object's grace period is already 0.
    """
    meta = dict(obj["metadata"])
    requested = options.fields.get("gracePeriodSeconds")
    if requested is not None and requested < 0:
        requested = 1
    period = strategy.grace_period(obj, requested)
    # An object created by server-side apply can have either deletion field without the other.
    current = (meta.get("deletionGracePeriodSeconds") or 0) if meta.get("deletionTimestamp") else None
    if period is None or current == 0:
        return None
    now = datetime.fromisoformat(time.now())
    if current is None:
        deadline = now + _duration(period)
        if meta.get("generation"):
            meta["generation"] += 1
    elif requested is None or requested >= current:
        return obj
    else:
        deadline = datetime.fromisoformat(meta["deletionTimestamp"]) - _duration(current) + _duration(requested)
        period = requested if deadline >= now else min(requested, 1)
    meta["deletionTimestamp"] = f"{max(deadline, now):%Y-%m-%dT%H:%M:%SZ}"
    meta["deletionGracePeriodSeconds"] = period
    if finalizers := strategy.deletion_finalizers(meta.pop("finalizers", []), options):
        meta["finalizers"] = finalizers
    return obj | {"metadata": meta}


def _duration(seconds: int) -> timedelta:
    return timedelta(seconds=min(seconds, _MAX_GRACE_SECONDS))


def _mark_for_finalizers(strategy: Strategy, obj: JsonObject, options: DeleteOptions) -> JsonObject | None:
    """Set the deletionTimestamp of an object whose deletion must wait for finalizers, and return the object.

    Returns None if there are no finalizers to wait for.
    """
    meta = obj["metadata"]
    current = meta.get("finalizers") or []
    finalizers = strategy.deletion_finalizers(current, options)
    if not finalizers:
        return None
    if set(finalizers) != set(current):
        meta["finalizers"] = finalizers
    if meta.get("deletionTimestamp") is None:
        meta["deletionTimestamp"] = time.now()
        if meta.get("generation"):
            meta["generation"] += 1
    meta["deletionGracePeriodSeconds"] = 0
    return obj


def _success_status(info: ResourceInfo, meta: JsonObject, revision: int) -> JsonObject:
    details = {"name": meta["name"], "group": info.group, "kind": info.plural, "uid": meta.get("uid")}
    details = {name: value for name, value in details.items() if value}
    list_meta = {"resourceVersion": str(revision)} if info.kube.has(Feature.DELETION_RESOURCE_VERSION) else {}
    return {"kind": "Status", "apiVersion": "v1", "metadata": list_meta, "status": "Success", "details": details}
