"""Runs the playground's object through the write pipeline, and lists the fields that were defaulted or pruned."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final, TypeAlias

from crdkit.console.analysis import parse_one
from crdkit.meta.types import Json, JsonObject
from crdkit.offline.dry_run.crd import CRD, NeedsWebhook
from crdkit.offline.dry_run.result import ValidationResult
from crdkit.offline.dry_run.write import FieldValidation
from crdkit.offline.manifests.documents import Document, DocumentError
from crdkit.offline.report.findings import Finding, Severity, Subject
from crdkit.offline.report.formats import finding_json
from crdkit.offline.validate.results import parse_finding, result_findings

_Path: TypeAlias = tuple[str | int, ...]

# The front end shows a finding in the editor that its file names.
_OBJECT: Final = Subject("object", 0)
_OLD_OBJECT: Final = Subject("oldObject", 0)


def dry_run(crd: CRD, source: str, old_source: str, *, strict: bool) -> JsonObject:
    """Return the outcome of a create, or of an update if ``old_source`` is not blank, as the front end's ``Write``.

    With ``strict``, unknown fields are errors. Nothing is stored, and no webhook is called.
    """
    document = parse_one(source, _OBJECT.file)
    old = parse_one(old_source, _OLD_OBJECT.file) if old_source.strip() else None
    if isinstance(document, DocumentError):
        return _outcome([parse_finding(_OBJECT, document)])
    if isinstance(old, DocumentError):
        return _outcome([parse_finding(_OLD_OBJECT, old)])
    try:
        result = crd.admit(document.value, old.value if old else None)
    except NeedsWebhook as error:
        return _outcome([Finding(_OLD_OBJECT, 1, Severity.ERROR, "", f"{error}, which the playground does not call")])
    except ValueError as error:
        return _outcome([Finding(_OLD_OBJECT, 1, Severity.ERROR, "", str(error))])
    validation = FieldValidation.STRICT if strict else FieldValidation.WARN
    outcome = _outcome(list(result_findings(document, _OBJECT, result, validation)))
    was_decoded = result.accepted or result.code == 422
    return outcome | _mutations(crd, document, result) if was_decoded else outcome


def _outcome(findings: Sequence[Finding]) -> JsonObject:
    return {
        "accepted": all(finding.severity is not Severity.ERROR for finding in findings),
        "findings": [finding_json(finding) for finding in sorted(findings, key=lambda finding: finding.line)],
        "object": None,
        "defaulted": [],
        "pruned": [],
    }


def _mutations(crd: CRD, document: Document, result: ValidationResult) -> JsonObject:
    """Return the object that was stored or failed validation, and how it differs from the submitted one."""
    decoded = crd.default(crd.prune(document.value))
    final = result.object or decoded
    submitted, kept = dict(_walk(document.value)), dict(_walk(final))
    defaulted = [
        {"path": list(path), "field": _format_path(path), "value": value}
        for path, value in _walk(decoded)
        if submitted.get(path) is None and submitted.get(path[:-1]) is not None
        if value is not None and kept.get(path) == value
    ]
    pruned = {_format_path(path): value for path, value in submitted.items() if path not in kept and path[:-1] in kept}
    unknown = set(result.unknown_fields)
    return {
        "object": final,
        "defaulted": defaulted,
        "pruned": [
            {"field": field, "line": document.line(field), "reason": _reason(field, value, unknown)}
            for field, value in pruned.items()
        ],
    }


def _reason(field: str, value: Json, unknown_fields: set[str]) -> str:
    """Explain why the server dropped a field."""
    if field in unknown_fields:
        return "not in the schema"
    if field.startswith("metadata."):
        return "empty, or set by the server"
    if value is None:
        return "not nullable"
    return "ignored by this write" if field.partition(".")[0] == "status" else "not in the storage version"


def _walk(value: Json, path: _Path = ()) -> Iterator[tuple[_Path, Json]]:
    """Yield a value and all values inside it, each with its path."""
    yield path, value
    if isinstance(value, dict):
        for name, child in value.items():
            yield from _walk(child, (*path, name))
    elif isinstance(value, list):
        for index, child in enumerate(value):
            yield from _walk(child, (*path, index))


def _format_path(path: _Path) -> str:
    return "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in path).removeprefix(".")
