"""Completes a report with what was not checked, and keeps the faults of a base revision from failing it."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Final

from crdkit.manifests import documents, exclusions, files
from crdkit.report.findings import Finding, Report, Severity, Subject
from crdkit.report.formats import abbreviate

_CHOSEN: Final = ("--skip-kind", "cases for crdkit test")
_NOT_FOR_A_CLUSTER: Final = re.compile(rb"\{\{|\{%|^status:|[{,] ?status:", re.MULTILINE)
"""Marks a template or an assertion."""


def add_unrendered(report: Report, reasons: Mapping[tuple[str, str], str]) -> None:
    """Count the objects and files that deploy more than was rendered as checked in part, given by file and name."""
    known = {(it.file, _plain_name(it.name)): it for it in (*report.checked, *report.skip_reasons)}
    for (file, name), reason in reasons.items():
        subject = known.get((file, _plain_name(name))) or Subject(file, -1, name)
        if not report.skip_reasons.get(subject, "").startswith(_CHOSEN):
            report.partial[subject] = reason
    if any("--allow-remote" in reason for reason in reasons.values()):
        report.hints.append("To fetch the charts and bases that are not in the checkout, add: --allow-remote")


def _plain_name(name: str) -> str:
    return name.partition(" (")[0].replace(" default/", " ")


def as_errors(report: Report) -> list[Finding]:
    """Return an error for each object that was skipped or checked only in part, unless the user chose to skip it."""
    reasons = report.skip_reasons | report.partial
    reasons |= {Subject(file, -1): reason for file, reason in report.files.items() if reason == files.OUTSIDE}
    unchosen = ((subject, reason) for subject, reason in reasons.items() if not reason.startswith(_CHOSEN))
    return [Finding(subject, 1, Severity.ERROR, "", f"not checked: {reason}") for subject, reason in unchosen]


def excuse(report: Report, revisions: tuple[str, ...]) -> None:
    """Turn the findings in the files of base revisions, whose names begin with ``revisions``, into mere warnings."""
    for index, it in enumerate(report.findings):
        if it.subject.file.startswith(revisions) and it.subject.file not in report.files:
            prefix = "left out of the comparison: " if it.severity is Severity.ERROR else ""
            report.findings[index] = replace(it, severity=Severity.WARNING, message=prefix + it.message, can_fail=False)


def exclusion_hint(report: Report) -> list[str]:
    """Return the setting that would leave out the invalid files which look like tests, templates or assertions."""
    errors = (it for it in report.findings if it.severity is Severity.ERROR and "(rendered from" not in it.subject.name)
    patterns = set()
    for file in {it.file for it in errors if files.is_file(Path(it.file)) and not it.message.startswith("not checked")}:
        if directory := exclusions.test_directory(file):
            patterns.add(directory)
        elif _NOT_FOR_A_CLUSTER.search(documents.read_bytes(file)):
            patterns.add(files.relative_path(file))
    if len(patterns) > 3:
        patterns = {str(parent) if (parent := Path(it).parent).name and Path(it).suffix else it for it in patterns}
    listed = abbreviate(sorted(patterns), 10)
    return [f"If some files are not meant to be applied, add to .crdkit.yaml: exclude: [{listed}]"] if patterns else []
