"""The OwnerReferencesPermissionEnforcement admission plugin.

See https://kubernetes.io/docs/reference/access-authn-authz/admission-controllers/.
"""

from typing import Final, override

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.attributes import RequestAttributes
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
        owners, previous = ((obj and obj["metadata"].get("ownerReferences")) or [] for obj in (new, old))
        info, request, authorize = ctx.info, ctx.request, self.cluster.access_control.authorizer.authorize
        if owners == previous or (info.group, info.plural, request.subresource) == ("", "pods", "status"):
            return

        async def require(permission: RequestAttributes, detail: str) -> None:
            if not (decision := await authorize(request.user, permission)).allowed:
                raise rejection(ctx, new, f"{detail}: {decision.reason}, {decision.error or '<nil>'}")

        if old is not None:
            target = (info.group, info.plural, request.namespace, request.name, request.subresource, info.version)
            detail = "cannot set an ownerRef on a resource you can't delete"
            await require(RequestAttributes("delete", *target), detail)
        blocked = {owner["uid"] for owner in previous if owner.get("blockOwnerDeletion")}
        added = [owner for owner in owners if owner.get("blockOwnerDeletion") and owner["uid"] not in blocked]
        if not added or (await authorize(request.user, _FINALIZE_ANYTHING)).allowed:
            return
        async for owner in time_sliced(added):
            await require(
                self._finalizers_of(ctx, new, owner),
                "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on",
            )

    def _finalizers_of(self, ctx: WriteContext, obj: JsonObject, owner: JsonObject) -> RequestAttributes:
        api_version, kind = owner["apiVersion"], owner["kind"]
        if (info := self.cluster.resolve_kind(api_version, kind)) is None:
            detail = (
                f"cannot set blockOwnerDeletion in this case because cannot find RESTMapping for APIVersion"
                f" {api_version} Kind {kind}: no matches for kind {quote(kind)} in version {quote(api_version)}"
            )
            raise rejection(ctx, obj, detail)
        namespace = ctx.request.namespace if info.namespaced else ""
        return RequestAttributes(
            "update", info.group, info.plural, namespace, owner["name"], "finalizers", info.version
        )
