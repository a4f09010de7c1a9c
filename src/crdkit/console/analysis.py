"""Validates and lints the source of a CRD, and estimates its rule costs, as ``crdkit lint`` and ``crdkit cost`` do."""

from dataclasses import replace
from functools import lru_cache
from typing import Final

from crdkit.apiextensions.schema.rules.costs import EXPRESSION_LIMIT, SCHEMA_LIMIT
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.lint import linter
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, Input
from crdkit.checkers.manifests.parse.identity import is_crd
from crdkit.checkers.report.findings import Finding, Severity, Subject
from crdkit.checkers.report.formats import finding_json
from crdkit.checkers.responses.crds import check_crds
from crdkit.checkers.responses.results import parse_finding
from crdkit.checkers.rules import costs

_CRD: Final = Subject("crd", 0)
_ALL_RULES: Final = frozenset(rule.id for rule in linter.RULES)


@record
class Analysis:
    """The findings and rule costs of a CRD. ``crd`` is None if the server would reject it."""

    crd: InternalCRD | None
    findings: list[Finding]
    version_costs: list[costs.VersionCosts]

    def require_crd(self) -> InternalCRD:
        """Return the CRD. Raises `ValueError` if it is invalid."""
        if self.crd is None:
            raise ValueError(f"the CRD is invalid: {self.findings[0].text}")
        return self.crd

    def with_field_validation(self, *, strict: bool) -> Analysis:
        """Return this analysis adjusted for how unknown fields in the CRD manifest, such as typos, are to be treated.

        With ``strict``, they make the CRD invalid. Otherwise they are only warnings.
        """
        # If the CRD was accepted, any error that is not from a lint rule is about an unknown field.
        unknown = [
            finding for finding in self.findings if self.crd and finding.severity is Severity.ERROR and not finding.rule
        ]
        if strict:
            return replace(self, crd=None) if unknown else self
        findings = [
            replace(finding, severity=Severity.WARNING) if finding in unknown else finding for finding in self.findings
        ]
        return replace(self, findings=findings)

    def as_json(self) -> JsonObject:
        """Return the CRD's served versions, findings and CEL costs as JSON for the web console."""
        return {
            "servedVersions": [version.name for version in self.crd.stored.served_versions] if self.crd else [],
            "findings": [finding_json(finding) for finding in self.findings],
            "costs": [_costs_json(version) for version in self.version_costs],
        }


@lru_cache(maxsize=4)  # The playground sends the same CRD with every edit of the object.
def analyze(source: str, kube: KubeVersion) -> Analysis:
    """Validate one CRD given as YAML or JSON, run every lint rule on it, and estimate the cost of its CEL rules."""
    document = parse_one(source, _CRD.file)
    if isinstance(document, Document) and not is_crd(document.value):
        document = DocumentError(
            "expected a CustomResourceDefinition of apiextensions.k8s.io", document.line(ROOT / "kind")
        )
    if isinstance(document, DocumentError):
        return Analysis(None, [parse_finding(_CRD, document)], [])
    inputs = [Input(_CRD.file, document)]
    report, valid = check_crds(inputs, kube)
    linter.add_rule_findings(report, valid, _ALL_RULES)
    crd = InternalCRD(valid[0].stored, []) if valid else None
    return Analysis(crd, report.ordered(), costs.estimate_costs(inputs, kube).versions)


def parse_one(source: str, file: str) -> Document | DocumentError:
    """Return the only object in YAML or JSON source, or an error if there is not exactly one."""
    found = []
    for document in documents.scan_bytes(source.encode(errors="replace"), file):
        if isinstance(document, DocumentError):
            return document
        found.append(document)
    if len(found) != 1:
        return DocumentError(f"expected one object, found {len(found)}", found[1].line() if found else 1)
    return found[0]


def _costs_json(version: costs.VersionCosts) -> JsonObject:
    rules = [
        {
            "path": str(estimate.at),
            "name": costs.field_name(estimate.at),
            "line": line,
            "expression": estimate.expression,
            "error": estimate.error,
            "cost": estimate.total,
            "limit": EXPRESSION_LIMIT,
            "evaluations": estimate.cardinality,
            "unbounded": estimate.is_unbounded,
            "advice": list(costs.advice(estimate)),
        }
        for estimate, line in zip(version.estimates, version.lines, strict=True)
    ]
    return {
        "version": version.version,
        "error": version.error,
        "cost": version.total,
        "limit": SCHEMA_LIMIT,
        "unbounded": any(estimate.is_unbounded for estimate in version.estimates),
        "rules": rules,
    }
