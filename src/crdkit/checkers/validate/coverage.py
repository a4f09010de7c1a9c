"""Completes a report with what was not checked, and keeps the faults of a base revision from failing it."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Final

from crdkit.checkers.manifests import documents, exclusions, files
from crdkit.checkers.manifests.documents import Document, DocumentSyntaxError, Input
from crdkit.checkers.manifests.renderers.helm.template import ONLY_AS_INSTALL
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject

_TOLERATED: Final = ("--ignore-kind", "cases for crdkit test", ONLY_AS_INSTALL)
"""The reasons that do not fail a run: the user chose them, or they arise only with a base."""
_MAX_PATTERNS: Final = 5
_NOT_FOR_A_CLUSTER: Final = re.compile(rb"\{\{|\{%|^status:|[{,] ?status:", re.MULTILINE)
"""Marks a template or an assertion."""


def add_unrendered(report: Report, reasons: Mapping[tuple[str, str], str]) -> None:
    """Count the objects and files that deploy more than was rendered as checked in part, given by file and name."""
    known = {(it.file, _plain_name(it.name)): it for it in (*report.checked, *report.skip_reasons)}
    for (file, name), reason in reasons.items():
        report.partial[known.get((file, _plain_name(name))) or Subject(file, -1, name)] = reason
    if any("--allow-remote" in reason for reason in reasons.values()):
        report.hints.append("To fetch the charts and bases that are not in the checkout, add: --allow-remote")


def _plain_name(name: str) -> str:
    return name.partition(" (")[0].replace(" default/", " ")


def as_errors(report: Report) -> list[Finding]:
    """Return an error for each object that was skipped or checked only in part, unless that is tolerated."""
    outside = {Subject(file, -1): reason for file, reason in report.files.items() if reason == files.OUTSIDE}
    failing = {
        subject: reason
        for reasons in (report.skip_reasons, report.partial, outside)
        for subject, reason in reasons.items()
        if not reason.startswith(_TOLERATED)
    }
    return [
        Finding(subject, subject.line, Severity.ERROR, "", f"not checked: {reason}")
        for subject, reason in failing.items()
    ]


def excuse(report: Report, revisions: tuple[str, ...]) -> None:
    """Turn the findings in the files of base revisions, whose names begin with ``revisions``, into mere warnings.

    Those that the new files still have are dropped.
    """
    findings, report.findings, base = report.findings, [], list[Finding]()
    for it in findings:
        is_base = it.subject.file.startswith(revisions) and it.subject.file not in report.files
        (base if is_base else report.findings).append(it)
    remaining = {_plain_message(it.message, revisions) for it in report.findings}
    for it in (it for it in base if _plain_message(it.message, revisions) not in remaining):
        prefix = "left out of the comparison: " if it.severity is Severity.ERROR else ""
        report.findings.append(replace(it, severity=Severity.WARNING, message=prefix + it.message, can_fail=False))


def _plain_message(message: str, revisions: tuple[str, ...]) -> str:
    """Return a message without the paths in it, which differ between revisions."""
    return " ".join(word for word in message.split() if "/" not in word and not word.startswith(revisions))


def exclusion_hint(report: Report, inputs: Iterable[Input]) -> list[str]:
    """Return the setting that would leave out the invalid files which look like tests or templates, or are unlisted."""
    errors = [it for it in report.findings if it.severity is Severity.ERROR and "not checked:" not in it.message]
    with_objects = {it.file for it in errors if it.subject.name and "(rendered from" not in it.subject.name}
    patterns, invalid = set(), {it.file for it in errors}
    is_template = cache(lambda file: _NOT_FOR_A_CLUSTER.search(documents.read_bytes(file)) is not None)
    for file, item in inputs:
        is_invalid = file in (invalid if isinstance(item, DocumentSyntaxError) else with_objects)
        if is_invalid and files.is_file(Path(file)):
            is_unlisted = isinstance(item, Document) and item.origin.overlay.is_left_out
            if directory := exclusions.test_directory(file):
                patterns.add(directory)
            elif is_unlisted or is_template(file):
                patterns.add(files.relative_path(file))
    listed, more = ", ".join(sorted(patterns)[:_MAX_PATTERNS]), " and others" * (len(patterns) > _MAX_PATTERNS)
    return [f"If some files are not meant to be applied, add to .crdkit.yaml: exclude: [{listed}]{more}"] * bool(listed)
