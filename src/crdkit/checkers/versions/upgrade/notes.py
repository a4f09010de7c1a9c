"""Messages for the user about an upgraded CRD."""

from __future__ import annotations

from crdkit.apimachinery.meta.records import record


@record
class Note:
    """A message about a CRD's upgrade to v1. ``needs_action`` marks a problem that the user must fix by hand."""

    message: str
    needs_action: bool = False
