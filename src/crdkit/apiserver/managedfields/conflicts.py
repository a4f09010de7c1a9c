"""Builds the 409 error for a server-side apply that would change fields owned by other field managers."""

from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apiserver.managedfields.entries import ManagerId
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.sets import FieldSet

type Conflicts = dict[ManagerId, FieldSet]
"""For each other field manager, the fields that it owns and that an apply would change."""


def reject_conflicts(conflicts: Conflicts, allowed: FieldSet) -> None:
    """Reject a server-side apply with a 409 `StatusError` that lists each conflicting field and its manager.

    Conflicts on the ``allowed`` fields are ignored. If no others remain, nothing is raised.
    """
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
