"""Turns the results of ``crdkit diff`` into findings, for baselines and the formats that all checkers share."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.checkers.diff.changes import CRDChange, Verdict
from crdkit.checkers.diff.objects import AffectedObject
from crdkit.checkers.diff.report.entries import ReportEntry
from crdkit.checkers.lines import schema_path
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.report.findings import Finding, Severity, Subject, field_text

_ADVICE: Final = {
    "breaking": "A request that worked with the old CRD is rejected or loses fields.",
    "review": "Existing requests still work, but storage, defaults, field ownership or the upgrade need attention.",
    "undecided": "The change was neither proven breaking nor shown to be safe.",
}


def is_ignored(change: CRDChange, fields: Sequence[FieldPath], versions: Sequence[str]) -> bool:
    """Return whether a change is to one of ``versions``, or to a field at or below one of ``fields``.

    Both are lists of patterns, from ``--ignore-version`` and ``--ignore-field``. ``fields`` do not hide a change that
    makes server-side apply fail for the whole object, since that also affects clients which never use the field.
    """
    if (version := change.affected_version) and any(fnmatchcase(version, pattern) for pattern in versions):
        return True
    if not change.version or change.fails_apply:
        return False
    return any(paths.matches(pattern, change.path) for pattern in fields)


def crd_subject(name: str, document: Document) -> Subject:
    """Return the subject of the findings about a CRD."""
    return Subject(document.file, 0, name)


def change_finding(change: CRDChange, document: Document, *, fail_on_unchecked: bool = False) -> Finding:
    """Return the finding for a change that is not compatible, located in the CRD's manifest."""
    is_error = change.verdict is Verdict.BREAKING or (change.undecided and fail_on_unchecked)
    severity = Severity.ERROR if is_error else Severity.WARNING
    message = f"{change.message} (in {change.version})" if change.version else change.message
    line = document.line(schema_path(change.version, change.path) if change.version else change.path)
    subject = crd_subject(change.crd, document)
    return Finding(subject, line, severity, field_text(change.path), message, change.label, _ADVICE[change.label])


def entry_finding(entry: ReportEntry, documents: Mapping[str, Document], *, fail_on_unchecked: bool) -> Finding:
    """Return one finding for all fields with the same change, located at `ReportEntry.first`.

    ``documents`` has the manifests of the CRDs by name.
    """
    first = entry.first
    places = entry.places
    finding = change_finding(first, documents[first.crd], fail_on_unchecked=fail_on_unchecked)
    if len(places) > 1:
        message = f"{first.message}{entry.note} ({len(places)} places: {'; '.join(map(str, places))})"
    elif places[0].versions:
        message = f"{first.message}{entry.note} (in {', '.join(places[0].versions)})"
    else:
        message = first.message
    return replace(finding, message=message)


def object_finding(obj: AffectedObject) -> Finding:
    """Return the finding for an existing object that a change affects."""
    subject = Subject(obj.file, 0, f"{obj.kind} {obj.name}")
    effect, *details = obj.describe()
    return Finding(subject, obj.line, Severity.ERROR, "", f"{effect}: {'; '.join(details)}", "affected-object")
