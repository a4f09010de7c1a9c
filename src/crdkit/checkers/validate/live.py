"""Reads from a cluster the objects that some manifests would update, and those that would affect them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final
from urllib.parse import quote

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import documents, sources
from crdkit.checkers.manifests.documents import Input
from crdkit.checkers.manifests.identity import object_key

if TYPE_CHECKING:
    from crdkit.checkers.remote.client import Client

_CLUSTER_CONTEXT: Final = {
    "admissionregistration.k8s.io/v1": (
        *("ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"),
        *("MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding"),
    ),
    "networking.k8s.io/v1": ("IngressClass",),
    "node.k8s.io/v1": ("RuntimeClass",),
    "scheduling.k8s.io/v1": ("PriorityClass",),
    "storage.k8s.io/v1": ("StorageClass",),
}


def read_existing(source: str, inputs: Sequence[Input]) -> list[Input]:
    """Return the objects in ``cluster:[CONTEXT]`` that matter for ``inputs``, except the CRDs that they use.

    Raises `NoInput` if a request fails, for example for lack of permission.
    """
    with sources.connect(source, "objects") as client:
        found = list(_relevant(_Reader(client), [document.value for document in documents.objects(inputs)]))
    named = {f"{source}/{'/'.join(filter(None, map(str, object_key(obj))))}": obj for obj in found}
    return [item for name, obj in named.items() for item in documents.parse(json.encode(obj), name)]


def _relevant(reader: _Reader, manifests: Sequence[JsonObject]) -> Iterator[JsonObject]:
    for manifest in manifests:
        if (key := object_key(manifest)).name:
            yield from reader.read(string_at(manifest, "apiVersion"), key.group_kind.kind, key.namespace, key.name)
    for namespace in sorted({object_key(manifest).namespace for manifest in manifests}):
        yield from reader.read("v1", "Namespace", name=namespace)
        yield from reader.read("v1", "LimitRange", namespace)
    for api_version, kinds in _CLUSTER_CONTEXT.items():
        for obj in (obj for kind in kinds for obj in reader.read(api_version, kind)):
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
        prefix = f"/{'apis' if '/' in api_version else 'api'}/{quote(api_version)}"
        if api_version not in self._resources:
            self._resources[api_version] = self._get(prefix).get("resources") or []
        for resource in self._resources[api_version]:
            if resource["kind"] == kind and "/" not in resource["name"] and "get" in resource["verbs"]:
                scope = f"/namespaces/{quote(namespace, safe='')}" if namespace and resource["namespaced"] else ""
                path = f"{prefix}{scope}/{resource['name']}"
                found = [self._get(f"{path}/{quote(name, safe='')}")] if name else self._client.list(path)
                return [{"apiVersion": api_version, "kind": kind} | obj for obj in found if obj]
        return []

    def _get(self, path: str) -> JsonObject:
        from crdkit.checkers.remote.client import ApiError  # noqa: PLC0415 (most runs read only files)

        try:
            return {} if {".", ".."} & set(path.split("/")) else self._client.call("GET", path)
        except ApiError as error:
            if error.code != 404:
                raise
            return {}
