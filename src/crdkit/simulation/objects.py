"""The built-in kinds of the simulation, and pure functions that read and build their objects.

Objects come from informers and are shared, so no function here modifies its arguments.
"""

import hashlib
from collections.abc import Mapping
from datetime import datetime
from typing import Final

from crdkit.apimachinery.gocompat import json, numeric
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.conditions import find_condition, is_true
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.controllers.events import reference
from crdkit.apiserver.resources.core.pod.conditions import is_finished

POD: Final = find_kind("v1", "Pod")
NODE: Final = find_kind("v1", "Node")
SERVICE: Final = find_kind("v1", "Service")
ENDPOINTS: Final = find_kind("v1", "Endpoints")
ENDPOINT_SLICE: Final = find_kind("discovery.k8s.io/v1", "EndpointSlice")
CLAIM: Final = find_kind("v1", "PersistentVolumeClaim")
VOLUME: Final = find_kind("v1", "PersistentVolume")
STORAGE_CLASS: Final = find_kind("storage.k8s.io/v1", "StorageClass")
REPLICATION_CONTROLLER: Final = find_kind("v1", "ReplicationController")
DEPLOYMENT: Final = find_kind("apps/v1", "Deployment")
REPLICA_SET: Final = find_kind("apps/v1", "ReplicaSet")
STATEFUL_SET: Final = find_kind("apps/v1", "StatefulSet")
DAEMON_SET: Final = find_kind("apps/v1", "DaemonSet")
REVISION: Final = find_kind("apps/v1", "ControllerRevision")
JOB: Final = find_kind("batch/v1", "Job")
CRON_JOB: Final = find_kind("batch/v1", "CronJob")
BUDGET: Final = find_kind("policy/v1", "PodDisruptionBudget")
TRUST_BUNDLE: Final = find_kind("certificates.k8s.io/v1", "ClusterTrustBundle")
WORKLOADS: Final = (DEPLOYMENT, REPLICA_SET, REPLICATION_CONTROLLER, STATEFUL_SET, DAEMON_SET, JOB, CRON_JOB)

MAX_PODS: Final = 2000
"""The most pods that one workload gets."""
MAX_PROGRAMS: Final = 32
"""The most programs that run in place of containers at a time, and the most pods with a network for them."""
LEADER_ANNOTATION: Final = "control-plane.alpha.kubernetes.io/leader"
"""Marks the ConfigMap or Endpoints that an older leader election uses as its lock."""
_HASH_ALPHABET: Final = "bcdfghjklmnpqrstvwxz2456789"


def name_of(obj: JsonObject) -> str:
    """Return an object's name."""
    return str(obj["metadata"]["name"])


def namespace_of(obj: JsonObject) -> str:
    """Return an object's namespace, or an empty string."""
    return str(obj["metadata"].get("namespace", ""))


def uid_of(obj: JsonObject) -> str:
    """Return an object's UID."""
    return str(obj["metadata"]["uid"])


def is_deleted(obj: JsonObject) -> bool:
    """Return whether the deletion of an object has begun."""
    return "deletionTimestamp" in obj["metadata"]


def creation_order(obj: JsonObject) -> tuple[str, str]:
    """Return a key that sorts older objects first."""
    return obj["metadata"].get("creationTimestamp") or "", name_of(obj)


def controller_of(obj: JsonObject) -> JsonObject:
    """Return the owner reference of an object's controller, or an empty dict."""
    owners: list[JsonObject] = obj["metadata"].get("ownerReferences", [])
    for owner in owners:
        if owner.get("controller"):
            return owner
    return {}


def is_controlled_by(obj: JsonObject, owner: JsonObject) -> bool:
    """Return whether ``owner`` is the controller of an object."""
    return controller_of(obj).get("uid") == uid_of(owner) and namespace_of(obj) == namespace_of(owner)


def controller_reference(owner: JsonObject) -> JsonObject:
    """Return an owner reference that makes ``owner`` the controller of another object."""
    link = reference(owner) | {"controller": True, "blockOwnerDeletion": True}
    link.pop("namespace", None)
    return link


def child_metadata(owner: JsonObject, template: JsonObject, **fields: Json) -> JsonObject:
    """Return the metadata of a new object that ``owner`` controls, with the labels and annotations of ``template``."""
    inherited = {"labels": labels_of(template), "annotations": annotations_of(template)}
    return inherited | {"namespace": namespace_of(owner), "ownerReferences": [controller_reference(owner)]} | fields


