"""The errors that ``--fail-on unchecked`` adds."""

from __future__ import annotations

from crdkit.checkers.report.findings import Report, Subject
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.validate.coverage import as_errors

RELEASE = Subject("a.yaml", 0, "HelmRelease web", line=7)


def test_tolerated_reason_does_not_hide_another() -> None:
    report = Report()
    report.partial[RELEASE] = [Unchecked(Reason.ONLY_AS_INSTALL)]
    assert as_errors(report) == []
    report.skip(RELEASE, Unchecked(Reason.NO_CRD, "A"))
    assert [(error.line, error.message) for error in as_errors(report)] == [(7, "not checked: no CRD for A")]
