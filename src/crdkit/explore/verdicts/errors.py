"""Decides which differences are errors. The list is `Error`, and every other difference is a warning.

An error fails the command, so it must be something that one run shows by itself, and that hardly any author intends. A
field that differs from a fresh install is never an error, since it may be a design choice.
"""

from collections.abc import Sequence
from typing import Final

from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.histories import InjectedFault, Neighbor
from crdkit.explore.transcripts.transcript import Phase, StepTranscript, requests_in
from crdkit.explore.verdicts import activity, invariants
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import WITH_DATA, Difference
from crdkit.explore.verdicts.rules import DifferenceRule, Error
from crdkit.explore.verdicts.state import State

_DELETIONS: Final = (DifferenceRule.RECREATED, DifferenceRule.MISSING)
"""The rules which show that an object has been deleted, provided that it existed before the step."""


def error_of(difference: Difference, comparison: Comparison) -> Error | None:
    """Return the error that one difference of a step shows, or None if the difference is a warning.

    A deletion that never ends is only a warning after an injected fault, since that may be what holds it up. So is all
    that follows something unusual, such as a name with a dot.
    """
    history = comparison.transcript.history
    if not history.can_show_errors:
        return None
    if difference.rule.error:
        return difference.rule.error
    if difference.rule is DifferenceRule.REJECTED_WRITE and not _is_due_to_input(difference, comparison):
        return Error.REJECTED_WRITE
    if difference.rule is DifferenceRule.TERMINATING and not isinstance(history, InjectedFault):
        return Error.STUCK_DELETION
    if difference.rule is DifferenceRule.LEFTOVER and _was_made_for_deleted_resource(difference, comparison):
        return Error.LEFTOVER
    if _is_deleted_data(difference, comparison):
        return Error.DELETED_DATA
    return None


def _is_due_to_input(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a rejected write is due to what crdkit or the scenario has given the operator, and so no error."""
    transcript = comparison.transcript
    if comparison.step.phase is Phase.SCENARIO:  # A later step may supply what is lacking, such as a ServiceAccount.
        return _succeeds_later(difference, comparison)
    if isinstance(transcript.history, Neighbor):
        # crdkit has set up a collision. For example, a copy of a sample may ask for a node port that is taken.
        return _has_invalid_write(difference, [comparison.step], comparison.actual)
    # If a fresh install of the edited sample has the invalid write too, crdkit has made up a bad value. An example is
    # ``1Gi-edited`` for a quantity that the CRD declares as a plain string.
    return comparison.step.phase is Phase.EDIT and _has_invalid_write(difference, transcript.fresh, comparison.expected)


def _succeeds_later(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a later step creates the object of a rejected write, or allows a write that was forbidden."""
    forbidden = {request.target for request in comparison.step.requests if request.code == 403}
    for request in requests_in(comparison.transcript.steps[comparison.position + 1 :]):
        is_success = request.is_create or (request.changed and request.target in forbidden)
        if is_success and difference.key and request.may_concern(difference.key):
            return True
    return False


def _has_invalid_write(difference: Difference, steps: Sequence[StepTranscript], state: State) -> bool:
    """Return whether a request for the difference's kind of object has failed in some steps.

    A missing permission does not count, because that is the operator's own fault, whatever the input.
    """
    failed = [request for step in steps for request in activity.failed_requests(step, state)]
    return any(not request.lacks_permission and difference.is_about(request.key.group_kind) for request in failed)


def _was_made_for_deleted_resource(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a leftover clearly belonged to a deleted custom resource, and should have gone with it.

    It must have existed before the step, and have the name or the UID of a custom resource in its metadata. Any other
    object may be shared by all custom resources. Claims, volumes and Namespaces may be kept on purpose, as Prefect's
    operator keeps the claim of its database. While a claim remains, so may Secrets, since the data is of no use without
    its password.
    """
    has_data = bool(comparison.actual.of_kind(keys.CLAIM))
    if difference.is_about(*WITH_DATA) or (has_data and difference.is_about(keys.SECRET)):
        return False
    samples = invariants.samples_in(comparison.previous, comparison.transcript.steps, comparison.states.steps[0])
    obj = comparison.previous.first(difference.key)
    return bool(obj) and any(invariants.is_clearly_for(obj, sample) for sample in samples.values())


def _is_deleted_data(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a step has deleted a claim, a volume or a Namespace that the manifests still ask for."""
    if not difference.is_about(*WITH_DATA) or difference.key not in comparison.previous.objects:
        return False
    if difference.rule is DifferenceRule.TERMINATING:  # A claim stays terminating as long as a pod uses it.
        return difference.key in comparison.expected.objects
    return difference.rule in _DELETIONS
