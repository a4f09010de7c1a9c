"""Turns the errors that may depend on something which crdkit has made up, or does not know, into warnings."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.origin import RELEASE_NAME, Assumption, Tool
from crdkit.checkers.manifests.renderers import other_tools
from crdkit.checkers.report.findings import Finding, Severity
from crdkit.checkers.report.unchecked import Reason, Unchecked

_ABOUT_VALUES: Final = (Reason.VALUES_NOT_IN_INPUT, Reason.DEMANDS_VALUES)
"""More values can fill a field in, but they do not correct its name."""


class Weighed(NamedTuple):
    """The findings of an object, and the assumptions for which some of its errors have become warnings."""

    findings: list[Finding]
    causes: list[Unchecked]


async def weigh(
    document: Document, findings: list[Finding], check: Callable[[Assumption], Awaitable[list[Finding]]]
) -> Weighed:
    """Put warnings in place of the errors of an object that may depend on an assumption.

    ``check`` returns the findings of an assumption's alternative.
    """
    if not any(finding.severity is Severity.ERROR for finding in findings):
        return Weighed(findings, [])
    causes = []
    for assumption in _assumptions(document):
        cause = assumption.cause
        if assumption.alternative is None:
            weighed = [finding if _is_certain(finding, cause) else _as_warning(finding, cause) for finding in findings]
        else:
            shared = {_identity(other) for other in await check(assumption) if other.severity is Severity.ERROR}
            weighed = [finding if _identity(finding) in shared else _as_warning(finding, cause) for finding in findings]
        if weighed != findings:
            causes.append(cause)
        findings = weighed
    return Weighed(findings, causes)


def with_shortest_release_name(manifest: JsonObject) -> JsonObject:
    """Return an object of a chart as it would be in a release with a name of one letter."""
    renamed: JsonObject = json.decode(json.encode(manifest).replace(RELEASE_NAME.encode(), b"a"))
    return renamed


def weigh_without_alternatives(finding: Finding, documents: Iterable[Document]) -> Finding:
    """Return a finding about several objects, as a warning if the spec of one of them rests on an assumption."""
    for document in documents:
        for cause, alternative in document.assumptions:
            if alternative is None or alternative.get("spec") != document.value.get("spec"):
                return _as_warning(finding, cause)
    return finding


def _assumptions(document: Document) -> list[Assumption]:
    assumptions = list(document.assumptions)
    if other_tools.is_base_of_bundle(document.value):
        assumptions.append(Assumption(Unchecked(Reason.NOT_DEPLOYED, "the Operator SDK completes it")))
    if document.origin.tool in (Tool.CHART, Tool.HELM):
        renamed = with_shortest_release_name(document.value)
        if renamed != document.value:
            assumptions.append(Assumption(Unchecked(Reason.RELEASE_NAME), renamed))
    return assumptions


def _is_certain(finding: Finding, cause: Unchecked) -> bool:
    """Return whether an error stands although its object rests on an assumption for which there is no alternative."""
    if cause.reason is Reason.NOT_DEPLOYED:
        return False
    is_caused_by_known_value = bool(finding.place)
    is_unknown_field = finding.message == f'unknown field "{finding.field}"'
    return is_caused_by_known_value or (is_unknown_field and cause.reason in _ABOUT_VALUES)


def _identity(finding: Finding) -> tuple[str, str]:
    """Return the field and the sort of an error, without the value that it quotes."""
    return finding.field, finding.message.partition(":")[0]


def _as_warning(finding: Finding, cause: Unchecked) -> Finding:
    if finding.severity is not Severity.ERROR:
        return finding
    note = "; ".join(filter(None, (str(cause), cause.reason.remedy)))
    return replace(finding, severity=Severity.WARNING, message=f"{finding.message} ({note})")
