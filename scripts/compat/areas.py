"""The areas of the recorded cases, and how a server is set up for each."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final


@dataclass(frozen=True)
class Area:
    """A directory of cases, which share one server unless ``has_own_servers`` is set."""

    covers: str
    flags: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The further flags of both kube-apiserver and crdkit, by the first version that takes them."""
    controllers: tuple[str, ...] = ()
    """The controllers that kube-controller-manager runs. Without any, it is not started."""
    has_own_servers: bool = False
    """Whether each case starts a server with its own flags. For crdkit, that is the stand-in for kube-apiserver."""

    def flags_for(self, kube: str) -> tuple[str, ...]:
        """Return the server's flags for a version such as ``1.37``."""
        earlier = [version for version in self.flags if version <= kube]
        return self.flags[max(earlier)] if earlier else ()


_ALL_APIS: Final = "--runtime-config=api/all=true"
_GATES: Final = (
    _ALL_APIS,
    "--feature-gates=MutatingAdmissionPolicy=true,HostnameOverride=true,EnvFiles=true,ContainerRestartRules=true",
    "--feature-gates=ImageVolume=true,HPAConfigurableTolerance=true,RelaxedServiceNameValidation=true",
    "--feature-gates=StrictIPCIDRValidation=true,MaxUnavailableStatefulSet=true,PodLevelResources=false",
    "--feature-gates=DRAExtendedResource=true,DRADeviceTaints=true,DRAConsumableCapacity=true",
    "--feature-gates=DRAPartitionableDevices=true,DRADeviceBindingConditions=true",
)
_NO_POD_LEVEL_RESIZE: Final = "--feature-gates=InPlacePodLevelResourcesVerticalScaling=false"
_MIGRATION: Final = (
    "--runtime-config=storagemigration.k8s.io/v1beta1=true",
    "--feature-gates=StorageVersionMigrator=true",
)
_BASIC_CONTROLLERS: Final = ("namespace-controller", "garbage-collector-controller", "serviceaccount-controller")

AREAS: Final = {
    "bootstrap": Area("The discovery, roles, bindings and other objects of a new server"),
    "basics": Area("A first CRD and custom resource"),
    "definitions": Area("CRD validation, names, conditions, updates and deletion"),
    "schemas": Area("Which schemas a CRD may have"),
    "values": Area("Decoding, pruning, defaulting and validation of custom resources"),
    "rules": Area("CEL compilation, cost, evaluation, transition rules and ratcheting"),
    "objects": Area("Verbs, generation, status, scale, tables, selectors, pagination, watch and deletion"),
    "apply": Area("managedFields, server-side apply and patches"),
    "versions": Area("Multiple versions, conversion webhooks, deprecation and stored versions"),
    "admission": Area("Admission webhooks and policies"),
    "protocol": Area(
        "Discovery, OpenAPI, content negotiation, errors, authentication and RBAC",
        {"1.33": ("--api-audiences=https://localhost",)},
    ),
    "kubectl": Area("kubectl's output"),
    "controllers": Area(
        "Namespaces, garbage collection, storage migration and built-in kinds",
        {"1.35": _MIGRATION},
        (*_BASIC_CONTROLLERS, "storage-version-migrator-controller"),
    ),
    "kinds": Area("Workload, network, storage and policy kinds"),
    "gates": Area(
        "Feature gates and optional APIs",
        {
            "1.33": (
                _ALL_APIS,
                "--feature-gates=DynamicResourceAllocation=true,MutatingAdmissionPolicy=true,VolumeAttributesClass=true",
            ),
            "1.34": _GATES,
            "1.36": (*_GATES, _NO_POD_LEVEL_RESIZE),
            "1.37": (
                *_GATES,
                _NO_POD_LEVEL_RESIZE,
                "--feature-gates=PodLevelResourcesFixDefaulting=false,PodLevelResourcesFixKubeletQOSClass=false",
            ),
            "1.38": (_ALL_APIS,),
        },
    ),
    "plugins": Area(
        "Admission plugins, APIServices and the status of policies",
        {"1.33": ("--enable-admission-plugins=OwnerReferencesPermissionEnforcement",)},
        (*_BASIC_CONTROLLERS, "validatingadmissionpolicy-status-controller"),
    ),
    "flags": Area("kube-apiserver's flags and configuration files", has_own_servers=True),
}
