"""The admission plugins for CertificateSigningRequests and ClusterTrustBundles."""

from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.status import forbidden
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.auth.user import MASTERS
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.builtin.updates import is_garbage_collection
from crdkit.apiserver.resources.certificates.pem_fields import request_organizations
from crdkit.apiserver.resources.certificates.signers import has_signer_permission

_CLIENT_SIGNER: Final = "kubernetes.io/kube-apiserver-client"


class CertificateApproval(AdmissionPlugin):
    """Lets a user approve or deny a CertificateSigningRequest only with the ``approve`` permission on its signer."""

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        await _require_signer_permission(self.cluster.access_control.authorizer, ctx, new, "approve")


class CertificateSigning(AdmissionPlugin):
    """Lets a user change a CertificateSigningRequest's status only with the ``sign`` permission on its signer."""

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is not None and new["status"] != old["status"]:
            await _require_signer_permission(self.cluster.access_control.authorizer, ctx, new, "sign")


class ClusterTrustBundleAttest(AdmissionPlugin):
    """Lets a user write a signer's ClusterTrustBundle only with the ``attest`` permission on that signer."""

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if "signerName" in new["spec"] and not (old and is_garbage_collection(new, old)):
            await _require_signer_permission(self.cluster.access_control.authorizer, ctx, new, "attest")


class CertificateSubjectRestriction(AdmissionPlugin):
    """Rejects requests for client certificates in the group system:masters."""

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is not None or new["spec"]["signerName"] != _CLIENT_SIGNER:
            return
        if MASTERS in await ctx.run(request_organizations, new["spec"]["request"]):
            detail = f"use of {_CLIENT_SIGNER} signer with {MASTERS} group is not allowed"
            raise forbidden(ctx.info.group_resource, new["metadata"]["name"], detail)


async def _require_signer_permission(authorizer: Authorizer, ctx: WriteContext, obj: JsonObject, verb: str) -> None:
    """Raise `StatusError` (403) unless the user has the permission ``verb`` on an object's signerName."""
    signer = obj["spec"]["signerName"]
    if await has_signer_permission(authorizer, ctx.request.user, verb, signer):
        return
    action = "attest for" if verb == "attest" else f"{verb} requests with"
    detail = f"user not permitted to {action} signerName {fmt.quote(signer)}"
    raise forbidden(ctx.info.group_resource, obj["metadata"]["name"], detail)
