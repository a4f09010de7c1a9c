"""Decides which differences are errors. The list is `Error`, and every other difference is a warning."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from crdkit.explore.traces import keys
from crdkit.explore.traces.histories import ExistingObject, InjectedFault, Injection, Neighbor
from crdkit.explore.traces.trace import Phase, StepTrace, requests_in
from crdkit.explore.verdicts import activity, invariants
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import WITH_DATA, Difference, Error, Rule
from crdkit.explore.verdicts.state import State

_ALWAYS: Final = {
    Rule.CRASH: Error.CRASH,
    Rule.WEBHOOK_FAILED: Error.CRASH,
    Rule.ENDLESS_WRITES: Error.NO_REST,
    Rule.OVERLAPPING_SELECTOR: Error.OVERLAPPING_SELECTOR,
}
_DELETIONS: Final = (Rule.RECREATED, Rule.MISSING, Rule.NOT_ORPHANED)


def error_of(difference: Difference, comparison: Comparison) -> Error | None:
    """Return the error that one difference of a step shows, or None if the difference is a warning."""
    if difference.rule in _ALWAYS:
        return _ALWAYS[difference.rule]
    if difference.rule is Rule.REJECTED_WRITE and not _is_due_to_input(difference, comparison):
        return Error.REJECTED_WRITE
    if difference.rule is Rule.TERMINATING and not isinstance(comparison.trace.history, InjectedFault | Injection):
        return Error.STUCK_DELETION
    if difference.rule is Rule.LEFTOVER and _was_made_for_deleted_resource(difference, comparison):
        return Error.LEFTOVER
    if _is_deleted_data(difference, comparison):
        return Error.DELETED_DATA
    return None


def _is_due_to_input(difference: Difference, comparison: Comparison) -> bool:
    """Return whether the server has rejected a write for what crdkit or the scenario has given the operator."""
    trace = comparison.trace
    if comparison.step.phase is Phase.SCENARIO:  # A later step may supply what is lacking, such as a ServiceAccount.
        return _succeeds_later(difference, comparison)
    if isinstance(trace.history, ExistingObject | Neighbor):  # The copy of a sample has its node port too.
        return _has_invalid_write(difference, [comparison.step], comparison.actual)
    # An edit can be invalid, as ``1Gi-edited`` is for a quantity that the CRD calls a string.
    return comparison.step.phase is Phase.EDIT and _has_invalid_write(difference, trace.fresh, comparison.expected)


def _succeeds_later(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a later step creates the object of a rejected write, or allows a write that was forbidden."""
    forbidden = {request.target for request in comparison.step.requests if request.code == 403}
    for request in requests_in(comparison.trace.steps[comparison.position + 1 :]):
        is_success = request.is_create or (request.changed and request.target in forbidden)
        if is_success and difference.key and request.may_concern(difference.key):
            return True
    return False


def _has_invalid_write(difference: Difference, steps: Sequence[StepTrace], state: State) -> bool:
    """Return whether some steps have an invalid write to the kind of object that a difference is about."""
    failed = [request for step in steps for request in activity.failed_requests(step, state)]
    return any(request.code != 403 and difference.is_about(request.key.group_kind) for request in failed)


def _was_made_for_deleted_resource(difference: Difference, comparison: Comparison) -> bool:
    """Return whether an object without data has existed beside a custom resource, and has its name or its UID.

    Other objects may be shared by all custom resources. To delete data would be an error itself, and a claim's data is
    of no use without the Secret that has its password.
    """
    has_data = bool(comparison.actual.of_kind(keys.CLAIM))
    if difference.is_about(*WITH_DATA) or (has_data and difference.is_about(keys.SECRET)):
        return False
    samples = invariants.samples_in(comparison.previous, comparison.trace.steps, comparison.states.steps[0])
    obj = comparison.previous.first(difference.key)
    return bool(obj) and any(invariants.is_clearly_for(obj, sample) for sample in samples.values())


def _is_deleted_data(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a step has deleted a claim, a volume or a Namespace that the manifests still ask for."""
    if not difference.is_about(*WITH_DATA) or difference.key not in comparison.previous.objects:
        return False
    if difference.rule is Rule.TERMINATING:  # A claim stays terminating as long as a pod uses it.
        return difference.key in comparison.expected.objects
    return difference.rule in _DELETIONS
