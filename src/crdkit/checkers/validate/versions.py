"""Merges the results of validating the same manifests against several Kubernetes versions into one report."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.report.findings import Finding, Report, Subject


def combine(reports: Mapping[KubeVersion, Report]) -> Report:
    """Merge the reports for one input under several Kubernetes versions.

    A finding that occurs in only some versions has those versions appended to its message.
    """
    if len(reports) == 1:
        return next(iter(reports.values()))
    combined = Report()
    versions_of: dict[Finding, list[str]] = {}
    numbers: dict[tuple[str, str, int], int] = {}
    for kube, report in reports.items():
        same = _common_subjects(report, numbers)
        combined.skip_reasons |= {same[subject]: reason for subject, reason in report.skip_reasons.items()}
        for subject, causes in report.partial.items():
            for cause in causes:
                combined.add_partial(same[subject], cause)
        checked = [same[subject] for subject in report.checked]
        combined.checked = list(dict.fromkeys([*combined.checked, *checked]))
        combined.unknown_releases += report.unknown_releases
        combined.hints = list(dict.fromkeys([*combined.hints, *report.hints]))
        for file, reason in report.files.items():
            # A file that one version has used does not count as skipped.
            if file not in combined.files or combined.files[file]:
                combined.files[file] = reason
        is_ambiguous = [str(other) for other in reports].count(str(kube)) > 1
        name = kube.release if is_ambiguous else str(kube)
        for finding in dict.fromkeys(report.findings):
            versions_of.setdefault(replace(finding, subject=same[finding.subject]), []).append(name)
    for finding, versions in versions_of.items():
        message = finding.message
        if len(versions) != len(reports):
            message += f" (Kubernetes {', '.join(dict.fromkeys(versions))})"
        combined.findings.append(replace(finding, message=message))
    return combined


def _common_subjects(report: Report, numbers: dict[tuple[str, str, int], int]) -> dict[Subject, Subject]:
    """Map each subject of a report to one whose number is the same in the reports of all Kubernetes versions.

    A subject's number is its position in the input, which shifts if a chart renders an object only for some versions.
    So subjects are matched by file, name and occurrence. ``numbers`` has the numbers given so far, and is extended.
    """
    subjects = {
        *report.checked,
        *report.skip_reasons,
        *report.partial,
        *(finding.subject for finding in report.findings),
    }
    seen: Counter[tuple[str, str]] = Counter()
    same = {}
    for subject in sorted(subjects, key=lambda subject: (subject.number, subject.file)):
        seen[subject.file, subject.name] += 1
        occurrence = seen[subject.file, subject.name]
        number = numbers.setdefault((subject.file, subject.name, occurrence), len(numbers))
        same[subject] = replace(subject, number=number)
    return same
