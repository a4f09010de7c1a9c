"""Merges the results of validating the same manifests against several Kubernetes versions into one report."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from crdkit.meta.version import KubeVersion
from crdkit.offline.report.findings import Finding, Report


def combine(reports: Mapping[KubeVersion, Report]) -> Report:
    """Merge the reports for one input under several Kubernetes versions.

    A finding that occurs in only some versions has those versions appended to its message.
    """
    combined = Report()
    versions_of: dict[Finding, list[str]] = {}
    for kube, report in reports.items():
        combined.skip_reasons |= report.skip_reasons
        for finding in dict.fromkeys(report.findings):
            versions_of.setdefault(finding, []).append(str(kube))
    for finding, versions in versions_of.items():
        suffix = "" if len(versions) == len(reports) else f" (Kubernetes {', '.join(versions)})"
        combined.findings.append(replace(finding, message=finding.message + suffix))
    checked = {subject.number: subject for report in reports.values() for subject in report.checked}
    combined.checked = [checked[number] for number in sorted(checked)]
    return combined
