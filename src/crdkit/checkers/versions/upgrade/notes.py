"""Messages for the user about an upgraded CRD."""

from __future__ import annotations

from dataclasses import field

from crdkit.apimachinery.meta.records import record


@record
class Note:
    """A message about a CRD's upgrade to v1. ``needs_action`` marks a problem that the user must fix by hand."""

    message: str
    needs_action: bool = False


@record(frozen=False)
class Notes:
    """The notes collected while upgrading one CRD."""

    notes: list[Note] = field(default_factory=list)

    def info(self, message: str) -> None:
        """Record a change that the user should know about."""
        self.notes.append(Note(message))

    def require_action(self, message: str) -> None:
        """Record a problem that the user must fix by hand."""
        self.notes.append(Note(message, needs_action=True))
