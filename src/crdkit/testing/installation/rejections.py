"""Combines the problems of several manifests in one `Rejected`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.status import failure
from crdkit.checkers.report.findings import Severity, Subject
from crdkit.checkers.validate.applier import Outcome
from crdkit.testing.errors import Rejected


class Rejection(NamedTuple):
    """Why an object was not installed. The ``code`` is the server's, 404 for a missing CRD, or else 400."""

    message: str
    subject: Subject | None = None
    code: int = 400


def rejections_in(outcome: Outcome) -> Iterator[Rejection]:
    """Yield a rejection for each manifest that was skipped or has an error, in the server's words if there are any."""
    report = outcome.report
    for subject, findings in grouped(report.findings, lambda finding: finding.subject).items():
        response = outcome.responses.get(subject)
        if response and not response.accepted:
            yield Rejection(response.message, subject, response.code)
        elif subject in report.skip_reasons:
            yield Rejection(str(report.skip_reasons[subject]), subject, 404)
        elif errors := [finding.text for finding in findings if finding.severity is Severity.ERROR]:
            yield Rejection("; ".join(errors), subject)


def combined(rejections: Sequence[Rejection]) -> Rejected:
    """Return an error with a line for each rejection, and the code of the first.

    Server errors come first, so that an invalid object does not hide the failure of a webhook.
    """
    ordered = sorted(rejections, key=lambda rejection: rejection.code < 500)
    lines = []
    for message, subject, _ in ordered:
        if subject and subject.file and not subject.file.startswith("<"):
            lines.append(f"{message} ({subject.name}, {subject.file}:{subject.line})")
        elif subject and len(ordered) > 1:
            lines.append(f"{message} ({subject.name})")
        else:
            lines.append(message)
    return Rejected(failure(ordered[0].code, "", "\n".join(dict.fromkeys(lines))))
