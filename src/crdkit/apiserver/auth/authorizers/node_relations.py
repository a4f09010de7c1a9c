"""Finds the objects that belong to a node, or that its pods use."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, value_at
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.storage.cache import Cache

type _Reference = tuple[str, str, str]
"""The resource, namespace and name of an object."""

_SCHEDULED: Final = ("pods", "volumeattachments", "resourceslices", "podcertificaterequests")
"""The resources whose objects name their node in ``spec.nodeName``."""
_NAMES: Final = {
    "secretName": "secrets",
    "claimName": "persistentvolumeclaims",
    "serviceAccountName": "serviceaccounts",
    "resourceClaimName": "resourceclaims",
}
"""The fields of pods and volumes that have the name of an object, with its resource."""
_REFERENCES: Final = {
    **dict.fromkeys(("secret", "secretRef", "secretKeyRef", "imagePullSecrets"), "secrets"),
    **dict.fromkeys(("nodePublishSecretRef", "nodeStageSecretRef", "nodeExpandSecretRef"), "secrets"),
    **dict.fromkeys(("configMap", "configMapRef", "configMapKeyRef"), "configmaps"),
}
"""The fields that have a reference with a ``name``."""
_FREE_FORM: Final = ("nodeSelector", "matchLabels", "metadata", "options", "volumeAttributes")
"""The fields below which users choose the keys."""


def is_related(cache: Cache, node: str, request: RequestAttributes) -> bool:
    """Return whether the object that a request names is on a node, or is used by a pod there or by its volumes."""
    wanted = request.resource, request.namespace, request.name
    if request.resource in _SCHEDULED:
        entry = cache.get("/".join(filter(None, ("/registry", *wanted))))
        return entry is not None and value_at(json.decode(entry.value), "spec", "nodeName") == node
    used = {reference for pod in _objects(cache, "pods", node) for reference in _used_by_pod(pod, node)}
    for volume in _objects(cache, "persistentvolumes", "claimRef"):
        claim = volume["spec"].get("claimRef", {})
        if ("persistentvolumeclaims", claim.get("namespace"), claim.get("name")) in used:
            used.add(("persistentvolumes", "", volume["metadata"]["name"]))
            used.update(_references(volume["spec"], claim["namespace"]))
    return wanted in used


def _objects(cache: Cache, resource: str, text: str) -> Iterator[JsonObject]:
    """Yield the objects of a resource that contain a text."""
    entries = cache.list(f"/registry/{resource}/").entries
    return (json.decode(entry.value) for entry in entries if text.encode(errors="replace") in entry.value)


def _used_by_pod(pod: JsonObject, node: str) -> Iterator[_Reference]:
    metadata = pod["metadata"]
    # A node creates its own mirror pods, so they must not give it access.
    if pod["spec"].get("nodeName") != node or "kubernetes.io/config.mirror" in metadata.get("annotations", {}):
        return
    yield from _references([pod["spec"], pod.get("status", {})], metadata["namespace"])
    for volume in items_at(pod, "spec", "volumes"):
        if "ephemeral" in volume:
            yield "persistentvolumeclaims", metadata["namespace"], f"{metadata['name']}-{volume['name']}"


def _references(value: Json, namespace: str, field: str = "") -> Iterator[_Reference]:
    """Yield the objects that a value refers to. ``field`` is the value's key, or that of its list."""
    if isinstance(value, list):
        for item in value:
            yield from _references(item, namespace, field)
    elif isinstance(value, dict) and field not in _FREE_FORM:
        if field in _REFERENCES and "name" in value:
            yield _REFERENCES[field], value.get("namespace") or namespace, value["name"]
        for key, item in value.items():
            yield from _references(item, value.get("secretNamespace") or namespace, key)
    elif isinstance(value, str) and field in _NAMES:
        yield _NAMES[field], namespace, value
