"""The DefaultStorageClass and DefaultIngressClass admission plugins."""

from collections.abc import Callable
from typing import override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import Cluster, WriteContext
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.core.volumes.common import storage_class_name
from crdkit.apiserver.resources.networking.ingress_class import CLASS_ANNOTATION, is_default_ingress_class
from crdkit.apiserver.resources.storage.classes import is_default_storage_class


def _default_class(cluster: Cluster, api_version: str, kind: str, is_default: Callable[[JsonObject], bool]) -> str:
    """Return the name of the default StorageClass or IngressClass, or "" if there is none.

    If several are marked as the default, the newest wins, and then the first by name.
    """
    info = cluster.resolve_kind(api_version, kind)
    entries = cluster.cache.list(info.prefix).entries if info else ()
    classes = (json.decode(entry.value) for entry in entries if b"is-default-class" in entry.value)
    newest = max(filter(is_default, classes), key=string_field("metadata.creationTimestamp"), default=None)
    return newest["metadata"]["name"] if newest else ""


class DefaultStorageClass(AdmissionPlugin):
    """Sets the default StorageClass on new PVCs that specify none. An explicit empty class name is left alone."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is not None or storage_class_name(new) is not None:
            return
        if name := _default_class(self.cluster, "storage.k8s.io/v1", "StorageClass", is_default_storage_class):
            new["spec"]["storageClassName"] = name


class DefaultIngressClass(AdmissionPlugin):
    """Gives the default IngressClass to new Ingresses that specify no class."""

    @override
    async def mutate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old is not None or CLASS_ANNOTATION in annotations_of(new):
            return
        if name := _default_class(self.cluster, "networking.k8s.io/v1", "IngressClass", is_default_ingress_class):
            new["spec"].setdefault("ingressClassName", name)
