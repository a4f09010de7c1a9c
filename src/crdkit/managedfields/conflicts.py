"""Apply conflicts and their 409 response."""

from __future__ import annotations

from typing import TypeAlias

from crdkit.managedfields.entries import ManagerId
from crdkit.managedfields.fieldpath import sets
from crdkit.managedfields.fieldpath.sets import FieldSet
from crdkit.meta.status import StatusError, failure

Conflicts: TypeAlias = dict[ManagerId, FieldSet]
"""The fields of other managers that an apply would change."""


def reject_conflicts(conflicts: Conflicts, allowed: FieldSet) -> None:
    """Raise a 409 `StatusError`, with one cause per field, unless every conflicting field is ``allowed``."""
    causes, lines = [], []
    for manager in sorted(conflicts, key=ManagerId.sort_key):
        if fields := sets.difference(conflicts[manager], allowed):
            lines.append(f"conflicts with {manager}:")
            for path in map(sets.format_path, sets.paths(fields)):
                lines.append(f"- {path}")
                causes.append({"reason": "FieldManagerConflict", "message": f"conflict with {manager}", "field": path})
    if not causes:
        return
    if len(causes) == 1:
        message = f"Apply failed with 1 conflict: {causes[0]['message']}: {causes[0]['field']}"
    else:
        message = f"Apply failed with {len(causes)} conflicts: " + "\n".join(lines)
    raise StatusError(failure(409, "Conflict", message, {"causes": causes}))
