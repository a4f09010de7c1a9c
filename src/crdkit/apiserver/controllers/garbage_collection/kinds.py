"""Lookups between kinds and storage keys, with which the garbage collector finds owners and deletes dependents."""

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.controllers.garbage_collection.remote import prefix_of
from crdkit.apiserver.controllers.remote_content import RemoteResource, remote_resources
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.registry import Registry

_EMPTY_PREFIX: Final = "/nowhere/"


class Location(NamedTuple):
    """The storage key prefix of a kind, such as ``/registry/pods/``, and whether the kind is namespaced."""

    prefix: str
    namespaced: bool
    remote: RemoteResource | None = None
    """The resource, if an extension API server has the kind."""

    def key(self, namespace: str, name: str) -> str:
        """Return an object's storage key. The namespace is ignored for a cluster-scoped kind."""
        return f"{self.prefix}{namespace}/{name}" if self.namespaced else self.prefix + name


class KindMapper:
    """Finds where the objects of any kind are stored, and which API resource a stored object belongs to."""

    def __init__(self, registry: Registry) -> None:
        self._crds = registry.crds
        self._builtin = [resource for resource in registry.builtin() if resource.info.prefix]
        self._apis = registry.remote_apis
        self._generations = (-1, -1)
        self._locations: dict[tuple[str, str], Location] = {}

    def locate(self, reference: JsonObject) -> Location | None:
        """Return where an ownerReference points, or None if its kind is not served in its API version."""
        return self._current_locations().get(type_of(reference))

    def types_at(self, key: str) -> frozenset[tuple[str, str]]:
        """Return each apiVersion and kind with which an ownerReference can point to the object at ``key``."""
        locations = self._current_locations().items()
        return frozenset(owner_type for owner_type, location in locations if key.startswith(location.prefix))

    def _current_locations(self) -> dict[tuple[str, str], Location]:
        generations = (self._crds.generation, self._apis.generation)
        if self._generations != generations:
            self._generations = generations
            self._locations = {}
            for api_version, kind, location in self._served():
                # client-go's REST mapper also knows each kind in lower case, and maps its list to a missing resource.
                self._locations[api_version, kind] = location
                self._locations.setdefault((api_version, kind.lower()), location)
                self._locations.setdefault((api_version, f"{kind}List"), Location(_EMPTY_PREFIX, location.namespaced))
        return self._locations

    def _served(self) -> Iterator[tuple[str, str, Location]]:
        """Yield the apiVersion, kind and location of each resource in discovery."""
        for crd in self._crds.served():
            location = Location(f"/registry/{crd.group}/{crd.spec_names.plural}/", crd.namespaced)
            for version in crd.served_versions:
                yield f"{crd.group}/{version.name}", crd.names.kind, location
        for info in (resource.info for resource in self._builtin):
            yield info.api_version, info.kind, Location(info.prefix, info.namespaced)
        for remote in remote_resources(self._apis.listed()):
            yield remote.api.api_version, remote.kind, Location(prefix_of(remote), remote.namespaced, remote)

    def resource(self, key: str) -> Resource | None:
        """Return the API resource through which to modify the object stored at ``key``, or None if none is served.

        For a custom resource, that is its preferred version, as in kube-controller-manager, so the request may need a
        conversion webhook. Raises `StatusError` if its CRD cannot be served.
        """
        group, plural = key.split("/")[2:4]
        crd = self._crds.get(f"{plural}.{group}")
        if crd is None or not crd.served_versions:
            return next((resource for resource in self._builtin if key.startswith(resource.info.prefix)), None)
        return self._crds.resource(group, crd.served_versions[0].name, plural)


def type_of(reference: JsonObject) -> tuple[str, str]:
    """Return the apiVersion and the kind in an ownerReference. The core group may also be written as ``/v1``."""
    return reference.get("apiVersion", "").removeprefix("/"), reference.get("kind", "")
