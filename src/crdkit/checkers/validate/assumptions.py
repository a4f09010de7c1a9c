"""Turns the errors that may depend on something which crdkit has made up, or does not know, into warnings."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.origin import RELEASE_NAME, Assumption, Tool
from crdkit.checkers.manifests.renderers import other_tools
from crdkit.checkers.report.findings import Finding, Severity
from crdkit.checkers.report.unchecked import Reason, Unchecked

_ABOUT_VALUES: Final = (Reason.VALUES_NOT_IN_INPUT, Reason.DEMANDS_VALUES)
"""More values can fill a field in, but they do not correct its name."""


async def weigh(
    document: Document, findings: list[Finding], check: Callable[[JsonObject], Awaitable[list[Finding]]]
) -> list[Finding]:
    """Return the findings of an object, with warnings in place of the errors that may depend on an assumption.

    ``check`` returns the findings of another form of the object.
    """
    if not any(finding.severity is Severity.ERROR for finding in findings):
        return findings
    for cause, alternative in _assumptions(document):
        if alternative is None:
            findings = [finding if _is_certain(finding, cause) else _as_warning(finding, cause) for finding in findings]
        else:
            others = await check(alternative)
            shared = {_identity(finding) for finding in others if finding.severity is Severity.ERROR}
            findings = [item if _identity(item) in shared else _as_warning(item, cause) for item in findings]
    return findings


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
        text = json.encode(document.value)
        if RELEASE_NAME.encode() in text:  # An error that the shortest name causes too is certain.
            renamed = json.decode(text.replace(RELEASE_NAME.encode(), b"a"))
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
