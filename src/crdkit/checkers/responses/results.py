"""Turns the server's response to a manifest into findings with line numbers. Their severity is decided here."""

from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.errors import WHOLE_OBJECT, ErrorKind, FieldWarning
from crdkit.apimachinery.meta.paths import ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.scheme.decode_errors import UnknownField, unknown_field
from crdkit.checkers.dry_run.advice import advice_for
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult, error_at, says_rules_were_skipped
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.parse import helm_values
from crdkit.checkers.manifests.parse.documents import Document, DocumentError
from crdkit.checkers.manifests.parse.identity import is_crd
from crdkit.checkers.report.findings import Finding, Severity, Subject
from crdkit.checkers.report.unchecked import Unchecked

UNKNOWN_FIELD: Final = "UnknownField"
"""The reason of the errors that `unknown_field_errors` returns."""
_MAX_VALUE_LENGTH: Final = 160
_FIRST_VERSION: Final = (SPEC / "versions").index(0)
_SHARED_FIELD_PATHS: Final = {
    SPEC / "validation": _FIRST_VERSION / "schema",
    SPEC / "subresources": _FIRST_VERSION / "subresources",
    SPEC / "additionalPrinterColumns": _FIRST_VERSION / "additionalPrinterColumns",
    SPEC / "selectableFields": _FIRST_VERSION / "selectableFields",
}
"""Maps the error path of a field that all versions of a CRD share to that field's location in a v1 manifest."""


def parse_finding(subject: Subject, error: DocumentError) -> Finding:
    """Return the finding for a document that could not be read."""
    return Finding(subject, error.line, Severity.ERROR, "", str(error))


def unknown_field_errors(result: ValidationResult) -> list[ValidationError]:
    """Return an error for each unknown field of a response. The error's value is the name of the field."""
    return [error_at(path, str(unknown_field(path)), UNKNOWN_FIELD, path[-1]) for path in result.unknown_paths]


def result_findings(
    document: Document,
    subject: Subject,
    result: ValidationResult,
    validation: FieldValidation = FieldValidation.STRICT,
    uncertain: Mapping[ValidationError, Unchecked] | None = None,
) -> Iterator[Finding]:
    """Turn the result of validating a manifest into errors and warnings with line numbers.

    ``validation`` decides whether unknown fields become errors, warnings or nothing. ``result`` itself must have
    been produced with fieldValidation=Warn, because Strict would stop at unknown fields and hide other errors. The
    ``uncertain`` errors become warnings, each with the reason why a cluster may not have it.
    """
    errors = list(result.errors)
    if validation is not FieldValidation.IGNORE:
        errors += unknown_field_errors(result)
    last_line = 0
    for error in errors:
        # The server's remark that it has skipped the CEL rules is no error of its own. It follows the errors as a note.
        if says_rules_were_skipped(error) and last_line and error.field == WHOLE_OBJECT:
            yield Finding(subject, last_line, Severity.NOTE, "", error.detail)
            continue
        line = document.line(_manifest_path(document, error.path))
        last_line = max(last_line, line)
        severity = Severity.ERROR
        message = _shortened(error)
        if cause := (uncertain or {}).get(error):
            severity = Severity.WARNING
            message += note(cause)
        elif error.reason == UNKNOWN_FIELD and validation is FieldValidation.WARN:
            severity = Severity.WARNING
        place, line = helm_value(document, error) or ("", line)
        why, fix = advice_for(document.value, error)
        yield Finding(subject, line, severity, error.field, message, why=why, fix=fix, place=place)
    if validation is not FieldValidation.IGNORE:
        # kubectl keeps the last value of a repeated key, so the server never sees the duplicate.
        for duplicate in document.duplicates:
            yield Finding(subject, duplicate.line, Severity.WARNING, "", duplicate.message)
    if syntax := document.json_error:
        yield Finding(
            subject, syntax.line, Severity.WARNING, "", f"{syntax}; kubectl 1.33 and later read the file as YAML"
        )
    for warning in result.warnings:
        if not isinstance(warning, UnknownField):
            path = warning.path if isinstance(warning, FieldWarning) else ROOT
            yield Finding(subject, document.line(path), Severity.WARNING, "", warning)


def note(cause: Unchecked) -> str:
    """Return the suffix for the message of an uncertain error, which says why it is only a warning and what to do."""
    return f" ({cause}; {cause.reason.remedy})"


def helm_value(document: Document, error: ValidationError, *, is_exact: bool = False) -> tuple[str, int] | None:
    """Return the file and line of the Helm value that has probably caused an error, or None if none is found.

    With ``is_exact``, a Helm value that is only a part of the invalid value does not count.
    """
    if not document.values:
        return None
    return helm_values.find(document.values, error.path, invalid_value(document, error), is_exact=is_exact)


def invalid_value(document: Document, error: ValidationError) -> Json:
    """Return the scalar or the map key that an error is about, as the manifest has it if possible.

    The result is "" for a required field that is missing, and None if the error is about something else, such as a
    list.
    """
    if error.reason == ErrorKind.REQUIRED.reason:
        return ""
    if error.reason != UNKNOWN_FIELD and error.path and error.value != error.path[-1]:
        value = paths.get(document.value, error.path)
        if isinstance(value, str | int | float):
            return value
    is_scalar = isinstance(error.value, str | int | float) and error.value != ""
    return error.value if is_scalar and error.reason != ErrorKind.TYPE_INVALID.reason else None


def _shortened(error: ValidationError) -> str:
    """Return an error's message with ``{...}`` in place of a long object, and without the unchanged lines of a diff.

    The server prints those for an immutable field. They may have generated values, which would differ between runs.
    """
    message = error.message
    is_long = len(message) - len(error.detail) > _MAX_VALUE_LENGTH
    if is_long and error.reason == ErrorKind.INVALID.reason and not isinstance(error.value, str | None):
        message = f"{ErrorKind.INVALID.label}: {{...}}: {error.detail}"
    first, *rest = message.split("\n")
    return "\n".join([first, *([line for line in rest if line.startswith(("+", "-"))] or rest)])


def _manifest_path(document: Document, path: FieldPath) -> FieldPath:
    """Translate the field path in a validation error to the path at which the manifest has that field.

    They differ for CRDs, where the server reports ``spec.validation`` for ``spec.versions[0].schema``, for example.
    """
    for reported, actual in _SHARED_FIELD_PATHS.items():
        if path.is_within(reported) and is_crd(document.value):
            return actual.join(path[len(reported) :])
    return path
