"""Lookups between kinds and storage keys, with which the garbage collector finds owners and deletes dependents."""

from __future__ import annotations

from typing import NamedTuple

from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.registry import Registry


class Location(NamedTuple):
    """The storage key prefix of a kind, such as ``/registry/pods/``, and whether the kind is namespaced."""

    prefix: str
    namespaced: bool

    def key(self, namespace: str, name: str) -> str:
        """Return an object's storage key. The namespace is ignored for a cluster-scoped kind."""
        return f"{self.prefix}{namespace}/{name}" if self.namespaced else self.prefix + name


class KindMapper:
    """Finds where the objects of any kind are stored, and which API resource a stored object belongs to."""

    def __init__(self, registry: Registry) -> None:
        self._crds = registry.crds
        self._builtin = [resource for resource in registry.builtin() if resource.info.prefix]
        self._generation = -1
        self._locations: dict[tuple[str, str], Location] = {}

    def locate(self, api_version: str, kind: str) -> Location | None:
        """Return where the objects of a kind are stored, or None if the kind is not served in that API version."""
        if self._generation != self._crds.generation:
            self._generation = self._crds.generation
            self._locations = {}
            for crd in self._crds.served():
                location = Location(f"/registry/{crd.group}/{crd.spec_names.plural}/", crd.namespaced)
                for version in crd.served_versions:
                    self._locations[f"{crd.group}/{version.name}", crd.names.kind] = location
            for info in (resource.info for resource in self._builtin):
                self._locations[info.api_version, info.kind] = Location(info.prefix, info.namespaced)
        return self._locations.get((api_version, kind))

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


def group_of(key: str) -> str:
    """Return the API group in a custom resource's storage key, ``/registry/<group>/<plural>/...``."""
    return key.split("/", 3)[2]
