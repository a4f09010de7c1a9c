"""Collects the served API groups, versions and resources, from which the discovery documents are built.

CRDs are reduced to records with the same fields as built-in kinds, so an `APIResource` can be either.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple, Protocol

from crdkit.apiextensions.crd.model import CRD, CRDVersion
from crdkit.apiextensions.crd.versions import sort_by_priority
from crdkit.apimachinery.scheme.kinds import SCALE_SUBRESOURCE, BuiltinKind, Subresource, storage_version_hash
from crdkit.apiserver.registry.info import ALL_VERBS
from crdkit.apiserver.resources.apiregistration.availability import RemoteAPI

_TERMINATING_VERBS: Final = ("delete", "deletecollection", "get", "list", "watch")


class CRDLister(Protocol):
    """A source of the current CRDs."""

    @property
    def generation(self) -> int:
        """A counter that changes whenever a CRD does."""
        ...

    def all(self) -> list[CRD]:
        """Return every CRD, established or not."""
        ...


class _CustomResource(NamedTuple):
    """The names, scope and verbs that API discovery lists for one custom resource, such as ``crontabs``."""

    plural: str
    singular: str
    kind: str
    namespaced: bool
    verbs: Sequence[str]
    short_names: Sequence[str]
    categories: Sequence[str]
    storage_version_hash: str
    subresources: Sequence[Subresource]


APIResource = BuiltinKind | _CustomResource
Catalog = dict[str, dict[str, list[APIResource]]]
"""Resources by group and version. Built-in groups come first, and versions are in order of priority."""


def build_catalog(kinds: Iterable[BuiltinKind], crds: Iterable[CRD], stale: Iterable[RemoteAPI] = ()) -> Catalog:
    """Return the resources to list in API discovery, as ``{group: {version: [resource, ...]}}``.

    A CRD's group and versions appear immediately. Its resource is listed under them only once the CRD is
    established. The ``stale`` versions, whose APIServices are unavailable, have no resources.
    """
    catalog: Catalog = {}
    for kind in kinds:
        catalog.setdefault(kind.group, {}).setdefault(kind.version, []).append(kind)
    custom: Catalog = {}
    for crd in sorted(crds, key=lambda crd: (crd.group, crd.spec_names.plural)):
        for version in crd.served_versions:
            resources = custom.setdefault(crd.group, {}).setdefault(version.name, [])
            if crd.established:
                resources.append(_custom_resource(version))
    for group, versions in custom.items():
        for name in sort_by_priority(sorted(versions)):
            catalog.setdefault(group, {}).setdefault(name, versions[name])
    for api in stale:
        catalog.setdefault(api.group, {})[api.version] = []
    return catalog


def _custom_resource(version: CRDVersion) -> _CustomResource:
    crd, storage = version.crd, version.crd.storage_version
    subresources = {Subresource("status"): version.has_status, SCALE_SUBRESOURCE: version.scale is not None}
    return _CustomResource(
        crd.names.plural,
        crd.names.singular,
        crd.names.kind,
        crd.namespaced,
        _TERMINATING_VERBS if crd.terminating else ALL_VERBS,
        crd.names.short_names,
        crd.names.categories,
        storage_version_hash(crd.group, storage.name, crd.spec_names.kind) if storage.served else "",
        [subresource for subresource, enabled in subresources.items() if enabled],
    )
