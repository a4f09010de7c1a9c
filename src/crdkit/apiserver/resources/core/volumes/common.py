"""The rules and table columns that PersistentVolumes and their claims share."""

from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.registry.tables.builder import column
from crdkit.apiserver.resources.builtin.field_types.resource_lists import milli_value, quantity
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import Scope

CLASS_ANNOTATION: Final = "volume.beta.kubernetes.io/storage-class"
"""The predecessor of storageClassName."""
_ACCESS_MODES: Final = {
    "ReadWriteOnce": "RWO",
    "ReadOnlyMany": "ROX",
    "ReadWriteMany": "RWX",
    "ReadWriteOncePod": "RWOP",
}


def annotated_class(obj: JsonObject) -> str | None:
    """Return a PV's or PVC's deprecated ``volume.beta.kubernetes.io/storage-class`` annotation, or None."""
    return annotations_of(obj).get(CLASS_ANNOTATION)


def storage_class_name(obj: JsonObject) -> str | None:
    """Return the StorageClass name of a PV or PVC, or None if it is unspecified.

    The deprecated storage-class annotation takes precedence over ``spec.storageClassName``.
    """
    name = annotated_class(obj)
    return obj["spec"].get("storageClassName") if name is None else name


def class_annotation_warnings(obj: JsonObject) -> Iterator[str]:
    """Warn if a PV or PVC has the deprecated ``volume.beta.kubernetes.io/storage-class`` annotation."""
    if annotated_class(obj) is not None:
        advice = 'use "storageClassName" attribute instead'
        yield field_warning((METADATA / "annotations").key(CLASS_ANNOTATION), f"deprecated since v1.8; {advice}")


def validate_sizes(sizes: Mapping[str, str], path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Yield an error for each negative quantity in a map of volume sizes, such as ``{"storage": "-1Gi"}``."""
    for name, size in sizes.items():
        if quantity(size).number < 0:
            shown = size if scope.kube.has(Feature.STORAGE_ERROR_WORDING) else milli_value(size) // 1000
            yield errors.invalid(path.key(name), shown, "must be a valid resource quantity")


def format_access_modes(holder: JsonObject) -> str:
    """Format the ``accessModes`` in a PV's spec or a PVC's status for a table cell, as in ``RWO,ROX``."""
    return ",".join(short for mode, short in _ACCESS_MODES.items() if mode in holder.get("accessModes", ()))


STATUS_COLUMN: Final = column(
    "Status",
    "The phase.",
    lambda obj: "Terminating" if obj["metadata"].get("deletionTimestamp") else obj["status"].get("phase", ""),
)
CLASS_COLUMNS: Final = (
    column("StorageClass", "The name of the StorageClass.", lambda obj: storage_class_name(obj) or ""),
    column(
        "VolumeAttributesClass",
        "The name of the VolumeAttributesClass.",
        lambda obj: obj["spec"].get("volumeAttributesClassName", "<unset>"),
    ),
)
MODE_COLUMN: Final = column("VolumeMode", "Filesystem or Block.", string_field("spec.volumeMode"), wide=True)
