"""The write pipeline: the stages between a request and the object to store, in kube-apiserver's order.

Create, update, patch, server-side apply, subresources and offline validation all run `prepare_write`. They differ in
the ``build`` function and the endpoint that they pass. `crdkit.registry.store` commits the result.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TypeAlias

from crdkit.meta.errors import FieldError
from crdkit.meta.status import invalid
from crdkit.meta.types import JsonObject
from crdkit.registry import metadata
from crdkit.registry.admission import AdmissionChain, RequestAdmission
from crdkit.registry.context import WriteContext
from crdkit.registry.resource import Endpoint
from crdkit.registry.strategy import Strategy

Build: TypeAlias = Callable[[WriteContext, JsonObject | None], Awaitable[JsonObject]]
"""A verb's own stage: decode, patch or apply; prune and default; update managedFields. It receives the old object."""


async def prepare_write(
    ctx: WriteContext, endpoint: Endpoint, build: Build, old: JsonObject | None, chain: AdmissionChain
) -> JsonObject:
    """Return the object to store. ``old`` is the stored object, or None on create. Raises `StatusError`."""
    strategy = endpoint.strategy
    admission = RequestAdmission(chain, ctx, endpoint, old)

    new = await build(ctx, old)
    if old is None:
        strategy.check_create_allowed(ctx, new["metadata"].get("name") or ctx.request.name)
    new = await admission.mutate(new)
    if old is not None:
        new = endpoint.merge_view(new, old)
    await strategy.authorize(ctx, new, old)
    _set_system_fields(ctx, strategy, new, old)
    await strategy.begin_write(ctx, new, old)
    await ctx.run(strategy.prepare, ctx, new, old)
    await ctx.run(_validate, ctx, strategy, new, old)
    _reject_if_invalid(strategy, new, strategy.validate_references(ctx, new, old))
    ctx.request.warnings += await ctx.run(lambda: list(strategy.warnings(new, old)))
    await admission.validate(new)
    return new


def _set_system_fields(ctx: WriteContext, strategy: Strategy, new: JsonObject, old: JsonObject | None) -> None:
    """Assign a new object's identity, or check an update's resourceVersion and restore the fields it cannot change."""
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
    _reject_if_invalid(strategy, new, [*ctx.metadata_errors, *strategy.validate(ctx, new, old)])


def _reject_if_invalid(strategy: Strategy, obj: JsonObject, errors: list[FieldError]) -> None:
    if errors:
        raise invalid(strategy.error_group_kind(obj), obj["metadata"].get("name") or "", errors, strategy.kube)
