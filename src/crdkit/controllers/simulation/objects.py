"""Built-in kinds and metadata helpers (labels, owner references) shared by the controllers that ``--simulate`` adds."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from typing import Final

from crdkit.controllers.events import reference
from crdkit.gocompat import json
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.values import deep_copy
from crdkit.scheme.kinds import BuiltinKind, find_kind

POD: Final = find_kind("v1", "Pod")
NODE: Final = find_kind("v1", "Node")
SERVICE: Final = find_kind("v1", "Service")
ENDPOINTS: Final = find_kind("v1", "Endpoints")
ENDPOINT_SLICE: Final = find_kind("discovery.k8s.io/v1", "EndpointSlice")
CLAIM: Final = find_kind("v1", "PersistentVolumeClaim")
VOLUME: Final = find_kind("v1", "PersistentVolume")
DEPLOYMENT: Final = find_kind("apps/v1", "Deployment")
REPLICA_SET: Final = find_kind("apps/v1", "ReplicaSet")
STATEFUL_SET: Final = find_kind("apps/v1", "StatefulSet")
DAEMON_SET: Final = find_kind("apps/v1", "DaemonSet")
JOB: Final = find_kind("batch/v1", "Job")
WORKLOADS: Final = (DEPLOYMENT, REPLICA_SET, STATEFUL_SET, DAEMON_SET, JOB)


def key_of(kind: BuiltinKind, neighbor: JsonObject, name: str = "") -> str:
    """Return the storage key for ``kind`` and ``name``, such as ``/registry/pods/default/web``.

    The namespace is taken from the object ``neighbor``. Without a name, the result is a key prefix such as
    ``/registry/pods/default/``.
    """
    namespace = kind.namespaced and neighbor["metadata"].get("namespace")
    return f"{kind.prefix}{namespace}/{name}" if namespace else kind.prefix + name


def controller_key(obj: JsonObject, kinds: Sequence[BuiltinKind]) -> str | None:
    """Return the storage key of the owner that controls an object, such as a Pod's ReplicaSet.

    Returns None if the object has no controller, or if the controller's kind is not in ``kinds``.
    """
    for owner in obj["metadata"].get("ownerReferences", ()):
        for kind in kinds:
            if owner.get("controller") and (owner["apiVersion"], owner["kind"]) == (kind.api_version, kind.kind):
                return key_of(kind, obj, owner["name"])
    return None


def owned_metadata(owner: JsonObject, **metadata: Json) -> JsonObject:
    """Return ``metadata`` for a new object, adding the namespace of ``owner`` and a controller reference to it."""
    link = reference(owner) | {"controller": True, "blockOwnerDeletion": True}
    return metadata | {"namespace": link.pop("namespace"), "ownerReferences": [link]}


def label(obj: JsonObject, name: str, default: str = "") -> str:
    """Return the value of a label."""
    return str(obj["metadata"].get("labels", {}).get(name, default))


def annotation(obj: JsonObject, name: str) -> str:
    """Return the value of an annotation, or an empty string."""
    return str(obj["metadata"].get("annotations", {}).get(name, ""))


def with_labels(template: JsonObject, labels: Mapping[str, str]) -> JsonObject:
    """Return a copy of an object or template with additional labels."""
    result: JsonObject = deep_copy(template)
    result["metadata"].setdefault("labels", {}).update(labels)
    return result


def is_deleted(obj: JsonObject) -> bool:
    """Return whether the deletion of an object has begun."""
    return bool(obj["metadata"].get("deletionTimestamp"))


def digest(value: Json) -> str:
    """Return a ten-character hash of a JSON value, for use in names and labels."""
    return hashlib.sha256(json.encode(value, sort=True)).hexdigest()[:10]
