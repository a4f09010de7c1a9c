"""The permissions that a write needs besides the one for its own verb. A trace gets them, for the check of a Role."""

from collections.abc import Sequence

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import Authorizer, Decision
from crdkit.apiserver.auth.rules import Need
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.trace.decisions import note_needs


async def authorize_any(
    authorizer: Authorizer, user: User, choices: Sequence[RequestAttributes], reason: str
) -> Decision:
    """Return the decision on the first choice that is allowed, or else on the first. ``reason`` is that of a `Need`."""
    decisions = []
    for choice in choices:
        decisions.append(await authorizer.authorize(user, choice))
        if decisions[-1].allowed:
            note_needs([Need.of(choice, reason)])
            return decisions[-1]
    note_needs([Need.of(choices[0], reason)])
    return decisions[0]


def permission_to_change_owners(ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> RequestAttributes | None:
    """Return the permission to delete an object if an update changes its owners, which can cause that."""
    info, request = ctx.info, ctx.request
    if old is None or _owners(ctx, new) == _owners(ctx, old):
        return None
    target = info.group, info.plural, request.namespace, request.name, request.subresource, info.version
    return RequestAttributes("delete", *target)


def newly_blocked_owners(ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[JsonObject]:
    """Return the ownerReferences for which a write sets blockOwnerDeletion."""
    blocked = {owner["uid"] for owner in _owners(ctx, old) if owner.get("blockOwnerDeletion")}
    return [owner for owner in _owners(ctx, new) if owner.get("blockOwnerDeletion") and owner["uid"] not in blocked]


def permission_to_block(ctx: WriteContext, owner: JsonObject) -> RequestAttributes | None:
    """Return the permission to update the finalizers of an owner, or None if its kind is not served."""
    if ctx.cluster is None or (info := ctx.cluster.resolve_kind(owner["apiVersion"], owner["kind"])) is None:
        return None
    namespace = ctx.request.namespace if info.namespaced else ""
    return RequestAttributes("update", info.group, info.plural, namespace, owner["name"], "finalizers", info.version)


def note_owner_needs(ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
    """Record what OwnerReferencesPermissionEnforcement demands, even if it is off. OpenShift, for one, turns it on."""
    plugin = "with the admission plugin OwnerReferencesPermissionEnforcement"
    if deletion := permission_to_change_owners(ctx, new, old):
        note_needs([Need.of(deletion, f"to change ownerReferences, {plugin}")])
    if blocked := newly_blocked_owners(ctx, new, old):
        blocking = filter(None, (permission_to_block(ctx, owner) for owner in blocked))
        note_needs(Need.of(permission, f"to set blockOwnerDeletion, {plugin}") for permission in blocking)


def _owners(ctx: WriteContext, obj: JsonObject | None) -> list[JsonObject]:
    is_exempt = (ctx.info.group, ctx.info.plural, ctx.request.subresource) == ("", "pods", "status")
    return [] if obj is None or is_exempt else obj["metadata"].get("ownerReferences") or []
