"""Maps each built-in kind to the module with its defaults and validation, which is imported on first use."""

import pkgutil
from typing import Final

from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy

STRATEGIES: Final = {
    "APIService": "api_service",
    "Binding": "pod.subresources.binding",
    "CSIDriver": "csi_driver",
    "CSINode": "csi_node",
    "CSIStorageCapacity": "csi_storage_capacity",
    "CertificateSigningRequest": "certificate_signing_request",
    "ClusterRole": "role",
    "ClusterRoleBinding": "role_binding",
    "ClusterTrustBundle": "cluster_trust_bundle",
    "ComponentStatus": "component_status",
    "CompositePodGroup": "pod_group",
    "ConfigMap": "config_map",
    "ControllerRevision": "controller_revision",
    "CronJob": "cron_job",
    "CustomResourceDefinition": "custom_resource_definition",
    "DaemonSet": "daemon_set",
    "Deployment": "deployment",
    "DeviceClass": "strategies",
    "DeviceTaintRule": "strategies",
    "EndpointSlice": "endpoint_slice",
    "Endpoints": "service.endpoints",
    "Event": "event",
    "FlowSchema": "strategies",
    "HorizontalPodAutoscaler": "autoscaler_{version}",
    "IPAddress": "service_ips",
    "Ingress": "ingress",
    "IngressClass": "ingress_class",
    "Job": "job",
    "Lease": "lease",
    "LeaseCandidate": "lease_candidate",
    "LimitRange": "quota.limit_range",
    "LocalSubjectAccessReview": "access_review",
    "MutatingAdmissionPolicy": "strategies",
    "MutatingAdmissionPolicyBinding": "strategies",
    "MutatingWebhookConfiguration": "strategies",
    "Namespace": "namespace",
    "NetworkPolicy": "network_policy",
    "Node": "node",
    "PersistentVolume": "volumes.persistent_volume",
    "PersistentVolumeClaim": "volumes.claim",
    "Pod": "pod.strategy",
    "PodCertificateRequest": "pod_certificate_request",
    "PodDisruptionBudget": "pod_disruption_budget",
    "PodGroup": "pod_group",
    "PodTemplate": "pod_template",
    "PriorityClass": "priority_class",
    "PriorityLevelConfiguration": "strategies",
    "ReplicaSet": "replica_set",
    "ReplicationController": "replication_controller",
    "ResourceClaim": "strategies",
    "ResourceClaimTemplate": "strategies",
    "ResourceQuota": "quota.resource_quota",
    "ResourceSlice": "strategies",
    "Role": "role",
    "RoleBinding": "role_binding",
    "RuntimeClass": "runtime_class",
    "Secret": "secret",
    "SelfSubjectAccessReview": "access_review",
    "SelfSubjectReview": "reviews",
    "SelfSubjectRulesReview": "rules_review",
    "Service": "service.strategy",
    "ServiceAccount": "service_account",
    "ServiceCIDR": "service_ips",
    "StatefulSet": "stateful_set",
    "StorageClass": "classes",
    "StorageVersionMigration": "storage_version_migration",
    "SubjectAccessReview": "access_review",
    "TokenReview": "reviews",
    "ValidatingAdmissionPolicy": "strategies",
    "ValidatingAdmissionPolicyBinding": "strategies",
    "ValidatingWebhookConfiguration": "strategies",
    "VolumeAttachment": "volume_attachment",
    "VolumeAttributesClass": "classes",
    "Workload": "workload",
}
"""By kind, the module that defines the class ``<Kind>Strategy``, in the package named after the kind's API group."""


def strategy_class(kind: BuiltinKind) -> type[BuiltinStrategy]:
    """Import and return the class that implements a kind's defaults and validation, such as ``PodStrategy``.

    A beta or alpha version shares the class of v1. A kind without one gets the base class, which validates only
    metadata.
    """
    if kind.kind not in STRATEGIES:
        return BuiltinStrategy
    package, module = kind.group.partition(".")[0] or "core", STRATEGIES[kind.kind].format(version=kind.version)
    strategy: type[BuiltinStrategy] = pkgutil.resolve_name(
        f"crdkit.apiserver.resources.{package}.{module}:{kind.kind}Strategy"
    )
    return strategy
