"""Reads the kind, namespace and name of unvalidated manifests, tolerating missing or mistyped fields."""

from functools import cache
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at
from crdkit.apimachinery.meta.version import SUPPORTED, KubeVersion
from crdkit.apimachinery.scheme.kinds import all_kinds

DEFAULT_NAMESPACE: Final = "default"
CRD_KIND: Final = "CustomResourceDefinition"


class GroupKind(NamedTuple):
    """An API group and a kind, without a version. ``str()`` gives ``Deployment.apps``."""

    group: str
    kind: str

    def __str__(self) -> str:
        return f"{self.kind}.{self.group}" if self.group else self.kind


class ObjectKey(NamedTuple):
    """The identity of an object in a cluster."""

    group_kind: GroupKind
    namespace: str
    name: str


@cache
def builtin_groups() -> frozenset[str]:
    """Return the API groups that Kubernetes has or had, in which no CRD is expected."""
    return frozenset({"extensions", *(kind.group for kind in all_kinds(max(SUPPORTED)))})


def group_kind(value: JsonObject, *path: str) -> GroupKind:
    """Return the API group and kind that a manifest's ``apiVersion`` and ``kind`` fields name.

    ``path`` selects a nested object to read instead, as in ``group_kind(policy, "spec", "paramKind")``.
    """
    typed = mapping_at(value, *path) if path else value
    return GroupKind(string_at(typed, "apiVersion").rpartition("/")[0], string_at(typed, "kind"))


def is_crd(value: JsonObject) -> bool:
    """Return whether an object is a CRD, in any version of apiextensions.k8s.io."""
    return value.get("kind") == CRD_KIND and str(value.get("apiVersion")).startswith("apiextensions.k8s.io/")


def defined_kind(crd: JsonObject) -> GroupKind:
    """Return the kind that a CRD defines."""
    return GroupKind(string_at(crd, "spec", "group"), string_at(crd, "spec", "names", "kind"))


def served_versions(crd: JsonObject) -> list[str]:
    """Return the apiVersions that a CRD serves."""
    group = defined_kind(crd).group
    versions = [version for version in items_at(crd, "spec", "versions") if isinstance(version, dict)]
    return [f"{group}/{version.get('name')}" for version in versions if version.get("served")]


def object_key(value: JsonObject, *, namespaced: bool = True) -> ObjectKey:
    """Return the kind, namespace and name that identify a manifest. A missing namespace is ``default``."""
    return ObjectKey(group_kind(value), *namespace_and_name(value, namespaced=namespaced))


def namespace_and_name(value: JsonObject, *, namespaced: bool) -> tuple[str, str]:
    """Return the namespace and the name of a manifest's `object_key`."""
    namespace = (string_at(value, "metadata", "namespace") or DEFAULT_NAMESPACE) if namespaced else ""
    return namespace, string_at(value, "metadata", "name")


def display_name(value: JsonObject, *, namespaced: bool = False) -> str:
    """Return an object's name for reports (``CronTab default/nightly``), or "" if it has neither kind nor name.

    With ``namespaced``, a missing namespace is shown as ``default``.
    """
    kind = string_at(value, "kind")
    name = string_at(value, "metadata", "name")
    if not (kind or name):
        return ""
    if not name:
        name = string_at(value, "metadata", "generateName") + "*"
    namespace = string_at(value, "metadata", "namespace")
    if namespaced and not namespace:
        namespace = DEFAULT_NAMESPACE
    if namespace:
        name = f"{namespace}/{name}"
    return f"{kind or 'object'} {name}"


def needs_operator(manifest: JsonObject, kube: KubeVersion) -> bool:
    """Return whether a manifest is a custom resource, and so may need an operator to be running.

    The groups cert-manager.io and kopf.dev do not count: an operator is installed with its certificates and peerings.
    """
    group = group_kind(manifest).group
    if group in ("cert-manager.io", "kopf.dev"):
        return False
    return all(kind.group != group for kind in all_kinds(kube))


def entry_versions(obj: JsonObject) -> set[str]:
    """Return the versions, such as ``v1``, that the entries of an object's managedFields name."""
    entries = items_at(obj, "metadata", "managedFields")
    return {str(entry.get("apiVersion")).rpartition("/")[2] for entry in entries if isinstance(entry, dict)}
