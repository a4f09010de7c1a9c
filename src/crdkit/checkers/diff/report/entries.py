"""Combines the same change at several places into one entry of a report.

A *place* is a field that changed. For example, if a CRD uses one Go type in ten fields, a new maxLength in that type
gives ten changes with the same message. The report shows them as one entry with ten places and one example.
"""

from collections.abc import Iterable
from typing import NamedTuple

from crdkit.apimachinery.meta.paths import FieldPath, format_path
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.diff.changes import CRDChange


class Place(NamedTuple):
    """A field that changed: in the custom resources of ``versions``, or in the CRD itself if ``versions`` is empty."""

    crd: str
    versions: tuple[str, ...]
    path: FieldPath

    @property
    def heading(self) -> str:
        """The CRD's name with the versions."""
        return f"{self.crd} {', '.join(self.versions)}".rstrip()

    def __str__(self) -> str:
        return f"{self.heading}: {format_path(self.path)}" if self.path else self.heading


@record
class ReportEntry:
    """The ``changes`` that a report shows as one, since they are the same change at different places."""

    changes: list[CRDChange]

    @property
    def first(self) -> CRDChange:
        """The change that represents the entry: the first that has a proof, or else simply the first."""
        return next((change for change in self.changes if change.proof), self.changes[0])

    @property
    def places(self) -> list[Place]:
        """The distinct fields that changed."""
        versions: dict[tuple[str, FieldPath], list[str]] = {}
        for change in self.changes:
            names = versions.setdefault((change.crd, change.path), [])
            if change.version and change.version not in names:
                names.append(change.version)
        return [Place(crd, tuple(names), path) for (crd, path), names in versions.items()]

    @property
    def note(self) -> str:
        """The remark after the message that names the embedded Kubernetes type from which the change comes, or ""."""
        followed = self.first.kubernetes_type
        return f" (follows the Kubernetes type {followed})" if followed else ""

    def as_json(self) -> JsonObject:
        """Return the entry as ``crdkit diff -o json`` prints it."""
        places = [
            {"crd": change.crd, "version": change.version, "path": format_path(change.path)} for change in self.changes
        ]
        return self.first.as_json() | {"places": places}


def group(changes: Iterable[CRDChange]) -> list[ReportEntry]:
    """Combine the changes that have the same verdict and message."""
    groups: dict[tuple[object, ...], list[CRDChange]] = {}
    for change in changes:
        is_in_schema = change.version is not None
        groups.setdefault((is_in_schema, change.label, change.message, change.kubernetes_type), []).append(change)
    return list(map(ReportEntry, groups.values()))
