"""Turns the server's response to a manifest into findings with line numbers."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.quantity import QuantityError, parse_quantity
from crdkit.checkers.dry_run.crd import is_crd
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests import causes, lines
from crdkit.checkers.manifests.documents import Document, DocumentError
from crdkit.checkers.report.findings import Finding, Severity, Subject

RULES_NOT_CHECKED: Final = "some validation rules were not checked"
_INVALID: Final = "Invalid value: "
_MAX_VALUE_LENGTH: Final = 160
_SHARED_FIELD_PATHS: Final = {
    "spec.validation": "spec.versions[0].schema",
    "spec.subresources": "spec.versions[0].subresources",
    "spec.additionalPrinterColumns": "spec.versions[0].additionalPrinterColumns",
    "spec.selectableFields": "spec.versions[0].selectableFields",
}
"""Maps the error path of a field that all versions of a CRD share to that field's location in a v1 manifest."""


def parse_finding(subject: Subject, error: DocumentError) -> Finding:
    """Return the finding for a document that could not be read."""
    return Finding(subject, error.line, Severity.ERROR, "", str(error))


def result_findings(
    document: Document, subject: Subject, result: ValidationResult, validation: FieldValidation = FieldValidation.STRICT
) -> Iterator[Finding]:
    """Turn the result of validating a manifest into errors and warnings with line numbers.

    ``validation`` decides whether unknown fields become errors, warnings or nothing. ``result`` itself must have
    been produced with fieldValidation=Warn, because Strict would stop at unknown fields and hide other errors.
    """
    for finding in _findings(document, subject, result, validation):
        field = lines.error_path(finding.field, finding.message)
        message = finding.message
        if document.values and "quantities must match" in message:  # The server names no field.
            field, message = next(_bad_quantities(document), (field, message))
        is_rejection = finding.severity is Severity.ERROR or finding.field in result.unknown_fields
        if is_rejection and (cause := causes.find(document.values, field, message)):
            yield replace(finding, place=cause[0], line=cause[1])
        else:
            yield finding


def _bad_quantities(document: Document) -> Iterator[tuple[str, str]]:
    for path, value in causes.scalars(document.value):
        try:
            if not {"requests", "limits", "sizeLimit"}.isdisjoint(path[-2:]):
                parse_quantity(str(value))
        except QuantityError:
            yield causes.field_path(path), f'{_INVALID}"{value}"'


def _findings(
    document: Document, subject: Subject, result: ValidationResult, validation: FieldValidation
) -> Iterator[Finding]:
    yield from _errors(document, subject, result)
    unknown = {f'unknown field "{path}"': path for path in result.unknown_fields}
    if validation is not FieldValidation.IGNORE:
        # kubectl keeps the last value of a repeated key, so the server never sees the duplicate.
        for duplicate in document.duplicates:
            yield Finding(subject, duplicate.line, Severity.WARNING, "", duplicate.message)
        severity = Severity.ERROR if validation is FieldValidation.STRICT else Severity.WARNING
        for message, path in unknown.items():
            yield Finding(subject, document.line(path), severity, path, message)
    for message in result.warnings:
        if message not in unknown:
            yield Finding(subject, document.line(message.partition(": ")[0]), Severity.WARNING, "", message)


def _errors(document: Document, subject: Subject, result: ValidationResult) -> Iterator[Finding]:
    last_line = 0
    for error in result.errors:
        _, note, reason = error.message.partition(RULES_NOT_CHECKED)
        if note and last_line and error.path == "<nil>":
            yield Finding(subject, last_line, Severity.NOTE, "", note + reason)
            continue
        line = document.line(_manifest_path(document, lines.error_path(error.path, error.message)))
        last_line = max(last_line, line)
        yield Finding(subject, line, Severity.ERROR, error.path, _shortened(error.message))


def _shortened(message: str) -> str:
    """Return an error without a long object or the unchanged lines of a diff, which may have generated values."""
    first, *rest = message.split("\n")
    end = max(first.rfind("}: "), first.rfind("]: "))
    if first.startswith(_INVALID) and not first.startswith(f'{_INVALID}"') and end > _MAX_VALUE_LENGTH:
        first = f"{_INVALID}{{...}}{first[end + 1 :]}"
    return "\n".join([first, *([line for line in rest if line.startswith(("+", "-"))] or rest)])


def _manifest_path(document: Document, path: str) -> str:
    """Translate the field path in a validation error to the path at which the manifest has that field.

    They differ for CRDs, where the server reports ``spec.validation`` for ``spec.versions[0].schema``, for example.
    """
    for reported, actual in _SHARED_FIELD_PATHS.items() if is_crd(document.value) else ():
        if path.startswith(reported):
            return actual + path.removeprefix(reported)
    return path
