"""What of an object anybody owns: all but what identifies it, and what the server alone writes."""

from __future__ import annotations

from typing import Final

from crdkit.managedfields.fieldpath import sets
from crdkit.managedfields.fieldpath.sets import FieldSet

_SYSTEM_FIELDS: Final = (
    "name",
    "namespace",
    "creationTimestamp",
    "selfLink",
    "uid",
    "clusterName",
    "generation",
    "managedFields",
    "resourceVersion",
)
_NEVER_OWNED: Final = sets.of(
    ("f:apiVersion",), ("f:kind",), ("f:metadata",), *(("f:metadata", f"f:{name}") for name in _SYSTEM_FIELDS)
)


def ownable(fields: FieldSet) -> FieldSet:
    """Those of the fields that somebody may own; the same set if all may be."""
    return sets.difference(fields, _NEVER_OWNED)
