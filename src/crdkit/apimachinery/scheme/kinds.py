"""The built-in kinds with their resource names, verbs, subresources and storage keys, from ``data/resources.txt``."""

import base64
import hashlib
from functools import cache
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled, is_turned_off
from crdkit.apimachinery.scheme.table_files import DATA_DIRECTORY, Row, parse_entries
from crdkit.apimachinery.scheme.types import find_type_name, to_openapi_name, type_name_for_kind

ALL_VERBS: Final = ("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch")
STATUS_VERBS: Final = ("get", "patch", "update")
STREAMING_SUBRESOURCES: Final = ("attach", "exec", "log", "portforward", "proxy")
"""These stream to or from containers, so their requests and responses are not API objects."""

_REMOVED_KINDS: Final = {
    "apps/v1beta1": ("ControllerRevision", "Deployment", "StatefulSet"),
    "apps/v1beta2": ("ControllerRevision", "DaemonSet", "Deployment", "ReplicaSet", "StatefulSet"),
    "batch/v1beta1": ("CronJob",),
    "extensions/v1beta1": ("DaemonSet", "Deployment", "Ingress", "NetworkPolicy", "ReplicaSet"),
    "networking.k8s.io/v1beta1": ("Ingress", "IngressClass"),
    "policy/v1beta1": ("Eviction", "PodDisruptionBudget"),
}
"""The versions found in old manifests that kube-apiserver still decodes, although it no longer serves them."""
_SEPARATE_SCHEMES: Final = ("apidiscovery.", "apiextensions.", "apiregistration.", "meta.")
_UNPUBLISHED_CORE_KINDS: Final = ("PodStatusResult", "RangeAllocation", "SerializedReference")


class Subresource(NamedTuple):
    """A subresource, such as ``status`` or ``scale``.

    ``kind`` and ``api_version`` are set only if they differ from those of the parent resource.
    """

    name: str
    verbs: tuple[str, ...] = STATUS_VERBS
    kind: str = ""
    api_version: str = ""


SCALE_SUBRESOURCE: Final = Subresource("scale", kind="Scale", api_version="autoscaling/v1")


@record(kw_only=True)
class BuiltinKind:
    """A built-in kind in one API version."""

    group: str
    version: str
    kind: str
    plural: str
    namespaced: bool
    short_names: tuple[str, ...]
    categories: tuple[str, ...]
    verbs: tuple[str, ...]
    subresources: tuple[Subresource, ...]
    prefix: str
    """The key prefix that kube-apiserver uses in etcd, or an empty string for a kind that is not stored."""
    stored_as: str
    """The apiVersion in which kube-apiserver stores the objects."""
    optional: bool
    """Whether the kind is served only if ``--runtime-config`` turns it on."""
    gate: str
    """The feature gate of the kind, or an empty string. Without it, objects of the kind have no effect."""
    needs_gate: bool
    """Whether the kind is not even served without its gate."""
    needed_by: tuple[str, ...]
    """The parts of kube-apiserver that need the kind to get ready: admission plugins, or the ``server`` itself."""

    @property
    def resource_path(self) -> str:
        """The name of the resource in ``--runtime-config``, such as ``batch/v1/jobs``."""
        return f"{self.api_version}/{self.plural}"

    @property
    def list_kind(self) -> str:
        """The kind of a list of these objects."""
        return f"{self.kind}List"

    @property
    def singular(self) -> str:
        """The singular resource name."""
        return self.kind.lower()

    @property
    def api_version(self) -> str:
        """``group/version``, or only the version in the core group."""
        return f"{self.group}/{self.version}" if self.group else self.version

    @property
    def type_name(self) -> str:
        """The name of the kind's Go type, such as ``core.v1.Pod``, under which its fields can be looked up."""
        return type_name_for_kind(self.api_version, self.kind)

    @property
    def openapi_name(self) -> str:
        """The name of the kind's OpenAPI schema."""
        return to_openapi_name(self.type_name)

    @property
    def storage_version_hash(self) -> str:
        """The storageVersionHash in discovery, which is empty for a kind that is not stored."""
        group, _, version = self.stored_as.rpartition("/")
        return storage_version_hash(group, version, self.kind) if self.prefix else ""


def storage_version_hash(group: str, version: str, kind: str) -> str:
    """Compute discovery's storageVersionHash from the group, version and kind that objects are stored as."""
    digest = hashlib.sha256(f"{group}/{version}/{kind}".encode()).digest()
    return base64.b64encode(digest[:8]).decode()


@cache
def known_kinds(kube: KubeVersion) -> tuple[BuiltinKind, ...]:
    """Return the built-in kinds that can be served in a Kubernetes release, whether or not they are turned on."""
    content = (DATA_DIRECTORY / "resources.txt").read_text(encoding="utf-8")
    return tuple(_parse_kind(row, subresources) for row, subresources in parse_entries(content, kube))


@cache
def all_kinds(kube: KubeVersion) -> tuple[BuiltinKind, ...]:
    """Return the built-in kinds that are turned on, in the order in which discovery lists them.

    By default, these are the kinds that kube-apiserver enables, plus StorageVersionMigration.
    """
    settings = dict(kube.apis)
    return tuple(kind for kind in known_kinds(kube) if _is_served(kind, settings.get(kind.resource_path), kube))


