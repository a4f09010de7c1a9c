"""Finds the errors that may depend on something which crdkit has made up, or does not know. They become warnings.

An object carries its assumptions from rendering. If one has an alternative, an error is certain if the object has it
in that form too. Without an alternative, `_is_certain` decides.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.errors import ErrorKind
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.origin import Assumption
from crdkit.checkers.manifests.renderers import other_tools
from crdkit.checkers.report.findings import Finding, Severity
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.validate import results
from crdkit.checkers.validate.plan import Step

_MAY_CHANGE_ANYTHING: Final = (Reason.OTHER_REPOSITORY, Reason.UNSUPPORTED)
"""The reasons for which even the templates may differ. With the others, only some values are missing."""


async def uncertain_errors(
    document: Document,
    errors: Sequence[ValidationError],
    errors_of_alternative: Callable[[Assumption], Awaitable[list[ValidationError]]],
    caused_by_change: Collection[ValidationError],
) -> dict[ValidationError, Unchecked]:
    """Return those of an object's errors that may depend on an assumption, each with the first such assumption.

    ``caused_by_change`` has the errors that only an update has, if both revisions rest on the same assumptions.
    """
    uncertain: dict[ValidationError, Unchecked] = {}
    for assumption in _assumptions(document) if errors else ():
        if assumption.alternative is None:
            certain = [error for error in errors if _is_certain(document, error, assumption.cause, caused_by_change)]
        else:
            shared = {(other.location, other.reason) for other in await errors_of_alternative(assumption)}
            certain = [error for error in errors if (error.location, error.reason) in shared]
        for error in errors:
            if error not in certain and not error.says_rules_were_skipped:
                uncertain.setdefault(error, assumption.cause)
    return uncertain


def _assumptions(document: Document) -> list[Assumption]:
    assumptions = [assumption for assumption in document.assumptions if not assumption.leaves_blanks]
    if other_tools.is_base_of_bundle(document.value):
        assumptions.append(Assumption(Unchecked(Reason.NOT_DEPLOYED, "the Operator SDK completes it")))
    return assumptions


def _is_certain(
    document: Document, error: ValidationError, cause: Unchecked, caused_by_change: Collection[ValidationError]
) -> bool:
    """Return whether an error stands although its object rests on an assumption for which there is no alternative."""
    if cause.reason is Reason.NOT_DEPLOYED:
        return False
    if results.helm_value(document, error):
        return True
    # More values can fill a field in, but they neither correct its name nor change between two revisions.
    is_beyond_values = error.reason == results.UNKNOWN_FIELD or error in caused_by_change
    return is_beyond_values and cause.reason not in _MAY_CHANGE_ANYTHING


def without_errors_of_blanks(document: Document, result: ValidationResult) -> ValidationResult:
    """Return the response to an approximate object, with only the errors that no blank and no stand-in can cause.

    These are unknown fields, and numbers, types and enumerations that are wrong. A stand-in is empty or 1.
    """
    errors = []
    for error in result.errors:
        value = results.invalid_value(document, error)
        is_wrong_sort = not error.path or error.reason in (
            ErrorKind.NOT_SUPPORTED.reason,
            ErrorKind.TYPE_INVALID.reason,
        )
        if value and value not in (1, "1") and (is_wrong_sort or not isinstance(value, str)):
            errors.append(error)
    return replace(result, errors=errors, warnings=[])


def relation_finding(step: Step, path: str, message: str, others: Sequence[Document] = ()) -> Finding:
    """Return an error about how an object relates to ``others``, or a warning if a spec rests on an assumption."""
    for document in (step.document, *others):
        for cause, alternative, _ in document.assumptions:
            if alternative is None or alternative.get("spec") != document.value.get("spec"):
                return step.finding(path, message + results.note(cause))
    return step.finding(path, message, Severity.ERROR)
