"""Look up a request's namespace for namespace selectors and CEL expressions."""

from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.status import GroupResource, not_found
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import labels_of
from crdkit.apimachinery.scheme.kinds import NAMESPACE
from crdkit.apiserver.admission.attributes import DELETE, Attributes
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Entry

_NAMESPACES: Final = GroupResource("", "namespaces")
_VISIBLE_METADATA: Final = (
    "name",
    "generateName",
    "namespace",
    "uid",
    "resourceVersion",
    "generation",
    "creationTimestamp",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
    "labels",
    "annotations",
    "finalizers",
)


class Namespaces:
    """Reads Namespace objects from the storage cache."""

    def __init__(self, cache: Cache) -> None:
        self._cache = cache
        self._labels: LRUCache[bytes, dict[str, str]] = LRUCache(2 << 20)

    def labels(self, attributes: Attributes) -> dict[str, str]:
        """Return the labels of the request's namespace, or of the Namespace being written.

        Raises `StatusError` (404).
        """
        if attributes.is_namespace_resource and not attributes.subresource and attributes.operation != DELETE:
            return labels_of(attributes.obj or {})
        return self.stored_labels(attributes.namespace)

    def stored_labels(self, name: str) -> dict[str, str]:
        """Return the labels of a stored Namespace, which the caller must not modify. Raises `StatusError` (404)."""
        entry = self._entry(name)
        if (labels := self._labels.get(entry.value)) is None:
            labels = labels_of(json.decode(entry.value))
            self._labels.put(entry.value, labels, 4 * len(entry.value))
        return labels

    def namespace_object(self, attributes: Attributes) -> JsonObject | None:
        """Return the request's Namespace for CEL's ``namespaceObject``, or None for a cluster-scoped request.

        Raises `StatusError` (404) if the namespace does not exist.
        """
        if not attributes.namespace or attributes.is_namespace_resource:
            return None
        entry = self._entry(attributes.namespace)
        namespace = json.decode(entry.value)
        metadata = namespace["metadata"] | {"resourceVersion": str(entry.revision)}
        return {
            "metadata": {name: metadata[name] for name in _VISIBLE_METADATA if name in metadata},
            "spec": namespace.get("spec") or {},
            "status": namespace.get("status") or {},
        }

    def _entry(self, name: str) -> Entry:
        entry = self._cache.get(NAMESPACE.prefix + name)
        if entry is None:
            raise not_found(_NAMESPACES, name)
        return entry
