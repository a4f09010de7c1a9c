"""Identifies objects by their `ObjectKey`, and recognizes those that Kubernetes itself maintains."""

from fnmatch import fnmatchcase
from typing import Final

from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.apiserver.resources.apiregistration.automanaged import AUTOMANAGED
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey, builtin_groups, group_kind
from crdkit.simulation.objects import LEADER_ANNOTATION, controller_of

CLAIM: Final = GroupKind("", "PersistentVolumeClaim")
CONFIG_MAP: Final = GroupKind("", "ConfigMap")
CRD: Final = GroupKind("apiextensions.k8s.io", "CustomResourceDefinition")
JOB: Final = GroupKind("batch", "Job")
NAMESPACE: Final = GroupKind("", "Namespace")
POD: Final = GroupKind("", "Pod")
REVISION: Final = GroupKind("apps", "ControllerRevision")
SECRET: Final = GroupKind("", "Secret")
SERVICE: Final = GroupKind("", "Service")
STATEFUL_SET: Final = GroupKind("apps", "StatefulSet")
VOLUME: Final = GroupKind("", "PersistentVolume")
WORKLOAD_GROUPS: Final = ("apps", "batch")
"""The API groups of the built-in kinds that create pods, such as Deployment and Job."""
JOB_NAME_LABEL: Final = "batch.kubernetes.io/job-name"
RESTART_TIME: Final = SPEC / "template" / "metadata" / "annotations" / "kubectl.kubernetes.io/restartedAt"
"""The field that ``kubectl rollout restart`` sets in a workload."""
MAX_GENERATED_PREFIX: Final = 58
"""How many characters of a generateName the server uses."""
_WITH_ROLLOUTS: Final = (GroupKind("apps", "Deployment"), GroupKind("apps", "DaemonSet"), STATEFUL_SET)
_EVENTS: Final = (GroupKind("", "Event"), GroupKind("events.k8s.io", "Event"))
_LEASE: Final = GroupKind("coordination.k8s.io", "Lease")
_MADE_BY_WORKLOADS: Final = (POD, REVISION, JOB, GroupKind("apps", "ReplicaSet"))
"""The kinds that a built-in workload creates for itself, as a CronJob creates Jobs."""
_DERIVED_MARKERS: Final = ("endpoints.kubernetes.io/managed-by", AUTOMANAGED, "pv.kubernetes.io/provisioned-by")
"""The labels of the Endpoints and APIServices that Kubernetes maintains, and the annotation of a provisioned volume."""


def key_of(obj: JsonObject) -> ObjectKey:
    """Return the key of a stored object. The key of a cluster-scoped object has an empty namespace."""
    metadata = obj["metadata"]
    return ObjectKey(group_kind(obj), metadata.get("namespace", ""), metadata["name"])


def is_pattern(key: ObjectKey) -> bool:
    """Return whether a key stands for objects with random names, as ``web-*`` does for ``web-x7k2p``."""
    return key.name.endswith("*")


def fits(key: ObjectKey, pattern: ObjectKey) -> bool:
    """Return whether a key equals another, whose name may be a pattern such as ``web-*``."""
    return key._replace(name=pattern.name) == pattern and fnmatchcase(key.name, pattern.name)


def is_custom(key: ObjectKey) -> bool:
    """Return whether a key is that of a custom resource."""
    return key.group_kind.group not in builtin_groups()


def place_of(key: ObjectKey) -> str:
    """Return ``namespace/name``, or only the name of a cluster-scoped object."""
    if key.namespace:
        return f"{key.namespace}/{key.name}"
    return key.name


def kind_name(key: ObjectKey) -> str:
    """Return the kind as reports show it: ``Service``, or with its group for a custom resource."""
    return str(key.group_kind) if is_custom(key) else key.group_kind.kind


def describe(key: ObjectKey) -> str:
    """Return a key as reports show it: ``Service default/web``, or ``Website.example.com default/blog``."""
    return f"{kind_name(key)} {place_of(key)}".rstrip()


def has_rollouts(obj: JsonObject) -> bool:
    """Return whether an object is a workload that replaces its pods when its template changes."""
    return group_kind(obj) in _WITH_ROLLOUTS


def is_event(obj: JsonObject) -> bool:
    """Return whether an object is an Event."""
    return group_kind(obj) in _EVENTS


def is_lock(obj: JsonObject) -> bool:
    """Return whether an object is a Lease, or the ConfigMap or Endpoints of an older leader election.

    The operator renews its lock all the time, so those writes must not count as activity.
    """
    return group_kind(obj) == _LEASE or LEADER_ANNOTATION in annotations_of(obj)


def is_derived(obj: JsonObject) -> bool:
    """Return whether a built-in controller makes an object from another, as it makes a ReplicaSet from a Deployment.

    Such an object would only repeat the differences of its source, so it is compared only if the operator writes it.
    """
    kind = group_kind(obj)
    owner = controller_of(obj)
    if kind in _MADE_BY_WORKLOADS and owner:
        return group_kind(owner).group in WORKLOAD_GROUPS
    if kind == GroupKind("discovery.k8s.io", "EndpointSlice") and owner:
        return group_kind(owner) == SERVICE
    if kind == CLAIM and owner:  # The claim of an ephemeral volume goes with its pod.
        return group_kind(owner) == POD
    if kind == CONFIG_MAP:
        return bool(obj["metadata"]["name"] == "kube-root-ca.crt")
    if kind == GroupKind("networking.k8s.io", "IPAddress"):
        return True
    return any(marker in labels_of(obj) or marker in annotations_of(obj) for marker in _DERIVED_MARKERS)


def has_name(text: str, name: str) -> bool:
    """Return whether a text contains a name as a whole word: ``web`` is in ``web-config``, but not in ``webhook``.

    That is the evidence that an object or a line of the log refers to another object.
    """
    start = text.find(name)
    while name and start >= 0:
        end = start + len(name)
        if not (text[start - 1 : start].isalnum() or text[end : end + 1].isalnum()):
            return True
        start = text.find(name, start + 1)
    return False
