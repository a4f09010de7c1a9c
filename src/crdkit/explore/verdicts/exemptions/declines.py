"""The exemption for an operator that declines a request clearly, so that its user knows what to change."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.explore.traces.histories import LateDependency, Neighbor, Renaming
from crdkit.explore.traces.output import (
    is_conflict,
    is_network_error,
    logged_errors,
    permanent_error,
    signature_of,
    signature_of_message,
)
from crdkit.explore.traces.requests import REPEATS, rejections
from crdkit.explore.traces.trace import Phase
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.exemptions.context import Context

_CHANGES: Final = (Phase.EDIT, Phase.UNDO, Phase.DELETION, Phase.EXTERNAL_CHANGE)
_UNDONE_WORK: Final = (Rule.REJECTED_WRITE, Rule.MISSING, Rule.DIFFERENT)
_QUOTED_WORDS: Final = 3
_INVALID_SPEC: Final = re.compile(r'\S+ "[^"]*" is invalid: \[?spec\.')


def is_declined(difference: Difference, context: Context) -> bool:
    """Return whether a change has been rejected, or the operator says why it leaves a custom resource undone."""
    comparison = context.comparison
    history = comparison.trace.history
    if difference.rule is Rule.STEP_REJECTED:
        is_changed = comparison.step.phase in _CHANGES or isinstance(history, LateDependency | Neighbor | Renaming)
        return is_changed and not is_own_mistake(comparison)
    if isinstance(history, Neighbor) and _keeps_failing(comparison):
        return False  # It may only copy an error into the status, such as that a child has another owner.
    return is_explained(difference, comparison)


def is_explained(difference: Difference, comparison: Comparison) -> bool:
    """Return whether the operator says why it does not act on an unusual name or a second custom resource."""
    history = comparison.trace.history
    if difference.rule not in _UNDONE_WORK or not history.renames:
        return False
    if comparison.actual.unfinished_handlers():
        return False  # kopf can report each exception in an Event, and then tries again.
    if isinstance(history, Neighbor) and _was_right(difference, comparison):
        return False  # The harm has come later.
    attempts = Counter(request.target for request in comparison.step.requests if request.is_write)
    rejected = list(rejections(comparison.step.requests))
    if comparison.step.timed_out or any(map(permanent_error, comparison.step.output)):
        # Only now is it known that the operator has given the others up.
        rejected = [request for request in rejected if attempts[request.target] > 1]
    errors = [request.message for request in rejected if request.is_write]
    texts = list(_explanations(comparison))
    if errors:
        return any(_quotes(text, error) for text in texts for error in errors)
    # A word such as a phase may only say that the work is unfinished, unless the operator has not begun it.
    has_begun = any(request.is_create for request in comparison.step.requests)
    return any(_phrases(text) or not has_begun for text in texts)


def explanation_of_edit(comparison: Comparison) -> str:
    """Return what the operator reports to the user about an edit for which it changes no other object, or "".

    That is a Warning Event or a text in the status which no fresh install has, or a permanent error of kopf.
    """
    step = comparison.step
    if any(request.key != comparison.sample and (request.changed or request.is_rejected) for request in step.requests):
        return ""
    if all(difference.key == comparison.sample for difference in comparison.differences):
        return ""  # Nothing is left undone.
    fresh = [message for other in comparison.trace.fresh for message in other.messages]
    usual = comparison.reference.messages | set(map(signature_of_message, fresh))
    for message in step.messages:
        if message.is_event and signature_of_message(message) not in usual and not is_conflict(message.text):
            return f'"{message.text}" in an Event'
    for signature, (line, *_) in logged_errors(step.output).items():
        is_unrelated = signature in comparison.reference.errors or is_network_error(line.text)
        if permanent_error(line) and not (is_unrelated or comparison.reference.ignore.matches_line(line)):
            return f'"{permanent_error(line)}" as a permanent error'
    for difference in comparison.differences:
        if difference.key == comparison.sample and _is_report(difference, comparison):
            return f"{difference.actual} in {difference.path}"
    return ""


def _is_report(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a text in the status is unlike any fresh install's, and does not follow every update."""
    is_text = (difference.actual or "").startswith('"') and difference.path[-1:] != ("observedGeneration",)
    is_copy_of_spec = (difference.actual or "").startswith('"{')
    if is_copy_of_spec or not (difference.is_in_status and is_text and comparison.is_new_value(difference)):
        return False
    text = difference.actual or ""
    opposite = comparison.states.steps[-1]
    if comparison.step.phase is Phase.UNDO:  # An operator may only scale up, for example.
        if len(text.split()) < _QUOTED_WORDS:
            return False
        opposite = comparison.previous
    # A text that follows both the edit and its undoing, such as "updated", declines neither.
    other_text = opposite.value(difference.key, difference.path) or ""
    return _own_words(text, comparison) != _own_words(other_text, comparison)


def _own_words(text: str, comparison: Comparison) -> list[str]:
    """Return the words of a text, apart from numbers and from the values that the sample's spec has had."""
    specs = [state.first(comparison.sample).get("spec") for state in comparison.states.steps]
    quoted = {word.lower() for _, value in paths.scalars(specs) for word in signature_of(str(value)).split()}
    return [word for word in signature_of(text).split() if word.lower() not in quoted]


def is_own_mistake(comparison: Comparison) -> bool:
    """Return whether a step was rejected since its object is gone, or since the schema forbids a renamed reference."""
    failure = comparison.step.failure
    if failure is None or not comparison.step.phase.is_external:
        return False
    is_renamed = comparison.trace.history.renames
    return failure.code == 404 or (is_renamed and bool(_INVALID_SPEC.match(failure.message)))


def _keeps_failing(comparison: Comparison) -> bool:
    errors = logged_errors(comparison.step.output)
    return any(len(errors[signature]) >= REPEATS for signature in errors.keys() - comparison.reference.errors)


def _was_right(difference: Difference, comparison: Comparison) -> bool:
    if difference.key not in comparison.previous.objects:
        return False
    return comparison.previous.value(difference.key, difference.path) == difference.expected


def _explanations(comparison: Comparison) -> Iterator[str]:
    """Yield the messages about the samples that no reference has, and that a user can still read."""
    history = comparison.trace.history
    for step in comparison.trace.steps[: comparison.position + 1]:
        for message in step.messages:
            is_about_neighbor = isinstance(history, Neighbor) and message.key not in comparison.expected.objects
            if is_about_neighbor or is_conflict(message.text):
                continue
            status = comparison.actual.first(message.key).get("status")
            is_readable = message.is_event or any(value == message.text for _, value in paths.scalars(status))
            if is_readable and signature_of_message(message) not in comparison.reference.messages:
                yield message.text


def _quotes(text: str, error: str) -> bool:
    """Return whether a text repeats some consecutive words of an error. The parts of a name are not words."""
    return not _phrases(text).isdisjoint(_phrases(error))


def _phrases(text: str) -> set[tuple[str, ...]]:
    words = re.findall(r"[\w.-]+", text.lower())
    return {tuple(words[start : start + _QUOTED_WORDS]) for start in range(len(words) - _QUOTED_WORDS + 1)}
