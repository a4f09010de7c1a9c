"""Merging the reports for several Kubernetes versions."""

from crdkit.apimachinery.meta.version import V1_33, V1_34
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.validate import versions

WHY = Unchecked(Reason.NO_OBJECTS)


def error(subject: Subject, message: str) -> Finding:
    return Finding(subject, 1, Severity.ERROR, "", message)


def test_objects_are_matched_by_name_and_position() -> None:
    a, twin = Subject("f", 0, "a"), Subject("f", 1, "a")
    added, moved, moved_twin, skipped = (Subject("f", number, name) for number, name in enumerate("baac"))
    old = Report([error(a, "both"), error(twin, "old")], [a, twin], partial={twin: [WHY]}, hints=["one"])
    old.files = {"x": None, "y": WHY, "z": WHY}
    new = Report(
        [error(moved, "both"), error(moved, "old")], [added, moved, moved_twin], {skipped: WHY}, hints=["one", "two"]
    )
    new.files = {"x": WHY, "y": None, "z": WHY}
    combined = versions.combine({V1_33: old, V1_34: new})
    assert [(it.subject, it.message) for it in combined.findings] == [
        (a, "both"),
        (twin, "old (Kubernetes 1.33)"),
        (a, "old (Kubernetes 1.34)"),
    ]
    assert (combined.checked, combined.partial, combined.skipped) == (
        [a, twin, Subject("f", 2, "b")],
        {twin: [WHY]},
        {"no objects": 1},
    )
    assert (combined.files, combined.hints) == ({"x": None, "y": None, "z": WHY}, ["one", "two"])


def test_patch_levels_have_different_names() -> None:
    subject = Subject("f", 0, "a")
    reports = {V1_34._replace(patch=1): Report([error(subject, "old")], [subject]), V1_34: Report([], [subject])}
    assert [finding.message for finding in versions.combine(reports).findings] == ["old (Kubernetes 1.34.1)"]