def _is_served(kind: BuiltinKind, setting: bool | None, kube: KubeVersion) -> bool:
    if setting is None:  # StorageVersionMigration stays even where its gate is off by default.
        return not kind.optional and not (kind.needs_gate and is_turned_off(kind.gate, kube))
    return setting and (not kind.needs_gate or is_enabled(kind.gate, kube))


@cache
def lacking_resources(kube: KubeVersion) -> tuple[str, ...]:
    """Return the alpha resources that kube-apiserver can serve and crdkit cannot, as ``group/version/resource``."""
    content = (DATA_DIRECTORY / "lacking_resources.txt").read_text(encoding="utf-8")
    return tuple(row.words[0] for row, _ in parse_entries(content, kube))


def registered_api_versions(kube: KubeVersion) -> list[str]:
    """Return every API version that is compiled into a release's kube-apiserver, served or not."""
    content = (DATA_DIRECTORY / "api_versions.txt").read_text(encoding="utf-8")
    return [row.words[0] for row, _ in parse_entries(content, kube)]


def find_kind(api_version: str, kind: str, kube: KubeVersion = DEFAULT) -> BuiltinKind:
    """Return a built-in kind. Raises `KeyError` if the Kubernetes version does not have it."""
    for candidate in all_kinds(kube):
        if candidate.kind == kind and candidate.api_version == api_version:
            return candidate
    raise KeyError(f"{api_version} {kind}")


def is_registered(api_version: str, kind: str, kube: KubeVersion) -> bool:
    """Return whether kube-apiserver's decoder for built-in resources recognizes a kind, served or not.

    This selects the error message for a request whose body has the wrong kind for its URL.
    """
    name = find_type_name(api_version, kind, kube)
    if name is None:
        return kind in _UNPUBLISHED_CORE_KINDS if api_version == "v1" else is_removed(api_version, kind)
    return not name.startswith(_SEPARATE_SCHEMES)


def is_removed(api_version: str, kind: str) -> bool:
    """Return whether kube-apiserver still decodes a version of a kind that it no longer serves."""
    return kind in _REMOVED_KINDS.get(api_version, ())


def _parse_kind(row: Row, subresources: list[Row]) -> BuiltinKind:
    api_version, kind, plural, *flags = row.words
    group, _, version = api_version.rpartition("/")
    return BuiltinKind(
        group=group,
        version=version,
        kind=kind,
        plural=plural,
        namespaced="namespaced" in flags,
        short_names=row.split_option("shortNames"),
        categories=row.split_option("categories"),
        verbs=row.split_option("verbs") or ALL_VERBS,
        subresources=tuple(map(_parse_subresource, subresources)),
        prefix=f"/registry/{row.options['etcd']}/" if "etcd" in row.options else "",
        stored_as=row.options.get("storedAs", api_version),
        optional="optional" in flags,
        gate=row.options.get("gate", ""),
        needs_gate="needsGate" in flags,
        needed_by=row.split_option("neededBy") if group else ("server",),
    )


def _parse_subresource(row: Row) -> Subresource:
    verbs = row.split_option("verbs") or STATUS_VERBS
    return Subresource(row.words[0], verbs, row.options.get("kind", ""), row.options.get("apiVersion", ""))


CONFIG_MAP: Final = find_kind("v1", "ConfigMap")
EVENT: Final = find_kind("v1", "Event")
NAMESPACE: Final = find_kind("v1", "Namespace")
SECRET: Final = find_kind("v1", "Secret")
SERVICE_ACCOUNT: Final = find_kind("v1", "ServiceAccount")
CLUSTER_ROLE_BINDING: Final = find_kind("rbac.authorization.k8s.io/v1", "ClusterRoleBinding")
CLUSTER_ROLE: Final = find_kind("rbac.authorization.k8s.io/v1", "ClusterRole")
ROLE_BINDING: Final = find_kind("rbac.authorization.k8s.io/v1", "RoleBinding")
ROLE: Final = find_kind("rbac.authorization.k8s.io/v1", "Role")
MUTATING_POLICY: Final = find_kind("admissionregistration.k8s.io/v1", "MutatingAdmissionPolicy")
MUTATING_POLICY_BINDING: Final = find_kind("admissionregistration.k8s.io/v1", "MutatingAdmissionPolicyBinding")
MUTATING_WEBHOOKS: Final = find_kind("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration")
VALIDATING_POLICY: Final = find_kind("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy")
VALIDATING_POLICY_BINDING: Final = find_kind("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicyBinding")
VALIDATING_WEBHOOKS: Final = find_kind("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration")
CUSTOM_RESOURCE_DEFINITION: Final = find_kind("apiextensions.k8s.io/v1", "CustomResourceDefinition")
LEASE: Final = find_kind("coordination.k8s.io/v1", "Lease")
MIGRATION: Final = find_kind("storagemigration.k8s.io/v1", "StorageVersionMigration")
