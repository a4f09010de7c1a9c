"""Picks the valid CRDs out of a set of manifests, for the commands that analyze CRDs.

Each CRD is validated separately, so conflicts between CRDs are not reported.
"""

from collections.abc import Callable, Iterable
from typing import NamedTuple

from crdkit.apiextensions.crd import model
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.checkers.dry_run.crd import InternalCRD, validate_crd
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, Input
from crdkit.checkers.manifests.parse.identity import display_name, is_crd
from crdkit.checkers.report.findings import Report, Subject
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.responses.results import parse_finding, result_findings
from crdkit.checkers.responses.unknown_kinds import not_served


class ValidCRD(NamedTuple):
    """A valid CRD and its location in the input."""

    document: Document
    subject: Subject
    stored: model.CRD


def check_crds(
    inputs: Iterable[Input], kube: KubeVersion, advance: Callable[[], None] = lambda: None
) -> tuple[Report, list[ValidCRD]]:
    """Validate each CRD in the input as the API server would, and return the report and the CRDs that passed.

    ``advance`` is called once per document, to show progress.
    """
    report = Report()
    valid = []
    for number, (file, document) in enumerate(inputs):
        advance()
        if isinstance(document, DocumentError):
            report.findings.append(parse_finding(Subject(file, number), document))
            continue
        subject = Subject(file, number, display_name(document.value))
        if not is_crd(document.value):
            report.skip(subject, Unchecked(Reason.NOT_APPLICABLE, "not a CRD"))
            continue
        if document.value["apiVersion"] == CUSTOM_RESOURCE_DEFINITION.api_version:
            result = validate_crd(document.value, kube)
        else:
            result = not_served(document.value, {})
        report.checked.append(subject)
        report.findings += result_findings(document, subject, result)
        if result.accepted:
            valid.append(ValidCRD(document, subject, InternalCRD.from_result(result, kube).stored))
    return report, valid
