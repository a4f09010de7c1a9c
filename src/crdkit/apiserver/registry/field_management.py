"""Connects writes to `crdkit.apiserver.managedfields`, which records the fields that each field manager has set."""

from typing import Final

from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.sent_values import SentValues
from crdkit.apiserver.managedfields.manager_names import manager_name
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.metadata import set_managed_fields
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.apiserver.registry.strategy import copy_field

APISERVER_MANAGER: Final = "kube-apiserver"
"""The field manager of the API server's own writes."""
CONTROLLER_MANAGER: Final = "kube-controller-manager"
"""The field manager of the built-in controllers."""


async def track_write(ctx: WriteContext, endpoint: Endpoint, new: JsonObject, old: JsonObject | None) -> None:
    """Update the managedFields of ``new`` so that the request's field manager owns the fields that it changed.

    This covers every write except server-side apply. ``old`` is the stored object, or None on create.
    """
    manager = manager_name(ctx.options.field_manager, ctx.request.user_agent)
    stage = update_managed_fields(endpoint, new, old, manager, ctx.request.sent_values if old else None)
    await ctx.run_coroutine(stage)


async def update_managed_fields(
    endpoint: Endpoint, new: JsonObject, old: JsonObject | None, manager: str, sent: SentValues | None = None
) -> None:
    """Set the managedFields of ``new``, attributing its differences from ``old`` to the field manager ``manager``."""
    field_manager = endpoint.codec.field_manager
    view = new if endpoint.has_own_kind else endpoint.codec.to_tracked(new, sent)
    # ``managedFields: []`` requests a reset, but converting the object may have dropped the empty list.
    copy_field(view["metadata"], new["metadata"], "managedFields")
    if old is None and not view["metadata"].get("managedFields"):
        field_manager.create(view, manager, time.now())
    else:
        live = field_manager.empty if old is None else endpoint.view_for_update(old)
        await field_manager.update(live, view, manager, time.now())
    set_managed_fields(new, view["metadata"].get("managedFields"))


async def apply_configuration(
    ctx: WriteContext, endpoint: Endpoint, config: JsonObject, live: JsonObject | None
) -> JsonObject:
    """Merge the server-side apply configuration ``config`` into the ``live`` object and return the result.

    ``live`` is None if the object does not exist yet. The result shares nested values with both inputs. Raises
    `StatusError`, for example on a conflict with another field manager.
    """
    options = ctx.options
    stage = endpoint.codec.field_manager.apply(live, config, options.field_manager, force=options.force, now=time.now())
    return await ctx.run_coroutine(stage)
