"""Handles POST requests that create an object."""

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import internal_error
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import forbidden_error
from crdkit.apiserver.registry import field_management, metadata
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.options import write_options
from crdkit.apiserver.registry.permissions import authorize_any
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.trace.decisions import note_denial
from crdkit.apiserver.trace.entries import Denial


async def create(store: Store, endpoint: Endpoint, request: Request) -> Response:
    """Create the object in the request body. Raises `StatusError`."""

    async def build(ctx: WriteContext, _old: JsonObject | None) -> JsonObject:
        return await decode_new_object(ctx, endpoint)

    return await store.write(endpoint, request, write_options(request, store.kube), build)


async def decode_new_object(ctx: WriteContext, endpoint: Endpoint) -> JsonObject:
    """Decode the body of a POST and return the object, with managedFields set for the client's field manager.

    Metadata that only the server may set, such as the UID and creationTimestamp, is removed. Raises `StatusError`.
    """
    obj = await ctx.run(endpoint.codec.decode_request, ctx.request, ctx.options)
    meta = metadata.metadata_of(obj)
    if not endpoint.subresource:  # In a POST to a subresource such as /binding, the UID is a precondition.
        metadata.wipe_system_fields(meta)
    metadata.ensure_namespace(meta, ctx.info, ctx.request.namespace)
    metadata.dedupe_owner_references(meta, ctx.request.warnings)
    await field_management.track_write(ctx, endpoint, obj, None)
    return obj


async def check_create_on_update(store: Store, ctx: WriteContext, obj: JsonObject) -> None:
    """Check that a PUT or server-side apply may create the missing object ``obj``, and prepare it for storage.

    Raises `StatusError` if the user lacks the ``create`` permission or the resourceVersion is malformed. The
    preparation removes the metadata that only the server may set. Before 1.37, it removes only ``selfLink``, which a
    dry run keeps.
    """
    info, request = ctx.info, ctx.request
    attributes = RequestAttributes(
        "create", info.group, info.plural, request.namespace, request.name, request.subresource, version=info.version
    )
    authorizer = store.cluster.access_control.authorizer
    decision = await authorize_any(authorizer, request.user, [attributes], "to create the missing object")
    if not decision.allowed:
        if decision.error:
            raise internal_error(decision.error)
        note_denial(Denial(attributes.verb, decision.reason))
        raise forbidden_error(request.user, attributes, decision)
    metadata.revision_of(obj["metadata"])  # Any resourceVersion is accepted, provided that it parses.
    if store.kube.has(Feature.CREATE_ON_UPDATE_WIPES_METADATA):
        metadata.wipe_system_fields(obj["metadata"])
    elif not ctx.options.dry_run:
        obj["metadata"].pop("selfLink", None)
