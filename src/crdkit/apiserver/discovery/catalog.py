"""Collects the served API groups, versions and resources, from which the discovery documents are built.

CRDs and the resources of extension API servers are reduced to records with the same fields as built-in kinds, so an
`APIResource` can be any of them.
"""

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple, Protocol

from crdkit.apiextensions.crd.model import CRD, CRDVersion
from crdkit.apiextensions.crd.versions import priority_key, sort_by_priority
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import SCALE_SUBRESOURCE, BuiltinKind, Subresource, storage_version_hash
from crdkit.apiserver.aggregation.remote_apis import RemoteAPI
from crdkit.apiserver.registry.info import ALL_VERBS
from crdkit.apiserver.resources.apiregistration.automanaged import CRD_GROUP_PRIORITY, CRD_VERSION_PRIORITY
from crdkit.apiserver.resources.bootstrap.objects import group_priority

_TERMINATING_VERBS: Final = ("delete", "deletecollection", "get", "list", "watch")
_AGGREGATOR_PRIORITY: Final = 18000
"""The priority of apiregistration.k8s.io, which has no APIService."""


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


def build_catalog(kinds: Iterable[BuiltinKind], crds: Iterable[CRD], remote: Sequence[RemoteAPI] = ()) -> Catalog:
    """Return the resources to list in API discovery, as ``{group: {version: [resource, ...]}}``.

    A CRD's group and versions appear immediately. Its resource is listed under them only once the CRD is
    established. A ``remote`` version takes the place of a local one, and has no resources if its discovery fails.
    """
    catalog: Catalog = {}
    for kind in kinds:
        catalog.setdefault(kind.group, {}).setdefault(kind.version, []).append(kind)
    priorities = {group: group_priority(group) or _AGGREGATOR_PRIORITY for group in catalog}
    custom: Catalog = {}
    for crd in sorted(crds, key=lambda crd: (crd.group, crd.spec_names.plural)):
        for version in crd.served_versions:
            resources = custom.setdefault(crd.group, {}).setdefault(version.name, [])
            if crd.established:
                resources.append(_custom_resource(version))
    for group, versions in custom.items():
        for name in sort_by_priority(sorted(versions)):
            catalog.setdefault(group, {}).setdefault(name, versions[name])
        priorities.setdefault(group, CRD_GROUP_PRIORITY)
    for group in {api.group for api in remote}:
        apis = [api for api in remote if api.group == group]
        priorities[group] = max(priorities.get(group, 0), *(api.group_priority for api in apis))
        catalog[group] = _with_remote_versions(catalog.get(group, {}), apis)
    if not remote:
        return catalog
    # kubectl takes an ambiguous name, such as the "pods" of a metrics server, from the first group that has it.
    return {group: catalog[group] for group in sorted(catalog, key=lambda group: (-priorities[group], group))}


def _with_remote_versions(
    versions: dict[str, list[APIResource]], apis: Sequence[RemoteAPI]
) -> dict[str, list[APIResource]]:
    """Return the local ``versions`` of a group together with its remote ones, in order of priority."""
    merged = dict(versions)
    priorities = dict.fromkeys(versions, CRD_VERSION_PRIORITY)
    for api in apis:
        merged[api.version] = [_remote_resource(entry) for entry in api.discovered.resources] if api.discovered else []
        priorities[api.version] = api.version_priority
    return {name: merged[name] for name in sorted(merged, key=lambda name: (-priorities[name], priority_key(name)))}


def _remote_resource(entry: JsonObject) -> _CustomResource:
    """Return the names of a resource in aggregated discovery. Clients get the entry itself, with its subresources."""
    return _CustomResource(
        entry["resource"],
        entry["singularResource"],
        entry["responseKind"]["kind"],
        entry["scope"] == "Namespaced",
        entry["verbs"] or (),
        entry.get("shortNames", ()),
        entry.get("categories", ()),
        "",
        (),
    )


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
