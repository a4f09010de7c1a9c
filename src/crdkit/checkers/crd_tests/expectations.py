"""Compares the result of a write with the ``expect`` section of a test case."""

from collections.abc import Iterator, Sequence

from crdkit.apimachinery.meta.paths import FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.comparison import Outcome, compare, show
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult, check_of, says_rules_were_skipped


def failures(expect: JsonObject, result: ValidationResult) -> Iterator[str]:
    """Yield a message for each way in which the result of a test case differs from its ``expect`` section."""
    if result.accepted and expect.get("errors"):
        yield f"expected an error containing {_show(expect['errors'][0])}, but the object was accepted"
    else:
        yield from _compare_errors(expect.get("errors", ()), result.errors)
    if "warnings" in expect:
        yield from _compare_warnings(expect["warnings"], result.warnings)
    if result.accepted:
        yield from _compare_values(expect.get("object", {}), result.object)


def _compare_errors(fragments: Sequence[str], errors: Sequence[ValidationError]) -> Iterator[str]:
    for fragment in fragments:
        if not any(_satisfies(error, fragment) for error in errors):
            yield f"no error contains {_show(fragment)}"
    for error in errors:
        if not says_rules_were_skipped(error) and not any(_satisfies(error, fragment) for fragment in fragments):
            yield f"unexpected {'evaluation error' if check_of(error).problem else 'error'}: {error}"


def _compare_warnings(fragments: Sequence[str], warnings: Sequence[str]) -> Iterator[str]:
    for fragment in fragments:
        if not any(fragment in warning for warning in warnings):
            yield f"no warning contains {_show(fragment)}"
    for warning in warnings:
        if not any(fragment in warning for fragment in fragments):
            yield f"unexpected warning: {warning}"


def _satisfies(error: ValidationError, fragment: str) -> bool:
    """Return whether an error is the one that a test case expects with a ``fragment`` of its message.

    The error for a rule that could not be evaluated also has the field and the rule's message. A fragment of only
    those would let a broken rule pass for a working one, so the fragment must reach into the reason.
    """
    problem = check_of(error).problem
    if not problem or fragment in problem:
        return fragment in str(error)
    before, _, rule_message = str(error).partition(problem)
    return fragment in str(error) and fragment not in before and fragment not in f": {rule_message}"


def _compare_values(expected: JsonObject, actual: Json) -> Iterator[str]:
    """Yield a message for each field of ``expected``, at any depth, that has another value in ``actual``.

    Extra fields in ``actual`` are ignored, and an expected null matches a missing field.
    """
    reported: list[FieldPath] = []
    for difference in compare(expected, actual):
        wanted = difference.before
        found = None if difference.after is ABSENT else difference.after
        is_same = wanted == found and difference.outcome is Outcome.EQUIVALENT
        if wanted is not ABSENT and not is_same and not any(map(difference.path.is_within, reported)):
            reported.append(difference.path)
            yield f"{format_path(difference.path)}: expected {_show(wanted)}, got {_show(found)}"


def _show(value: Json) -> str:
    return show(ABSENT if value is None else value)
