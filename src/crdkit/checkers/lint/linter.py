"""Runs the server's CRD validation, then the lint rules on each valid CRD."""

from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, nullcontext
from typing import Any, Final

from crdkit.apiextensions.crd.model import CRD
from crdkit.apiextensions.crd.warnings import FormatWarning
from crdkit.apimachinery.meta.paths import ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.lint import (
    cel_rules,
    client_rules,
    crd_rules,
    node_rules,
    unsatisfiable,
    version_rules,
)
from crdkit.checkers.lint.crd_rules import CRDInInput
from crdkit.checkers.lint.rules import LintRule, Violation, root
from crdkit.checkers.manifests.parse.documents import Input
from crdkit.checkers.report.findings import Finding, Report, Severity, field_text
from crdkit.checkers.responses.crds import ValidCRD, check_crds

_VERSION_RULES: Final = (*version_rules.RULES, *client_rules.RULES, *unsatisfiable.RULES)
_NODE_RULES: Final = (*cel_rules.RULES, *node_rules.RULES)
RULES: Final[tuple[LintRule[Any], ...]] = (*crd_rules.RULES, *crd_rules.INPUT_RULES, *_VERSION_RULES, *_NODE_RULES)
DEFAULT_RULES: Final = frozenset(rule.id for rule in RULES if rule.severity is not Severity.NOTE)
_Limit = Callable[[str], AbstractContextManager[object]]


def lint(
    inputs: Iterable[Input],
    kube: KubeVersion,
    *,
    enabled: frozenset[str] = DEFAULT_RULES,
    advance: Callable[[], None] = lambda: None,
    limit: _Limit = nullcontext,
) -> Report:
    """Report the API server's errors and the lint rules' findings for the CRDs in the input.

    ``enabled`` has the IDs of the rules to run. ``advance`` is called after each document, to show progress.
    The rules for each CRD run in the context that ``limit`` returns for its file.
    """
    report, valid_crds = check_crds(inputs, kube, advance)
    add_rule_findings(report, valid_crds, enabled, limit)
    return report


def add_rule_findings(
    report: Report, valid_crds: Iterable[ValidCRD], enabled: frozenset[str], limit: _Limit = nullcontext
) -> None:
    """Run the lint rules whose IDs are in ``enabled`` on each valid CRD, and add their findings to ``report``."""
    # The rule unknown-format says more than the server's warning does.
    report.findings = [finding for finding in report.findings if not isinstance(finding.message, FormatWarning)]
    previous: list[CRD] = []
    for valid in valid_crds:
        crd = valid.stored
        with limit(valid.document.file):
            report.findings += _findings(valid, _violations(CRDInInput(crd, valid.document.value, previous), enabled))
        previous.append(crd)


def _findings(valid: ValidCRD, violations: Iterable[tuple[LintRule[Any], Violation]]) -> Iterator[Finding]:
    """Turn a CRD's lint violations into findings with line numbers.

    Repeats are dropped, since several versions or fields often have the same generated schema.
    """
    reported: set[tuple[str, str]] = set()
    for rule, (path, message, details) in violations:
        if (rule.id, message) in reported:
            continue
        reported.add((rule.id, message))
        line = valid.document.line(path)
        yield Finding(
            valid.subject,
            line,
            rule.severity,
            field_text(path),
            message,
            rule.id,
            rule.why,
            rule.fix,
            details=details or {},
        )


def _violations(target: CRDInInput, enabled: frozenset[str]) -> Iterator[tuple[LintRule[Any], Violation]]:
    crd = target.crd
    yield from _apply(crd_rules.RULES, crd, ROOT, enabled)
    yield from _apply(crd_rules.INPUT_RULES, target, ROOT, enabled)
    for index, version in enumerate(crd.versions):
        path = (SPEC / "versions").index(index)
        yield from _apply(_VERSION_RULES, version, path, enabled)
        for node in root(version).walk():
            yield from _apply(_NODE_RULES, node, path, enabled)


def _apply[Target](
    rules: Iterable[LintRule[Target]], target: Target, path: FieldPath, enabled: frozenset[str]
) -> Iterator[tuple[LintRule[Any], Violation]]:
    for rule in rules:
        if rule.id in enabled:
            for violation in rule.check(target):
                yield rule, violation._replace(path=path.join(violation.path))
