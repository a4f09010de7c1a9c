"""The facts about a live cluster, and what follows from them for the manifests."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import field, replace
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import DEFAULT_NAMESPACE, GroupKind, ObjectKey, builtin_groups, group_kind
from crdkit.checkers.report.unchecked import Reason, Unchecked

if TYPE_CHECKING:
    from crdkit.checkers.remote.discovery import Discovery

NAMESPACE: Final = GroupKind("", "Namespace")
SERVICE_ACCOUNT: Final = GroupKind("", "ServiceAccount")
POD: Final = GroupKind("", "Pod")


@record
class ClusterState:
    """The APIs, objects and settings of a live cluster. `objects.read` populates it."""

    discovery: Discovery
    namespace: str
    """The namespace of an object that names none."""
    apis: frozenset[str] | None
    """The result of `LiveCluster.apis`, or None if the user has chosen a release. That decides on built-in kinds."""
    absent: set[ObjectKey] = field(default_factory=set)
    """The Namespaces and the ServiceAccounts of Pods that the cluster lacks."""
    terminating: set[str] = field(default_factory=set)
    """The Namespaces that are being deleted."""
    objects: dict[ObjectKey, JsonObject] = field(default_factory=dict)
    """The objects that the input updates, and those that affect it."""
    records: list[JsonObject] = field(default_factory=list)
    """The Secrets in which Helm records the releases of the input."""
    quotas: dict[str, list[JsonObject]] = field(default_factory=dict)
    """The ResourceQuotas of each namespace, with their limits and their usage."""
    service_ranges: list[str] = field(default_factory=list)
    """The range of cluster IPs of each family, if they are known."""
    webhooks: dict[ObjectKey, list[str]] = field(default_factory=dict)
    """The names of the webhooks that may get each object."""
    unreadable: dict[ObjectKey | str, list[str]] = field(default_factory=dict)
    """The names of what could not be read, by what it affects: an object, a namespace, or with "" everything."""

    def scopes(self) -> Mapping[GroupKind, bool]:
        """Return whether each kind that the cluster serves is namespaced."""
        return {
            GroupKind(api_version.rpartition("/")[0], kind): served.is_namespaced
            for (api_version, kind), served in self.discovery.kinds.items()
        }

    def in_default_namespace(self, document: Document) -> Document:
        """Return a manifest of a namespaced kind with the context's namespace, unless it or its release has one."""
        metadata = document.value.get("metadata")
        is_placed = document.release_namespace or self.namespace == DEFAULT_NAMESPACE
        if is_placed or not isinstance(metadata, dict) or metadata.get("namespace"):
            return document
        return replace(document, value=document.value | {"metadata": metadata | {"namespace": self.namespace}})

    def lacks_built_in(self, manifest: JsonObject) -> bool:
        """Return whether the cluster has turned off the API of a built-in object, or is too old for it."""
        return self.apis is not None and f"{manifest['apiVersion']}/{manifest['kind']}" not in self.apis

    def why_not_emulated(self, manifest: JsonObject, *, has_crd: bool) -> Unchecked | None:
        """Return why a manifest of a kind that crdkit does not serve is unchecked, or None if that is an error.

        If crdkit ``has_crd``, that decides about the kind's versions, since it may be about to replace the cluster's.
        """
        api_version, kind = string_at(manifest, "apiVersion"), group_kind(manifest)
        if kind.group in builtin_groups():
            is_served = self.apis is not None and self.may_serve(manifest)
            return Unchecked(Reason.UNSUPPORTED, f"crdkit lacks {kind.kind} of {api_version}") if is_served else None
        if has_crd or not self.may_serve(manifest):
            return None
        if api_version in self.discovery.unavailable:
            return Unchecked(Reason.NEEDS_CLUSTER, f"the server of the APIService for {api_version} is unavailable")
        return Unchecked(Reason.UNREADABLE, f"the CRD of {kind}")

    def gaps(self, key: ObjectKey) -> Iterator[Unchecked]:
        """Yield the reasons why an object is checked only in part: what could not be read, and webhooks."""
        for name in self.webhooks.get(key, ()):
            yield Unchecked(Reason.NEEDS_CLUSTER, f"the verdict of the webhook {name}")
        names = [name for affected in (key, key.namespace, "") for name in self.unreadable.get(affected, ())]
        if names:
            yield Unchecked(Reason.UNREADABLE, ", ".join(dict.fromkeys(names)))

    def may_serve(self, manifest: JsonObject) -> bool:
        """Return whether the cluster serves the apiVersion and kind of a manifest, or discovery could not say."""
        api_version = string_at(manifest, "apiVersion")
        is_served = (api_version, string_at(manifest, "kind")) in self.discovery.kinds
        return is_served or api_version in self.discovery.unavailable


def service_account_of(key: ObjectKey, manifest: JsonObject) -> ObjectKey | None:
    """Return the ServiceAccount that a Pod names, or None for another kind and for the default one."""
    name = string_at(manifest, "spec", "serviceAccountName") or string_at(manifest, "spec", "serviceAccount")
    is_named = key.group_kind == POD and not names.dns1123_subdomain(name)  # It may be a variable.
    return ObjectKey(SERVICE_ACCOUNT, key.namespace, name) if is_named else None
