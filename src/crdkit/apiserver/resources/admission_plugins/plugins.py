"""Lists the built-in admission plugins and the resources that each applies to, and loads them on first use."""

import pkgutil
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final
from weakref import WeakKeyDictionary

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.admission.configurations import DYNAMIC_PLUGINS
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import Cluster
from crdkit.apiserver.registry.resource import Endpoint
from crdkit.options.declarations import Options
from crdkit.options.values import reading_option

_POD_GROUPS: Final = ("podgroups.scheduling.k8s.io", "compositepodgroups.scheduling.k8s.io")
PLUGINS: Final[Mapping[str, tuple[str, ...]]] = {
    "namespace_lifecycle:NamespaceLifecycle": ("*",),
    "limit_ranger:LimitRanger": ("pods", "pods/resize", "persistentvolumeclaims"),
    "service_account:ServiceAccount": ("pods",),
    "node_restriction:NodeRestriction": (
        *("pods", "pods/binding", "pods/ephemeralcontainers", "pods/eviction", "pods/resize", "pods/status"),
        *("nodes", "nodes/status", "persistentvolumeclaims", "persistentvolumeclaims/status", "serviceaccounts/token"),
        *("leases.coordination.k8s.io", "csinodes.storage.k8s.io", "csinodes.storage.k8s.io/status"),
        *("resourceslices.resource.k8s.io", "certificatesigningrequests.certificates.k8s.io"),
        *("podcertificaterequests.certificates.k8s.io", "podcertificaterequests.certificates.k8s.io/status"),
    ),
    "nodes:TaintNodesByCondition": ("nodes",),
    "pod_security.plugin:PodSecurity": (
        *("namespaces", "pods", "pods/ephemeralcontainers", "podtemplates", "replicationcontrollers"),
        *("daemonsets.apps", "deployments.apps", "replicasets.apps", "statefulsets.apps"),
        *("cronjobs.batch", "jobs.batch"),
    ),
    "priority:Priority": ("pods", "priorityclasses.scheduling.k8s.io", *_POD_GROUPS),
    "nodes:DefaultTolerationSeconds": ("pods",),
    "default_classes:DefaultStorageClass": ("persistentvolumeclaims",),
    "volumes:StorageObjectInUseProtection": (
        "persistentvolumes",
        "persistentvolumeclaims",
        "volumeattributesclasses.storage.k8s.io",
    ),
    "volumes:PodGroupProtection": _POD_GROUPS,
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
    NamespaceExists PodNodeSelector PodTolerationRestriction PersistentVolumeLabel SecurityContextDeny
"""
_UNIMPLEMENTED: Final = frozenset(_UNIMPLEMENTED_NAMES.split())
"""The plugins that are off by default, and cannot be enabled."""
_IDLE: Final = (
    "AlwaysAdmit",
    "AuthorizationConditionsEnforcer",
    "JobValidation",
    "PodGroupWorkloadExists",
)
"""The plugins that do nothing, or nothing without a feature gate that crdkit does not implement."""
_OFF_BY_DEFAULT: Final = frozenset({"AlwaysAdmit", "NodeRestriction", "OwnerReferencesPermissionEnforcement"})
_MINOR_RELEASES: Final = {
    "PersistentVolumeLabel": range(33),
    "SecurityContextDeny": range(33),
    "NodeDeclaredFeatureValidator": range(35, sys.maxsize),
    "JobValidation": range(36, 37),
    "PodGroupWorkloadExists": range(36, 37),
    "PodGroupProtection": range(36, sys.maxsize),
    "PodResizeValidator": range(36, sys.maxsize),
    "AuthorizationConditionsEnforcer": range(38, sys.maxsize),
}
"""The releases that have a plugin, unless all do. Any before the oldest supported one counts as its predecessor."""


def _plugin_name(reference: str) -> str:
    return reference.partition(":")[2]


def known_plugins(kube: KubeVersion) -> frozenset[str]:
    """Return the names of the admission plugins that the kube-apiserver of a release has."""
    minor = kube.minor - kube.is_in_place_of_older
    names = (*map(_plugin_name, PLUGINS), *DYNAMIC_PLUGINS, *_IDLE, *_UNIMPLEMENTED)
    return frozenset(name for name in names if minor in _MINOR_RELEASES.get(name, (minor,)))


class PluginNameError(ValueError):
    """An admission plugin cannot be enabled or disabled as requested."""


def check_plugin_names(options: Options, kube: KubeVersion) -> None:
    """Validate the names given to ``--enable-admission-plugins`` and ``--disable-admission-plugins``.

    Raises `PluginNameError` if a plugin is unknown to the release, is in both lists, or cannot be enabled.
    """
    enabled, disabled = set(options["enable_admission_plugins"]), set(options["disable_admission_plugins"])
    for problem, names in (
        (f"are unknown in Kubernetes {kube}", (enabled | disabled) - known_plugins(kube)),
        ("are both enabled and disabled", enabled & disabled),
        ("are not implemented", enabled & _UNIMPLEMENTED),
    ):
        if names:
            raise PluginNameError(f"these admission plugins {problem}: {', '.join(sorted(names))}")


def _turned_off(options: Options, *, controllers: bool) -> frozenset[str]:
    # Without controllers, ServiceAccount would reject every pod, as nothing creates the default account.
    by_default = _OFF_BY_DEFAULT | _UNIMPLEMENTED | (set() if controllers else {"ServiceAccount"})
    return by_default.difference(options["enable_admission_plugins"]).union(options["disable_admission_plugins"])


def load_settings(options: Options, kube: KubeVersion, *, controllers: bool) -> Mapping[str, Any]:
    """Return what ``--admission-control-config-file`` sets, by the name of the plugin. Raises `InvalidOption`."""
    if not (path := options["admission_control_config_file"]):
        return {}
    from crdkit.apiserver.resources.admission_plugins import configuration  # noqa: PLC0415 (start-up time)

    with reading_option("admission_control_config_file"):
        return configuration.load(Path(path), known_plugins(kube) - _turned_off(options, controllers=controllers), kube)


class AdmissionPlugins:
    """Creates a server's enabled built-in admission plugins on demand, and selects those that apply to a request."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._by_endpoint: WeakKeyDictionary[Endpoint, list[AdmissionPlugin]] = WeakKeyDictionary()
        self._instances: dict[str, AdmissionPlugin] = {}
        disabled = _turned_off(cluster.options, controllers=cluster.controllers)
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
