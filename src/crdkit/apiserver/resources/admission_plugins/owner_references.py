"""The OwnerReferencesPermissionEnforcement admission plugin.

See https://kubernetes.io/docs/reference/access-authn-authz/admission-controllers/.
"""

from typing import Final, override

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.registry import permissions
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.admission_plugins.common import rejection

_FINALIZE_ANYTHING: Final = RequestAttributes("update", "*", "*", name="*", subresource="finalizers")


class OwnerReferencesPermissionEnforcement(AdmissionPlugin):
    """Keeps users from causing or delaying, through ownerReferences, a deletion that they have no permission for.

    Changing an object's owners needs ``delete`` on the object. Setting blockOwnerDeletion needs ``update`` on the
    owner's ``finalizers`` subresource.
    """

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        user, authorize = ctx.request.user, self.cluster.access_control.authorizer.authorize

        async def require(permission: RequestAttributes, detail: str) -> None:
            if not (decision := await authorize(user, permission)).allowed:
                raise rejection(ctx, new, f"{detail}: {decision.reason}, {decision.error or '<nil>'}")

        if deletion := permissions.permission_to_change_owners(ctx, new, old):
            await require(deletion, "cannot set an ownerRef on a resource you can't delete")
        blocked = permissions.newly_blocked_owners(ctx, new, old)
        if not blocked or (await authorize(user, _FINALIZE_ANYTHING)).allowed:
            return
        async for owner in time_sliced(blocked):
            if (blocking := permissions.permission_to_block(ctx, owner)) is None:
                raise rejection(ctx, new, _unknown_kind(owner["apiVersion"], owner["kind"]))
            await require(
                blocking,
                "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on",
            )


def _unknown_kind(api_version: str, kind: str) -> str:
    return (
        f"cannot set blockOwnerDeletion in this case because cannot find RESTMapping for APIVersion"
        f" {api_version} Kind {kind}: no matches for kind {quote(kind)} in version {quote(api_version)}"
    )
