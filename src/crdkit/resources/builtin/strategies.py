"""Maps each built-in kind to the module with its defaults and validation, which is imported on first use."""

from __future__ import annotations

import pkgutil
from collections.abc import Mapping
from typing import Final

from crdkit.resources.builtin.strategy import BuiltinStrategy
from crdkit.scheme.kinds import BuiltinKind

STRATEGIES: Final[Mapping[str, Mapping[str, str]]] = {
    "v1": {
        "Binding": "core.pod.subresources.binding",
        "ComponentStatus": "core.component_status",
        "ConfigMap": "core.config_map",
        "Endpoints": "core.service.endpoints",
        "Event": "core.event",
        "LimitRange": "core.quota.limit_range",
        "Namespace": "core.namespace",
        "Node": "core.node",
        "PersistentVolume": "core.volumes.persistent_volume",
        "PersistentVolumeClaim": "core.volumes.claim",
        "Pod": "core.pod.strategy",
        "PodTemplate": "core.pod_template",
        "ReplicationController": "core.replication_controller",
        "ResourceQuota": "core.quota.resource_quota",
        "Secret": "core.secret",
        "Service": "core.service.strategy",
        "ServiceAccount": "core.service_account",
    },
    "admissionregistration.k8s.io/v1": {
        "MutatingAdmissionPolicy": "admissionregistration.strategies",
        "MutatingAdmissionPolicyBinding": "admissionregistration.strategies",
        "MutatingWebhookConfiguration": "admissionregistration.strategies",
        "ValidatingAdmissionPolicy": "admissionregistration.strategies",
        "ValidatingAdmissionPolicyBinding": "admissionregistration.strategies",
        "ValidatingWebhookConfiguration": "admissionregistration.strategies",
    },
    "apiextensions.k8s.io/v1": {
        "CustomResourceDefinition": "apiextensions.custom_resource_definition",
    },
    "apiregistration.k8s.io/v1": {
        "APIService": "apiregistration.api_service",
    },
    "apps/v1": {
        "ControllerRevision": "apps.controller_revision",
        "DaemonSet": "apps.daemon_set",
        "Deployment": "apps.deployment",
        "ReplicaSet": "apps.replica_set",
        "StatefulSet": "apps.stateful_set",
    },
    "authentication.k8s.io/v1": {
        "SelfSubjectReview": "authentication.reviews",
        "TokenReview": "authentication.reviews",
    },
    "authorization.k8s.io/v1": {
        "LocalSubjectAccessReview": "authorization.access_review",
        "SelfSubjectAccessReview": "authorization.access_review",
        "SelfSubjectRulesReview": "authorization.rules_review",
        "SubjectAccessReview": "authorization.access_review",
    },
    "autoscaling/v1": {
        "HorizontalPodAutoscaler": "autoscaling.autoscaler_v1",
    },
    "autoscaling/v2": {
        "HorizontalPodAutoscaler": "autoscaling.autoscaler_v2",
    },
    "batch/v1": {
        "CronJob": "batch.cron_job",
        "Job": "batch.job",
    },
    "certificates.k8s.io/v1": {
        "CertificateSigningRequest": "certificates.certificate_signing_request",
    },
    "coordination.k8s.io/v1": {
        "Lease": "coordination.lease",
    },
    "discovery.k8s.io/v1": {
        "EndpointSlice": "discovery.endpoint_slice",
    },
    "events.k8s.io/v1": {
        "Event": "events.event",
    },
    "flowcontrol.apiserver.k8s.io/v1": {
        "FlowSchema": "flowcontrol.strategies",
        "PriorityLevelConfiguration": "flowcontrol.strategies",
    },
    "networking.k8s.io/v1": {
        "IPAddress": "networking.service_ips",
        "Ingress": "networking.ingress",
        "IngressClass": "networking.ingress_class",
        "NetworkPolicy": "networking.network_policy",
        "ServiceCIDR": "networking.service_ips",
    },
    "node.k8s.io/v1": {
        "RuntimeClass": "node.runtime_class",
    },
    "policy/v1": {
        "PodDisruptionBudget": "policy.pod_disruption_budget",
    },
    "rbac.authorization.k8s.io/v1": {
        "ClusterRole": "rbac.role",
        "ClusterRoleBinding": "rbac.role_binding",
        "Role": "rbac.role",
        "RoleBinding": "rbac.role_binding",
    },
    "resource.k8s.io/v1": {
        "DeviceClass": "resource.strategies",
        "DeviceTaintRule": "resource.strategies",
        "ResourceClaim": "resource.strategies",
        "ResourceClaimTemplate": "resource.strategies",
        "ResourceSlice": "resource.strategies",
    },
    "scheduling.k8s.io/v1": {
        "PriorityClass": "scheduling.priority_class",
    },
    "storage.k8s.io/v1": {
        "CSIDriver": "storage.csi_driver",
        "CSINode": "storage.csi_node",
        "CSIStorageCapacity": "storage.csi_storage_capacity",
        "StorageClass": "storage.classes",
        "VolumeAttachment": "storage.volume_attachment",
        "VolumeAttributesClass": "storage.classes",
    },
    "storagemigration.k8s.io/v1": {
        "StorageVersionMigration": "storagemigration.storage_version_migration",
    },
}
"""By apiVersion and kind, the module of `crdkit.resources` that defines the class ``<Kind>Strategy``."""


def strategy_class(kind: BuiltinKind) -> type[BuiltinStrategy]:
    """Import and return the class that implements a kind's defaults and validation, such as ``PodStrategy``.

    A beta or alpha version shares the class of v1. A kind without one gets the base class, which validates only
    metadata.
    """
    module = STRATEGIES.get(kind.api_version, STRATEGIES.get(f"{kind.group}/v1", {})).get(kind.kind)
    return pkgutil.resolve_name(f"crdkit.resources.{module}:{kind.kind}Strategy") if module else BuiltinStrategy
