"""Dry-runs a custom resource typed into the web console, and reports its errors and defaulted or pruned fields."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, ROOT, STATUS, FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.checkers.comparison import compare, removed_fields
from crdkit.checkers.dry_run.crd import InternalCRD, NeedsWebhook
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.parse.documents import Document, DocumentError
from crdkit.checkers.report.findings import Finding, Severity, Subject
from crdkit.checkers.report.formats import finding_json
from crdkit.checkers.responses.results import parse_finding, result_findings
from crdkit.console.analysis import parse_one

# The front end shows a finding in the editor that its file names.
_OBJECT: Final = Subject("object", 0)
_OLD_OBJECT: Final = Subject("oldObject", 0)


def dry_run(crd: InternalCRD, source: str, old_source: str, subresource: str, *, strict: bool) -> JsonObject:
    """Dry-run a write of the custom resource in the YAML ``source``, and return the outcome for the web console.

    The write is a create if ``old_source`` is blank. Otherwise it updates that object, or its ``subresource``. With
    ``strict``, unknown fields are errors. No webhook is called.
    """
    document = parse_one(source, _OBJECT.file)
    old = parse_one(old_source, _OLD_OBJECT.file) if old_source.strip() else None
    if isinstance(document, DocumentError):
        return _outcome([parse_finding(_OBJECT, document)])
    if isinstance(old, DocumentError):
        return _outcome([parse_finding(_OLD_OBJECT, old)])
    old_findings = _old_object_findings(crd, old) if old else []
    if any(finding.severity is Severity.ERROR for finding in old_findings):
        return _outcome(old_findings)
    try:
        result = _write(crd, document, old, subresource)
    except ValueError as error:
        return _outcome([Finding(_OLD_OBJECT, 1, Severity.ERROR, "", str(error))])
    validation = FieldValidation.STRICT if strict else FieldValidation.WARN
    findings = [*result_findings(document, _OBJECT, result, validation), *old_findings]
    if old:
        findings += _ignored_changes(crd, document, old, subresource)
    was_decoded = result.accepted or (result.code == 422 and document.value["kind"] == crd.kind)
    return _outcome(findings) | (_mutations(crd, document, result, subresource) if was_decoded else {})


def _write(crd: InternalCRD, document: Document, old: Document | None, subresource: str) -> ValidationResult:
    """Dry-run creating the custom resource in ``document``, or updating ``old`` to it, and return the result.

    Raises `ValueError` if the write cannot be tried, for example because it needs a conversion webhook.
    """
    if subresource and (subresource != "status" or old is None):
        raise ValueError("only the status subresource can be updated, and that needs an old object")
    try:
        return crd.admit(document.value, old.value if old else None, subresource=subresource)
    except NeedsWebhook as error:
        raise ValueError(f"{error}, which the playground does not call") from error


def _old_object_findings(crd: InternalCRD, old: Document) -> list[Finding]:
    """Return errors if no server could have stored the old object of an update, and otherwise its faults as warnings.

    An object may be older than the rules that reject it, which is the case that ratcheting is for.
    """
    api_versions = [version.api_version for version in crd.stored.versions]
    for field, allowed in (("kind", [crd.kind]), ("apiVersion", api_versions)):
        if old.value.get(field) not in allowed:
            message = f"the old object's {field} must be {' or '.join(allowed)}"
            return [Finding(_OLD_OBJECT, old.line(ROOT / field), Severity.ERROR, "", message)]
    version = crd.stored.require_version(old.value["apiVersion"])
    if not version.served:  # An object can remain in such a version, but cannot be written in it.
        pruned = deep_copy(old.value)
        version.compiled.prune(pruned)
        unknown = ValidationResult(200, unknown_paths=list(removed_fields(old.value, pruned)))
        return list(result_findings(old, _OLD_OBJECT, unknown, FieldValidation.WARN))
    results = [crd.admit(old.value)]
    if results[0].code == 400:
        return list(result_findings(old, _OLD_OBJECT, results[0], FieldValidation.WARN))
    if version.has_status and "status" in old.value:  # A create ignores the status.
        without_status = {field: value for field, value in old.value.items() if field != "status"}
        update = crd.admit(old.value, without_status, subresource="status")
        results.append(replace(update, errors=[error for error in update.errors if error.path.is_within(STATUS)]))
    findings = dict.fromkeys(finding for result in results for finding in result_findings(old, _OLD_OBJECT, result))
    # A note says that rules were skipped, which is not true of the update.
    return [
        replace(finding, severity=Severity.WARNING) for finding in findings if finding.severity is not Severity.NOTE
    ]


def _ignored_changes(crd: InternalCRD, document: Document, old: Document, subresource: str) -> Iterator[Finding]:
    """Warn about the changes that an update ignores because the CRD has a status subresource.

    An ordinary update ignores ``status``, and an update of /status ignores fields such as ``spec``.
    """
    version = crd.stored.version(str(document.value.get("apiVersion")).rpartition("/")[2])
    if version is None or not version.has_status:
        return
    reason = "an update of /status changes only the status" if subresource else "only an update of /status changes it"
    for field, value in document.value.items():
        is_ignored = field not in ("apiVersion", "kind", "metadata", "status") if subresource else field == "status"
        if is_ignored and value != old.value.get(field):
            yield Finding(_OBJECT, document.line(ROOT / field), Severity.WARNING, field, f"ignored, because {reason}")


def _outcome(findings: Sequence[Finding]) -> JsonObject:
    ordered = sorted(findings, key=lambda finding: (finding.subject.file, finding.line))
    return {
        "accepted": all(finding.severity is not Severity.ERROR for finding in findings),
        "findings": [finding_json(finding) for finding in ordered],
        "object": None,
        "defaulted": [],
        "pruned": [],
    }


def _mutations(crd: InternalCRD, document: Document, result: ValidationResult, subresource: str) -> JsonObject:
    """Return the custom resource after a dry run, with lists of the fields that were defaulted and pruned.

    ``document`` is what the user submitted. The lists are computed even if the object failed validation.
    """
    decoded = crd.default(crd.prune(document.value))
    final = result.object or decoded
    defaulted = [
        {"path": list(difference.path), "field": format_path(difference.path), "value": difference.after}
        for difference in compare(document.value, decoded)
        if difference.before in (ABSENT, None) and difference.after not in (ABSENT, None)
        if paths.get(final, difference.path) == difference.after
    ]
    pruned = []
    for path in removed_fields(document.value, final):
        reason = _reason(path, document, result, subresource)
        pruned.append({"field": format_path(path), "line": document.line(path), "reason": reason})
    return {"object": final, "defaulted": defaulted, "pruned": pruned}


def _reason(path: FieldPath, document: Document, result: ValidationResult, subresource: str) -> str:
    """Explain why the server dropped a field."""
    if path in result.unknown_paths:
        return "not in the schema"
    is_status = path.is_within(STATUS)
    if subresource and not is_status:
        return "ignored by this write"
    if path.parent.is_within(METADATA):
        return "empty, or set by the server"
    if paths.get(document.value, path) is None:
        return "not nullable"
    return "ignored by this write" if is_status and not subresource else "not in the storage version"
