"""Takes the place of the NodeRestriction plugin, which examines only the writes of kubelets."""

from typing import Final, override

from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import WriteContext

_SIMULATED_KUBELET: Final = "kubelet"
"""Its user agent. That of a real kubelet has a version too."""


class NodeRestriction(AdmissionPlugin):
    """Fails every write by a node that the real plugin would examine.

    The status is 501 rather than 403, so that a test which expects the plugin to forbid a write does not pass either.
    """

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        await self.validate_delete(ctx)

    @override
    async def validate_delete(self, ctx: WriteContext) -> None:
        user = ctx.request.user
        is_simulated = self.cluster.options["simulate"] and ctx.request.user_agent == _SIMULATED_KUBELET
        if user.name.startswith("system:node:") and "system:nodes" in user.groups and not is_simulated:
            message = f"crdkit does not implement NodeRestriction, which would examine this request of {user.name}"
            raise StatusError(failure(501, "", message))
