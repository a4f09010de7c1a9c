"""Lists the built-in admission plugins and the resources that each applies to, and loads them on first use."""

import pkgutil
from collections.abc import Mapping
from typing import Final
from weakref import WeakKeyDictionary

from crdkit.apiserver.admission.configurations import DYNAMIC_PLUGINS
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import Cluster
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.options.declarations import Options

PLUGINS: Final[Mapping[str, tuple[str, ...]]] = {
    "namespace_lifecycle:NamespaceLifecycle": ("*",),
    "limit_ranger:LimitRanger": ("pods", "pods/resize", "persistentvolumeclaims"),
    "service_account:ServiceAccount": ("pods",),
    "nodes:TaintNodesByCondition": ("nodes",),
    "pod_security.plugin:PodSecurity": (
        *("namespaces", "pods", "pods/ephemeralcontainers", "podtemplates", "replicationcontrollers"),
        *("daemonsets.apps", "deployments.apps", "replicasets.apps", "statefulsets.apps"),
        *("cronjobs.batch", "jobs.batch"),
    ),
    "priority:Priority": ("pods", "priorityclasses.scheduling.k8s.io"),
    "nodes:DefaultTolerationSeconds": ("pods",),
    "default_classes:DefaultStorageClass": ("persistentvolumeclaims",),
    "volumes:StorageObjectInUseProtection": (
        "persistentvolumes",
        "persistentvolumeclaims",
        "volumeattributesclasses.storage.k8s.io",
    ),
    "owner_references:OwnerReferencesPermissionEnforcement": ("*",),
    "volumes:PersistentVolumeClaimResize": ("persistentvolumeclaims",),
    "runtime_class:RuntimeClass": ("pods",),
    "certificates:CertificateApproval": ("certificatesigningrequests.certificates.k8s.io/approval",),
    "certificates:CertificateSigning": ("certificatesigningrequests.certificates.k8s.io/status",),
    "certificates:ClusterTrustBundleAttest": ("clustertrustbundles.certificates.k8s.io",),
    "certificates:CertificateSubjectRestriction": ("certificatesigningrequests.certificates.k8s.io",),
    "default_classes:DefaultIngressClass": ("ingresses.networking.k8s.io",),
    "nodes:PodTopologyLabels": ("pods", "pods/binding"),
    "pod_resize:NodeDeclaredFeatureValidator": ("pods/resize",),
    "pod_resize:PodResizeValidator": ("pods/resize",),
    "resource_quota:ResourceQuota": ("*",),
}
"""The plugins as ``module:Class`` in calling order, each with the resources it handles, such as ``pods/status``."""

_UNIMPLEMENTED_NAMES: Final = """
    AlwaysDeny AlwaysPullImages DenyServiceExternalIPs EventRateLimit
    ExtendedResourceToleration ImagePolicyWebhook LimitPodHardAntiAffinityTopology NamespaceAutoProvision
    NamespaceExists NodeRestriction PodNodeSelector PodTolerationRestriction PodGroupProtection
    PersistentVolumeLabel SecurityContextDeny
"""
UNIMPLEMENTED: Final = frozenset(_UNIMPLEMENTED_NAMES.split())
"""The other plugins of kube-apiserver, also of older releases. Disabling one is accepted and has no effect."""


def _plugin_name(reference: str) -> str:
    return reference.partition(":")[2]


IMPLEMENTED: Final = frozenset({*map(_plugin_name, PLUGINS), *DYNAMIC_PLUGINS, "AlwaysAdmit"})
"""The names of the plugins that can be enabled. AlwaysAdmit does nothing."""


class PluginNameError(ValueError):
    """An admission plugin cannot be enabled or disabled as requested."""


def check_plugin_names(options: Options) -> None:
    """Validate the names given to ``--enable-admission-plugins`` and ``--disable-admission-plugins``.

    Raises `PluginNameError` if a plugin is unknown, is in both lists, or cannot be enabled.
    """
    enabled, disabled = set(options["enable_admission_plugins"]), set(options["disable_admission_plugins"])
    for problem, names in (
        ("are unknown", (enabled | disabled) - IMPLEMENTED - UNIMPLEMENTED),
        ("are both enabled and disabled", enabled & disabled),
        ("are not implemented", enabled - IMPLEMENTED),
    ):
        if names:
            raise PluginNameError(f"these admission plugins {problem}: {', '.join(sorted(names))}")


class AdmissionPlugins:
    """Creates a server's enabled built-in admission plugins on demand, and selects those that apply to a request."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._by_endpoint: WeakKeyDictionary[Endpoint, list[AdmissionPlugin]] = WeakKeyDictionary()
        self._instances: dict[str, AdmissionPlugin] = {}
        disabled = set(cluster.options["disable_admission_plugins"])
        off_by_default = {"OwnerReferencesPermissionEnforcement"}
        if not cluster.controllers:
            off_by_default.add("ServiceAccount")  # It would reject every pod, as nothing creates the default account.
        disabled |= off_by_default.difference(cluster.options["enable_admission_plugins"])
        enabled = {name: paths for name, paths in PLUGINS.items() if _plugin_name(name) not in disabled}
        self._by_path = {
            path: [name for name, paths in enabled.items() if path in paths or "*" in paths]
            for path in {"*"}.union(*enabled.values())
        }

    def for_endpoint(self, endpoint: Endpoint) -> list[AdmissionPlugin]:
        """Return the enabled admission plugins that apply to writes to a resource or subresource, in calling order."""
        plugins = self._by_endpoint.get(endpoint)
        if plugins is None:
            path = f"{endpoint.resource.info.group_resource}/{endpoint.subresource}".rstrip("/")
            plugins = self._by_endpoint[endpoint] = list(map(self._load, self._by_path.get(path, self._by_path["*"])))
        return plugins

    def _load(self, name: str) -> AdmissionPlugin:
        if name not in self._instances:
            self._instances[name] = pkgutil.resolve_name(f"{__package__}.{name}")(self._cluster)
        return self._instances[name]
