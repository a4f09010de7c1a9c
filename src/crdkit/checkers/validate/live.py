"""Reads from a cluster the objects that some manifests would update, and the objects that would affect them."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import TYPE_CHECKING, Final
from urllib.parse import quote, urlencode

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import documents, sources
from crdkit.checkers.manifests.documents import Input
from crdkit.checkers.manifests.identity import object_key
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.validate import releases

if TYPE_CHECKING:
    from crdkit.checkers.remote.client import Client

_CLUSTER_CONTEXT: Final = {
    "admissionregistration.k8s.io/v1": (
        "ValidatingAdmissionPolicy",
        "ValidatingAdmissionPolicyBinding",
        "MutatingAdmissionPolicy",
        "MutatingAdmissionPolicyBinding",
    ),
    "networking.k8s.io/v1": ("IngressClass",),
    "node.k8s.io/v1": ("RuntimeClass",),
    "scheduling.k8s.io/v1": ("PriorityClass",),
    "storage.k8s.io/v1": ("StorageClass",),
}
"""The cluster-scoped kinds that admission reads. All their objects are fetched, since any of them may apply."""


def read_existing(source: str, inputs: Sequence[Input]) -> list[Input]:
    """Return the objects in ``cluster:[CONTEXT]`` that matter for ``inputs``, except the CRDs that they use.

    Raises `NoInput` if a request fails, for example for lack of permission.
    """
    manifests = list(documents.objects(inputs))
    with sources.connect(source, "objects") as client:
        reader = _Reader(client)
        found = list(_relevant(reader, [document.value for document in manifests]))
        if any(document.origin.tool is Tool.HELM for document in manifests):
            for key in sorted(set(filter(None, map(releases.key_of, found)))):
                found += reader.read_revisions(key)
    by_name = {_file_name(source, obj): obj for obj in found}
    return [item for name, obj in by_name.items() for item in documents.parse(json.encode(obj), name)]


def _file_name(source: str, obj: JsonObject) -> str:
    """Return what reports show in place of a file, such as ``cluster:/Deployment.apps/default/web``."""
    parts = [str(part) for part in object_key(obj)]
    return f"{source}/" + "/".join(part for part in parts if part)


def _relevant(reader: _Reader, manifests: Sequence[JsonObject]) -> Iterator[JsonObject]:
    """Yield the live version of each manifest, and the objects that admission would read for the manifests.

    Those are their Namespaces with their LimitRanges, and all policies, bindings, policy parameters and classes.
    """
    for manifest in manifests:
        key = object_key(manifest)
        if key.name:
            yield from reader.read(string_at(manifest, "apiVersion"), key.group_kind.kind, key.namespace, key.name)
    for namespace in sorted({object_key(manifest).namespace for manifest in manifests}):
        yield from reader.read("v1", "Namespace", name=namespace)
        yield from reader.read("v1", "LimitRange", namespace)
    for api_version, kinds in _CLUSTER_CONTEXT.items():
        for kind in kinds:
            for obj in reader.read(api_version, kind):
                yield obj
                if params := obj.get("spec", {}).get("paramKind"):
                    yield from reader.read(params["apiVersion"], params["kind"])


class _Reader:
    """Reads objects by kind, using the cluster's discovery documents."""

    def __init__(self, client: Client) -> None:
        self._client = client
        self._resources: dict[str, list[JsonObject]] = {}

    def read(self, api_version: str, kind: str, namespace: str = "", name: str = "") -> list[JsonObject]:
        """Return the named object, or all of a kind. The list is empty if the object or the kind does not exist."""
        root = "apis" if "/" in api_version else "api"
        path = f"/{root}/{quote(api_version)}"
        resource = self._find_resource(path, kind)
        if resource is None:
            return []
        if namespace and resource["namespaced"]:
            path += f"/namespaces/{quote(namespace, safe='')}"
        path += f"/{resource['name']}"
        found = [self._get(f"{path}/{quote(name, safe='')}")] if name else self._client.list(path)
        return [{"apiVersion": api_version, "kind": kind} | obj for obj in found if obj]

    def read_revisions(self, key: releases.ReleaseKey) -> list[JsonObject]:
        """Return the Secrets in which Helm records a release. The list is empty if the user may not read them."""
        if names.dns1123_label(key.namespace) or names.dns1123_subdomain(key.name):
            return []
        query = urlencode({"labelSelector": f"owner=helm,name={key.name},status in (deployed,failed)"})
        found = self._get(f"/api/v1/namespaces/{key.namespace}/secrets?{query}", tolerated=(400, 403))
        return [{"apiVersion": "v1", "kind": "Secret"} | secret for secret in found.get("items") or ()]

    def _find_resource(self, discovery_path: str, kind: str) -> JsonObject | None:
        """Return the entry for a kind in the discovery document of an API version, if its objects can be read."""
        if discovery_path not in self._resources:
            self._resources[discovery_path] = self._get(discovery_path).get("resources") or []
        for resource in self._resources[discovery_path]:
            if resource["kind"] == kind and "/" not in resource["name"] and "get" in resource["verbs"]:
                return resource
        return None

    def _get(self, path: str, *, tolerated: Collection[int] = (404,)) -> JsonObject:
        """Return the response to a GET. It is empty for a ``tolerated`` status, and for a name such as ``..``."""
        from crdkit.checkers.remote.client import ApiError  # noqa: PLC0415 (most runs read only files)

        if {".", ".."} & set(path.split("/")):
            return {}
        try:
            return self._client.call("GET", path)
        except ApiError as error:
            if error.code not in tolerated:
                raise
            return {}
