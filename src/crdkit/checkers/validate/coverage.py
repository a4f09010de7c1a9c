"""Completes a report with what was not checked, and keeps the faults of a base revision from failing it."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Final

from crdkit.checkers.manifests import documents, exclusions, files
from crdkit.checkers.manifests.coverage import Unrendered
from crdkit.checkers.manifests.documents import DocumentSyntaxError, Input
from crdkit.checkers.manifests.loading import Manifests
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.report.unchecked import Level, Reason

_MAX_PATTERNS: Final = 5
_NEEDS_NETWORK: Final = (Reason.REMOTE_CHART, Reason.REMOTE_BASE, Reason.REMOTE_SCHEMA, Reason.MISSING_DEPENDENCY)
_NOT_FOR_A_CLUSTER: Final = re.compile(rb"\{\{|\{%|(?:^|[{,] ?)status:(?! \{\})", re.MULTILINE)
"""Marks a template or an assertion. An empty status does not count, since kubectl writes one into new manifests."""


def add_unrendered(report: Report, entries: Sequence[Unrendered], *, allow_remote: bool) -> None:
    """Count the objects and directories that deploy more than was rendered as checked in part."""
    known = {(subject.file, _plain_name(subject.name)): subject for subject in (*report.checked, *report.skip_reasons)}
    for file, name, cause, line in entries:
        report.add_partial(known.get((file, _plain_name(name))) or Subject(file, -1, name, line), cause)
    if not allow_remote and any(entry.cause.reason in _NEEDS_NETWORK for entry in entries):
        report.hints.append("To fetch the charts and bases that are not in the checkout, add: --allow-remote")


def _plain_name(name: str) -> str:
    """Return the name of an object without its origin and the default namespace."""
    return name.partition(" (")[0].replace(" default/", " ")


def base_warnings(base: Manifests, current: Manifests) -> list[Finding]:
    """Return a warning for each part of the base that was not rendered, unless it is not rendered now either."""
    names = {entry.name for entry in current.unrendered}
    notes = []
    for file, name, cause, _ in base.unrendered:
        current_name = name.rpartition(":./")[2]  # A directory of the base is named REVISION:./PATH.
        if current_name not in names:
            notes.append((file, f"{name}: {cause}"))
    return Manifests(notes=[*base.notes, *notes]).warnings


def as_errors(report: Report) -> list[Finding]:
    """Return an error for each file or object that was skipped or checked only in part, unless that is expected."""
    entries = list(report.skip_reasons.items())
    entries += [(subject, cause) for subject, causes in report.partial.items() for cause in causes]
    entries += [(Subject(file, -1), cause) for file, cause in report.files.items() if cause]
    return [
        Finding(subject, subject.line, Severity.ERROR, "", f"not checked: {cause}")
        for subject, cause in entries
        if cause.reason.level is not Level.EXPECTED
    ]


def excuse(report: Report, revisions: tuple[str, ...]) -> None:
    """Turn the findings in the files of base revisions, whose names begin with ``revisions``, into mere warnings.

    Those that the new files still have are dropped.
    """
    base = []
    current = []
    for finding in report.findings:
        file = finding.subject.file
        if file.startswith(revisions) and file not in report.files:
            base.append(finding)
        else:
            current.append(finding)
    remaining = {_plain_message(finding.message, revisions) for finding in current}
    for finding in base:
        if _plain_message(finding.message, revisions) not in remaining:
            prefix = "left out of the comparison: " if finding.severity is Severity.ERROR else ""
            current.append(
                replace(finding, severity=Severity.WARNING, message=prefix + finding.message, can_fail=False)
            )
    report.findings = current


def _plain_message(message: str, revisions: tuple[str, ...]) -> str:
    """Return a message without the paths in it, which differ between revisions."""
    return " ".join(word for word in message.split() if "/" not in word and not word.startswith(revisions))


def exclusion_hint(findings: Iterable[Finding], inputs: Iterable[Input]) -> list[str]:
    """Return the setting that would leave out the invalid files which look like tests or templates."""
    errors = [finding for finding in findings if finding.severity is Severity.ERROR]
    invalid = {finding.file for finding in errors}
    with_invalid_objects = {
        finding.file for finding in errors if finding.subject.name and "(rendered from" not in finding.subject.name
    }
    is_template = cache(lambda file: _NOT_FOR_A_CLUSTER.search(documents.read_bytes(file)) is not None)
    patterns = set()
    for file, item in inputs:
        is_invalid = file in (invalid if isinstance(item, DocumentSyntaxError) else with_invalid_objects)
        if is_invalid and files.is_file(Path(file)):
            if directory := exclusions.test_directory(file):
                patterns.add(directory)
            elif is_template(file):
                patterns.add(files.relative_path(file))
    if not patterns:
        return []
    listed = ", ".join(sorted(patterns)[:_MAX_PATTERNS])
    more = " and others" if len(patterns) > _MAX_PATTERNS else ""
    return [f"If some files are not meant to be applied, add to .crdkit.yaml: exclude: [{listed}]{more}"]
