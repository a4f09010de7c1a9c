"""Describes the problems in the files given to ``crdkit ui`` for the front end."""

from __future__ import annotations

from collections.abc import Sequence

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.manifests.documents import Document, Input, ScanResult
from crdkit.checkers.report.findings import Report, Subject
from crdkit.checkers.report.formats import finding_json


def describe(report: Report, inputs: Sequence[Input]) -> list[JsonObject]:
    """Return the problems in a report on ``inputs`` as JSON, with one entry per affected object.

    The entry for a CRD includes its source text, so that the user can fix it in the web console's editor.
    """
    by_subject: dict[Subject, list[JsonObject]] = {}
    for finding in report.ordered():
        by_subject.setdefault(finding.subject, []).append(finding_json(finding))
    return [
        {
            "file": subject.file,
            "object": subject.name,
            "findings": findings,
            "crd": _crd_source(inputs[subject.number].document),
        }
        for subject, findings in by_subject.items()
    ]


def _crd_source(document: ScanResult) -> str | None:
    if not isinstance(document, Document) or not is_crd(document.value):
        return None
    is_verbatim = not (document.list_path or document.origin.label)
    return (document.source.data if is_verbatim else yaml.encode(document.value)).decode(errors="replace")