def new_pod(owner: JsonObject, template: JsonObject) -> JsonObject:
    """Return a pod from a template, with a name generated from that of its controller ``owner``."""
    finalizers = template["metadata"].get("finalizers", [])
    metadata = child_metadata(owner, template, generateName=f"{name_of(owner)}-", finalizers=finalizers)
    return {"metadata": metadata, "spec": template["spec"]}


def with_metadata(obj: JsonObject, **fields: Json) -> JsonObject:
    """Return a copy of an object or template in which some fields of the metadata are replaced."""
    return obj | {"metadata": obj["metadata"] | fields}


def with_spec(obj: JsonObject, **fields: Json) -> JsonObject:
    """Return a copy of an object or template in which some fields of the spec are replaced."""
    return obj | {"spec": obj["spec"] | fields}


def with_labels(obj: JsonObject, labels: Mapping[str, str]) -> JsonObject:
    """Return a copy of an object or template with additional labels."""
    return with_metadata(obj, labels={**labels_of(obj), **labels})


def with_annotations(obj: JsonObject, annotations: Mapping[str, str]) -> JsonObject:
    """Return a copy of an object or template with additional annotations."""
    return with_metadata(obj, annotations={**annotations_of(obj), **annotations})


def selects(selector: JsonObject | None, obj: JsonObject) -> bool:
    """Return whether a LabelSelector matches an object. A missing selector matches nothing."""
    return selector is not None and structured_selectors.matches(selector, labels_of(obj))


def digest(value: Json) -> str:
    """Return a ten-character hash of a JSON value, in the alphabet of generated names."""
    data = hashlib.sha256(json.encode(value, sort=True)).digest()
    return "".join(_HASH_ALPHABET[byte % len(_HASH_ALPHABET)] for byte in data[:10])


def count_of(value: int | str, total: int, *, round_up: bool) -> int:
    """Return a number, or a percentage such as ``25%`` of ``total``."""
    if isinstance(value, int):
        return value
    hundredths = int(value.removesuffix("%")) * total
    return -(-hundredths // 100) if round_up else hundredths // 100


def integer(string: str | None, default: int = 0) -> int:
    """Parse the int64 in a label or annotation, or return ``default`` if there is none."""
    if not string:
        return default
    try:
        return numeric.atoi(string)
    except ValueError:
        return default


# Times and conditions


def seconds_of(timestamp: str | None) -> float:
    """Convert a timestamp to seconds since the Unix epoch. A missing one gives 0."""
    return datetime.fromisoformat(timestamp).timestamp() if timestamp else 0.0


def timestamp_of(seconds: float) -> str:
    """Convert seconds since the Unix epoch to a timestamp."""
    return time.format_seconds(int(seconds))


def condition_of(status: JsonObject, name: str) -> JsonObject:
    """Return a condition in a status, or an empty dict."""
    return find_condition({"status": status}, name)


def with_condition(status: JsonObject, name: str, value: bool | str, now: float, **fields: Json) -> JsonObject:
    """Return a copy of a status with a condition added or replaced. Its transition time changes with its value."""
    old = condition_of(status, name)
    since = old.get("lastTransitionTime") if old.get("status") == str(value) else timestamp_of(now)
    new = {"type": name, "status": str(value), "lastTransitionTime": since, **fields}
    conditions = [new if entry is old else entry for entry in status.get("conditions", ())]
    return status | {"conditions": conditions if old else [*conditions, new]}


def without_condition(status: JsonObject, name: str) -> JsonObject:
    """Return a copy of a status without a condition."""
    return status | {"conditions": [entry for entry in status.get("conditions", ()) if entry["type"] != name]}


# Pods


def is_active(pod: JsonObject) -> bool:
    """Return whether a pod has neither finished nor been deleted."""
    return not is_finished(pod) and not is_deleted(pod)


def is_ready(pod: JsonObject) -> bool:
    """Return whether a pod has the condition Ready."""
    return is_true(pod, "Ready")


def available_at(pod: JsonObject, min_ready_seconds: int) -> float:
    """Return when a pod counts as available: 0 if it does not have to wait, and infinity if it is not ready."""
    ready = find_condition(pod, "Ready")
    if ready.get("status") != "True":
        return float("inf")
    return seconds_of(ready.get("lastTransitionTime")) + min_ready_seconds if min_ready_seconds else 0


def claims_of(pod: JsonObject) -> dict[str, JsonObject]:
    """Return the volumes of a pod that are backed by a PersistentVolumeClaim, by the name of that claim."""
    claims = {}
    for volume in pod["spec"].get("volumes", ()):
        if "persistentVolumeClaim" in volume:
            claims[volume["persistentVolumeClaim"]["claimName"]] = volume
        elif "ephemeral" in volume:
            claims[f"{name_of(pod)}-{volume['name']}"] = volume
    return claims
