"""The errors that ``--fail-on unchecked`` adds."""

from crdkit.checkers.report.findings import Report, Subject
from crdkit.checkers.report.unchecked import Reason, Unchecked

RELEASE = Subject("a.yaml", 0, "HelmRelease web", line=7)


def test_tolerated_reason_does_not_hide_another() -> None:
    report = Report()
    report.partial[RELEASE] = [Unchecked(Reason.NOT_APPLICABLE)]
    assert report.unchecked_errors() == []
    report.skip(RELEASE, Unchecked(Reason.NO_CRD, "A"))
    assert [(error.line, error.message) for error in report.unchecked_errors()] == [
        (7, "not checked: no CRD for A (use --crds)")
    ]
