"""The write pipeline: the steps from a request to the object to store, in the order that kube-apiserver runs them.

Create, update, patch, server-side apply, subresources and offline validation all call `prepare_write`. Each passes
its own function to produce the new object; admission and validation are shared. `store` commits the result.
"""

from collections.abc import Awaitable, Callable

from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.status import StatusError, invalid
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.sent_values import for_messages
from crdkit.apiserver.managedfields.manager import ignore_timestamp_changes
from crdkit.apiserver.registry import metadata
from crdkit.apiserver.registry.admission import AdmissionChain, RequestAdmission
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.permissions import note_owner_needs
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.strategy import Strategy
from crdkit.apiserver.trace.decisions import is_recording, note_name, note_rejected_update

type Build = Callable[[WriteContext, JsonObject | None], Awaitable[JsonObject]]
"""Builds the new object from the old one: decodes, patches or applies, prunes, defaults and updates managedFields."""


async def prepare_write(
    ctx: WriteContext, endpoint: Endpoint, build: Build, old: JsonObject | None, chain: AdmissionChain
) -> JsonObject:
    """Run a write through admission and validation, and return the object to store.

    ``build`` produces the new object from the request, by decoding the body or applying a patch. ``old`` is the
    stored object, or None on create. Raises `StatusError` if any step rejects the write.
    """
    strategy = endpoint.resource.main.strategy if old is None and endpoint.subresource else endpoint.strategy
    admission = RequestAdmission(chain, ctx, endpoint, old)

    new = await build(ctx, old)
    if old is None:
        note_name(new["metadata"])
        strategy.check_create_allowed(ctx, new["metadata"].get("name") or ctx.request.name)
    try:
        new = await admission.mutate(new)
        if old is not None:
            new = endpoint.merge_view(new, old)
        await strategy.authorize(ctx, new, old)
        _set_system_fields(ctx, strategy, new, old)
        await strategy.begin_write(ctx, new, old)
        await ctx.run(strategy.prepare, ctx, new, old)
        await ctx.run(_validate, ctx, strategy, new, old)
        _reject_if_invalid(strategy, new, await strategy.validate_references(ctx, new, old))
        ctx.request.warnings += await ctx.run(lambda: list(strategy.warnings(new, old)))
        if old is not None and (ctx.applied is None or not ctx.applied.forces_update(new)):
            await ctx.run(ignore_timestamp_changes, new, old)
        if is_recording():
            note_owner_needs(ctx, new, old)
        await admission.validate(new)
    except StatusError:
        if old is not None and is_recording() and not endpoint.has_own_kind:  # ``new`` may still be a Scale.
            await ctx.run(note_rejected_update, old, new)
        raise
    return new


def _set_system_fields(ctx: WriteContext, strategy: Strategy, new: JsonObject, old: JsonObject | None) -> None:
    """Set the metadata of ``new`` that the server controls.

    On create, that is the UID, the creationTimestamp and a name from generateName. On update, such fields are copied
    from ``old``, and `StatusError` is raised if the resourceVersion is stale or is required but missing.
    """
    meta = metadata.metadata_of(new)
    if old is None:
        metadata.fill_system_fields(meta)
        ctx.has_generate_name = bool(meta.get("generateName"))
        if ctx.has_generate_name and not meta.get("name"):
            meta["name"] = metadata.generate_name(meta["generateName"])
            ctx.generated_name = True
        return
    if strategy.allow_unconditional_update and not metadata.has_resource_version(meta):
        meta["resourceVersion"] = old["metadata"]["resourceVersion"]
    metadata.check_resource_version(meta, old["metadata"], ctx.info)
    metadata.copy_system_fields(meta, old["metadata"])


def _validate(ctx: WriteContext, strategy: Strategy, new: JsonObject, old: JsonObject | None) -> None:
    """Run the metadata checks that all updates share, then the kind's validation."""
    if old is not None:
        ctx.metadata_errors = metadata.validate_update(new["metadata"], old["metadata"], ctx.info)
    found = strategy.validate(ctx, new, old)
    if found and ctx.request.sent_values:
        # Empty values must not change which errors there are, but only the values that these show.
        reworded = strategy.validate(ctx, for_messages(new, ctx.request.sent_values), old)
        if [error.path for error in reworded] == [error.path for error in found]:
            found = reworded
    _reject_if_invalid(strategy, new, [*ctx.metadata_errors, *found])


def _reject_if_invalid(strategy: Strategy, obj: JsonObject, errors: list[FieldError]) -> None:
    if errors:
        name = obj["metadata"].get("name") or ""
        raise invalid(strategy.error_group_kind(obj), name, strategy.arrange_errors(errors), strategy.kube)
