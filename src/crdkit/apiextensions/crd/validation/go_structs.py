"""Rendering of ``spec.versions`` as kube-apiserver's internal Go structs, for errors that print the whole list."""

from typing import Final

from crdkit.apiextensions.schema.go_structs import BOOL, INT, SCHEMA, STRING, pointer_to, slice_of, struct
from crdkit.apimachinery.gocompat.fmt import Rendered
from crdkit.apimachinery.meta.types import JsonObject

_VALIDATION: Final = struct("CustomResourceValidation", {"openAPIV3Schema": pointer_to(SCHEMA)})
_SCALE: Final = struct(
    "CustomResourceSubresourceScale",
    {"specReplicasPath": STRING, "statusReplicasPath": STRING, "labelSelectorPath": pointer_to(STRING)},
)
_SUBRESOURCES: Final = struct(
    "CustomResourceSubresources",
    {"status": pointer_to(struct("CustomResourceSubresourceStatus", {})), "scale": pointer_to(_SCALE)},
)
_COLUMN: Final = struct(
    "CustomResourceColumnDefinition",
    {"name": STRING, "type": STRING, "format": STRING, "description": STRING, "priority": INT, "jsonPath": STRING},
)
_VERSION: Final = struct(
    "CustomResourceDefinitionVersion",
    {
        "name": STRING,
        "served": BOOL,
        "storage": BOOL,
        "deprecated": BOOL,
        "deprecationWarning": pointer_to(STRING),
        "schema": pointer_to(_VALIDATION),
        "subresources": pointer_to(_SUBRESOURCES),
        "additionalPrinterColumns": slice_of(_COLUMN),
        "selectableFields": slice_of(struct("SelectableField", {"jsonPath": STRING})),
    },
)


def versions_struct(versions: list[JsonObject] | None) -> Rendered:
    """Format a CRD's ``spec.versions`` as kube-apiserver prints the list after "Invalid value:" in an error.

    The output uses Go's field names, such as ``Name`` and ``Served``.
    """
    return slice_of(_VERSION).render(versions)
