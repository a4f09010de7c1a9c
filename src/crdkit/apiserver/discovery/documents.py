"""Builds the discovery documents, both unaggregated and aggregated.

See https://kubernetes.io/docs/concepts/overview/kubernetes-api/#discovery-api.
"""

from collections.abc import Iterator, Sequence

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import BuiltinKind, Subresource
from crdkit.apiserver.aggregation.remote_apis import RemoteAPI
from crdkit.apiserver.discovery.catalog import APIResource, Catalog


def api_versions(address: str) -> JsonObject:
    """Return the APIVersions response for ``GET /api``. ``address`` is the server's ``host:port``."""
    return {
        "kind": "APIVersions",
        "versions": ["v1"],
        "serverAddressByClientCIDRs": [{"clientCIDR": "0.0.0.0/0", "serverAddress": address}],
    }


def group_list(catalog: Catalog) -> JsonObject:
    """Return the APIGroupList response for ``GET /apis``."""
    return {"kind": "APIGroupList", "apiVersion": "v1", "groups": [_group(catalog, name) for name in catalog if name]}


def api_group(catalog: Catalog, name: str) -> JsonObject | None:
    """Return the APIGroup response for ``GET /apis/<name>``, or None if the group is not served."""
    return {"kind": "APIGroup", "apiVersion": "v1", **_group(catalog, name)} if name in catalog else None


def _group(catalog: Catalog, name: str) -> JsonObject:
    versions = [{"groupVersion": f"{name}/{version}", "version": version} for version in catalog[name]]
    return {"name": name, "versions": versions, "preferredVersion": versions[0]}


def resource_list(catalog: Catalog, group: str, version: str) -> JsonObject | None:
    """Return the document at ``/api/v1`` or ``/apis/GROUP/VERSION``, or None if it has no resources."""
    entries = [entry for resource in catalog.get(group, {}).get(version, ()) for entry in _entries(resource)]
    if not entries:
        return None
    if not group:
        return {"kind": "APIResourceList", "groupVersion": version, "resources": entries}
    return {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": f"{group}/{version}", "resources": entries}


def _entries(resource: APIResource) -> Iterator[JsonObject]:
    yield {
        "name": resource.plural,
        "singularName": resource.singular,
        "namespaced": resource.namespaced,
        "kind": resource.kind,
        "verbs": list(resource.verbs),
        **_optional_fields(resource, storageVersionHash=resource.storage_version_hash),
    }
    for subresource in resource.subresources:
        yield {
            "name": f"{resource.plural}/{subresource.name}",
            "singularName": "",
            "namespaced": resource.namespaced,
            **_subresource_kind(resource, subresource),
            "verbs": list(subresource.verbs),
        }


def _subresource_kind(resource: APIResource, subresource: Subresource) -> JsonObject:
    """Return the fields of a discovery entry that say which kind a subresource serves.

    For pods/status, that is ``{"kind": "Pod"}``. A kind from another API, such as Scale, also gets ``group`` and
    ``version``.
    """
    group, _, version = subresource.api_version.rpartition("/")
    return ({"group": group, "version": version} if version else {}) | {"kind": subresource.kind or resource.kind}


def aggregated(catalog: Catalog, kube: KubeVersion, *, core: bool, remote: Sequence[RemoteAPI] = ()) -> JsonObject:
    """Return the APIGroupDiscoveryList of the core group (``/api``) or of all other groups (``/apis``).

    The ``remote`` APIs must be in the catalog. Their resources are listed as their servers have described them.
    """
    by_version = {(api.group, api.version): api for api in remote}
    items = []
    for group in [""] if core else filter(None, catalog):
        metadata: JsonObject = {"name": group} if group else {}
        if not kube.has(Feature.OMIT_NULL_CREATION_TIMESTAMP):
            metadata["creationTimestamp"] = None
        versions = []
        for name, resources in catalog[group].items():
            if api := by_version.get((group, name)):
                versions.append(_version(name, api.discovered.resources if api.discovered else None))
            elif resources:
                versions.append(_version(name, [_aggregate(resource, group, name) for resource in resources]))
        if versions:
            items.append({"metadata": metadata, "versions": versions})
    return {"kind": "APIGroupDiscoveryList", "apiVersion": "apidiscovery.k8s.io/v2", "metadata": {}, "items": items}


def _version(name: str, resources: list[JsonObject] | None) -> JsonObject:
    """Return an APIVersionDiscovery. ``resources`` is None if they could not be discovered."""
    if not resources:
        return {"version": name, "freshness": "Stale" if resources is None else "Current"}
    return {"version": name, "resources": resources, "freshness": "Current"}


def _aggregate(resource: APIResource, group: str, version: str) -> JsonObject:
    if isinstance(resource, BuiltinKind):  # An empty group and version mean those of the enclosing list.
        group = version = ""
    kind = {"group": group, "version": version, "kind": resource.kind}
    subresources = [
        {
            "subresource": subresource.name,
            "responseKind": kind | _subresource_kind(resource, subresource),
            "verbs": list(subresource.verbs),
        }
        for subresource in resource.subresources
    ]
    return {
        "resource": resource.plural,
        "responseKind": kind,
        "scope": "Namespaced" if resource.namespaced else "Cluster",
        "singularResource": resource.singular,
        "verbs": list(resource.verbs),
        **_optional_fields(resource, subresources=subresources),
    }


def _optional_fields(resource: APIResource, **extra: object) -> JsonObject:
    fields = {"shortNames": list(resource.short_names), "categories": list(resource.categories), **extra}
    return {name: value for name, value in fields.items() if value}
