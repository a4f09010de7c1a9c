"""The two sets of controllers: the API server's own, and those of kube-controller-manager."""

from crdkit.apimachinery.scheme.kinds import MIGRATION
from crdkit.apiserver.controllers.api_services import APIServiceController
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.controllers.crd_finalizer import CRDFinalizer
from crdkit.apiserver.controllers.crd_status import CRDStatusController
from crdkit.apiserver.controllers.namespaces import DELETION_GRACE_SECONDS, NamespaceController
from crdkit.apiserver.resources.registry import Registry

# ruff: noqa: PLC0415 (the checkers start only the controllers of CRDs, and importing the others would slow them down)


class ControllerSet:
    """Controllers that start and stop together."""

    def __init__(self, *controllers: Controller) -> None:
        self.controllers = list(controllers)

    async def start(self) -> None:
        """Start every controller."""
        for controller in self.controllers:
            await controller.start()

    async def drain(self) -> None:
        """Wait for each controller in turn to empty its work queue, apart from delayed work and retries."""
        for controller in self.controllers:
            await controller.sync()

    async def stop(self) -> None:
        """Stop every controller."""
        for controller in self.controllers:
            await controller.stop()


class CRDControllers(ControllerSet):
    """The controllers of CRDs and APIServices. Every server runs them, through `Registry.start`."""

    def __init__(self, registry: Registry) -> None:
        self._status = CRDStatusController(registry)
        super().__init__(self._status, CRDFinalizer(registry), APIServiceController(registry))

    async def sync(self) -> None:
        """Wait until the status of every CRD is up to date, so that a new CRD is served once its creation returns."""
        await self._status.sync()


class ControllerManager(ControllerSet):
    """Runs crdkit's equivalents of kube-controller-manager's controllers, such as the garbage collector.

    ``grace`` is the number of seconds to wait before emptying a deleted namespace, and ``collection_delay`` before
    deleting the dependents of a deleted owner. ``root_ca`` is the PEM bundle for each namespace's ``kube-root-ca.crt``
    ConfigMap. ``has_kubelet`` leaves the deletion of pods to a kubelet.
    """

    def __init__(
        self,
        registry: Registry,
        *,
        grace: float = DELETION_GRACE_SECONDS,
        collection_delay: float = 0,
        root_ca: str | None = None,
        has_kubelet: bool = False,
    ) -> None:
        from crdkit.apiserver.controllers.garbage_collection.collector import GarbageCollector
        from crdkit.apiserver.controllers.namespace_defaults import NamespaceDefaultsController
        from crdkit.apiserver.controllers.pod_termination import PodTerminationController
        from crdkit.apiserver.controllers.policy_status import PolicyStatusController
        from crdkit.apiserver.controllers.quota_status import QuotaStatusController
        from crdkit.apiserver.controllers.role_aggregation import RoleAggregationController
        from crdkit.apiserver.controllers.storage_migration import StorageMigrationController
        from crdkit.apiserver.controllers.storage_protection import (
            AttributesClassProtectionController,
            ClaimProtectionController,
            PodGroupProtectionController,
            VolumeProtectionController,
        )
        from crdkit.apiserver.controllers.token_secrets import TokenSecretController

        super().__init__(
            NamespaceController(registry, grace=grace),
            RoleAggregationController(registry),
            GarbageCollector(registry, delay=collection_delay),
            NamespaceDefaultsController(registry, root_ca),
            TokenSecretController(registry, root_ca),
            QuotaStatusController(registry),
            PolicyStatusController(registry),
            ClaimProtectionController(registry),
            VolumeProtectionController(registry),
        )
        served = {kind.kind: kind for kind in reversed(registry.kinds())}
        if groups := tuple(served[name] for name in ("PodGroup", "CompositePodGroup") if name in served):
            self.controllers += (PodGroupProtectionController(registry, kind, groups) for kind in groups)
        if registry.find_kind("storage.k8s.io/v1", "VolumeAttributesClass"):
            self.controllers.append(AttributesClassProtectionController(registry))
        if MIGRATION.kind in served:
            self.controllers.append(StorageMigrationController(registry))
        if not has_kubelet:
            self.controllers.append(PodTerminationController(registry))
