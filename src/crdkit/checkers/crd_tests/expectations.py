"""Compares the result of a write with the ``expect`` section of a test case."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.meta.paths import FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.comparison import Outcome, compare, show
from crdkit.checkers.dry_run.result import ValidationResult

_EVALUATION_ERROR: Final = re.compile(r" evaluating rule: |(?:cost exceeds limit|macro signature) for rule: ")
"""The text between the reason why a rule could not be evaluated and that rule's message."""


def failures(expect: JsonObject, result: ValidationResult) -> Iterator[str]:
    """Yield a message for each way in which the result of a test case differs from its ``expect`` section."""
    if result.accepted and expect.get("errors"):
        yield f"expected an error containing {_show(expect['errors'][0])}, but the object was accepted"
    else:
        messages = [str(error) for error in result.errors]
        optional = [str(error) for error in result.errors if error.says_rules_were_skipped]
        yield from _compare_messages("error", expect.get("errors", ()), messages, optional)
    if "warnings" in expect:
        yield from _compare_messages("warning", expect["warnings"], result.warnings)
    if result.accepted:
        yield from _compare_values(expect.get("object", {}), result.object)


def _compare_messages(
    noun: str, fragments: Sequence[str], messages: Sequence[str], optional: Sequence[str] = ()
) -> Iterator[str]:
    for fragment in fragments:
        if not any(_satisfies(message, fragment) for message in messages):
            yield f"no {noun} contains {_show(fragment)}"
    for message in messages:
        if message not in optional and not any(_satisfies(message, fragment) for fragment in fragments):
            yield f"unexpected {'evaluation ' if _EVALUATION_ERROR.search(message) else ''}{noun}: {message}"


def _satisfies(message: str, fragment: str) -> bool:
    """Return whether a message is the expected one. For an evaluation error, ``fragment`` must name the reason."""
    if fragment not in message or not (match := _EVALUATION_ERROR.search(message)):
        return fragment in message
    path, separator, rest = message[: match.end()].partition('": ')  # The server quotes the field's type.
    return fragment in rest or not (fragment in path + separator or fragment in message[match.end() - 2 :])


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
