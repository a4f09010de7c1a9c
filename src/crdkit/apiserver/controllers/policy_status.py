"""The controller that writes ``status.typeChecking`` of ValidatingAdmissionPolicies."""

from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.offload import run_in_thread
from crdkit.apimachinery.scheme.kinds import VALIDATING_POLICY
from crdkit.apiserver.controllers.client import controller_user, ignore_concurrent_changes
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.storage.types import Event

_MANAGER: Final = "validatingadmissionpolicy-status"
_USER: Final = controller_user(f"{_MANAGER}-controller")


class PolicyStatusController(Controller):
    """Type-checks each generation of a policy once, against the kinds that are served at that time."""

    prefix = VALIDATING_POLICY.prefix

    @override
    def on_event(self, event: Event) -> None:
        self.queue.add(event.key)

    @override
    async def reconcile(self, key: str) -> None:
        if (entry := self.cache.get(key)) is None:
            return
        policy, registry = json.decode(entry.value), self.registry
        generation = policy["metadata"].get("generation", 0)
        if policy.get("status", {}).get("observedGeneration", 0) >= generation:
            return
        from crdkit.apiserver.resources.admissionregistration.type_checking import TypeChecker  # noqa: PLC0415 (start-up time)

        checker = TypeChecker(registry.kinds(), registry.crds.served(), registry.kube)
        warnings = await run_in_thread(checker.expression_warnings, policy["spec"])
        metadata = {"name": policy["metadata"]["name"], "resourceVersion": str(entry.revision)}
        type_checking = {"expressionWarnings": warnings} if warnings else {}
        config = {"metadata": metadata, "status": {"observedGeneration": generation, "typeChecking": type_checking}}
        with ignore_concurrent_changes():
            await self.client.apply(VALIDATING_POLICY, config, _USER, _MANAGER, "status")
