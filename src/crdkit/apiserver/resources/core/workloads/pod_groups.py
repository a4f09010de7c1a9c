"""Validation of the annotations by which a parent controller assigns a workload's pods to a group of a Workload."""

from collections.abc import Iterable, Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apimachinery.meta.version import KubeVersion

GROUP_ANNOTATIONS: Final = ("scheduling.k8s.io/workload-name", "scheduling.k8s.io/group-template-name")
PARENT_ANNOTATION: Final = "scheduling.k8s.io/parent-compositepodgroup"


def validate_group_annotations(
    new: JsonObject, old: JsonObject | None, path: FieldPath, kube: KubeVersion
) -> Iterator[FieldError]:
    """Validate that the object or template at ``path`` has both annotations or neither, if they have changed."""
    annotations = annotations_of(new)
    if not kube.has(Feature.POD_GROUP_ANNOTATIONS) or annotations.keys().isdisjoint(GROUP_ANNOTATIONS):
        return
    if old and not _changed(GROUP_ANNOTATIONS, new, old):
        return
    detail = f"must be set to a non-empty value when {' or '.join(GROUP_ANNOTATIONS)} is set"
    for key in GROUP_ANNOTATIONS:
        if not annotations.get(key):
            yield errors.required((path / "metadata" / "annotations").key(key), detail)


def validate_same_annotations(
    keys: Iterable[str], new: JsonObject, old: JsonObject, kube: KubeVersion
) -> Iterator[FieldError]:
    """Reject an update that adds, changes or removes one of the annotations ``keys``."""
    if not kube.has(Feature.POD_GROUP_ANNOTATIONS):
        return
    for key in _changed(keys, new, old):
        value = annotations_of(new).get(key, "")
        yield errors.invalid((METADATA / "annotations").key(key), value, "field is immutable")


def _changed(keys: Iterable[str], new: JsonObject, old: JsonObject) -> list[str]:
    return [key for key in keys if annotations_of(new).get(key) != annotations_of(old).get(key)]
