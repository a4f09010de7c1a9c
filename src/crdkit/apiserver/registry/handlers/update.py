"""Handles PUT requests, which replace an object or subresource."""

from dataclasses import replace

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.offload import run_in_thread_if
from crdkit.apimachinery.meta.status import StatusError, conflict, not_found
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry import field_management, limits, metadata
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.handlers.create import check_create_on_update
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.options import WriteOptions, write_options
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.store import Store


async def update(store: Store, endpoint: Endpoint, request: Request) -> Response:
    """Replace an object or subresource with the request body. Raises `StatusError`."""
    options = write_options(request, store.kube)
    use_thread = limits.needs_thread(request, default_growth=endpoint.resource.default_growth())
    # A bad body is rejected before the stored object is read. The pipeline modifies it, so a retry decodes it again.
    unused = [await run_in_thread_if(use_thread, _decode, endpoint, request, options)]

    async def build(ctx: WriteContext, old: JsonObject | None) -> JsonObject:
        view = unused.pop() if unused else await ctx.run(_decode, endpoint, replace(request, warnings=[]), options)
        is_not_found = old is None and not _may_create(endpoint)
        if not (is_not_found and store.kube.has(Feature.NOT_FOUND_BEFORE_UID_CHECK)):
            _check_uid(ctx, view, old)
        if is_not_found:
            raise not_found(ctx.info.group_resource, request.name)
        if old is None:
            await check_create_on_update(store, ctx, view)
        await field_management.track_write(ctx, endpoint, view, old)
        return view

    return await store.write(endpoint, request, options, build)


def _may_create(endpoint: Endpoint) -> bool:
    if endpoint.subresource and not endpoint.strategy.status_write_creates:
        return False
    return endpoint.resource.main.strategy.allow_create_on_update


def _decode(endpoint: Endpoint, request: Request, options: WriteOptions) -> JsonObject:
    view = endpoint.codec.decode_request(request, options)
    meta = metadata.metadata_of(view)
    metadata.ensure_matches_url(meta, endpoint.resource.info, request)
    metadata.check_path_segment(request.name)
    metadata.dedupe_owner_references(meta, request.warnings)
    return view


def _check_uid(ctx: WriteContext, view: JsonObject, old: JsonObject | None) -> None:
    """Raise `StatusError` (409) if ``view``, the object in a PUT, has a UID other than the stored object's."""
    expected, actual = view["metadata"].get("uid"), old["metadata"].get("uid", "") if old else ""
    if expected and expected != actual:
        raise storage_conflict(ctx.info, ctx.request.namespace, ctx.request.name, ("UID", expected, actual))


def storage_conflict(info: ResourceInfo, namespace: str, name: str, mismatch: tuple[str, str, str]) -> StatusError:
    """Return the 409 error for an update whose precondition failed, in the wording of kube-apiserver's storage.

    ``mismatch`` describes the precondition, such as ``("UID", expected, actual)``.
    """
    field, expected, actual = mismatch
    key = info.key(namespace, name)
    if info.kube.has(Feature.OBJECTS_READ_FROM_CACHE):  # The keys of the cache have no prefix.
        key = key.removeprefix("/registry")
    return conflict(
        info.group_resource,
        name,
        f"StorageError: invalid object, Code: 4, Key: {key}, ResourceVersion: 0, "
        f"AdditionalErrorMsg: Precondition failed: {field} in precondition: {expected}, "
        f"{field} in object meta: {actual}",
    )
