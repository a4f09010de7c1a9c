"""The patch verb: JSON Patch, JSON merge patch, strategic merge patch and server-side apply."""

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.status import GroupResource, StatusError, bad_request, invalid, not_found
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry import field_management, metadata
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.encoding.codec import ObjectDecodeError, apply_field_validation
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH, check_patch_type
from crdkit.apiserver.registry.handlers.apply import build_applied
from crdkit.apiserver.registry.handlers.create import check_create_on_update
from crdkit.apiserver.registry.options import write_options
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.store import Store


async def patch(store: Store, endpoint: Endpoint, request: Request) -> Response:
    """Patch an object or subresource. Raises `StatusError`."""
    patch_type = check_patch_type(request.content_type, endpoint.resource.patch_types)
    options = write_options(request, store.kube, apply=patch_type == APPLY_PATCH)
    metadata.check_path_segment(request.name)
    may_create = patch_type == APPLY_PATCH and (not endpoint.subresource or endpoint.strategy.status_write_creates)

    async def build(ctx: WriteContext, old: JsonObject | None) -> JsonObject:
        if patch_type != APPLY_PATCH and store.kube.has(Feature.PATCH_SYNTAX_CHECKED_FIRST):
            await ctx.run(_check_syntax, request)
        if old is None and not may_create:
            raise not_found(ctx.info.group_resource, request.name)
        if old is None or patch_type == APPLY_PATCH:
            view = await build_applied(ctx, endpoint, old)
        else:
            view = await ctx.run(_patch_view, ctx, endpoint, patch_type, old)
            await field_management.track_write(ctx, endpoint, view, old)
        metadata.dedupe_owner_references(view["metadata"], request.warnings, after_admission=True)
        if old is None:
            await check_create_on_update(store, ctx, view)
        return view

    return await store.write(endpoint, request, options, build)


def _check_syntax(request: Request) -> None:
    """Raise `StatusError` (400) if the body of a patch is not JSON."""
    try:
        bodies.parse_value(request, strict=False)
    except bodies.BodyError as error:
        raise bad_request("invalid JSON patch") from error


def _patch_view(ctx: WriteContext, endpoint: Endpoint, patch_type: str, old: JsonObject) -> JsonObject:
    """Apply the request's patch to a copy of the stored object ``old``, and return it pruned and defaulted.

    For /scale, the patch applies to the object's Scale, and a Scale is returned. Raises `StatusError`.
    """
    original = endpoint.view_for_update(old)

    from crdkit.apiserver.registry.handlers.patchers import PATCHERS  # noqa: PLC0415 (start-up time)

    def invalid_patch(message: str) -> StatusError:
        # Decoding has modified values that the result shares with the patch, so parse the patch again.
        value = PATCHERS[patch_type](ctx, endpoint.codec).error_value(original)
        return invalid(GroupResource("", ""), "", [errors.invalid(ROOT / "patch", value, message)], ctx.info.kube)

    patcher = PATCHERS[patch_type](ctx, endpoint.codec)
    view = patcher.apply(original)
    try:
        unknown_fields = endpoint.codec.decode_patched(view, ctx.request, converted=patcher.uses_converter)
    except ObjectDecodeError as error:
        raise invalid_patch(error.converter_message if patcher.uses_converter else str(error)) from error
    if message := apply_field_validation(patcher.strict_errors + unknown_fields, ctx.request, ctx.options):
        raise invalid_patch(message)
    metadata.ensure_matches_url(metadata.metadata_of(view), ctx.info, ctx.request)
    return view
