"""Groups the observations of an exploration into findings, and puts the findings in order.

An observation is one difference from a fresh install. The observations of each step are first bundled into occurrences,
each with a *lead* that probably causes the rest. Occurrences from different histories whose leads are alike then make
one finding. A wrong guess only merges or splits findings, and loses no observation.
"""

from collections.abc import Iterable, Sequence
from functools import partial
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.transcripts.histories import Edit, History, Renaming
from crdkit.explore.transcripts.keys import NAMESPACE
from crdkit.explore.transcripts.output import logged_errors
from crdkit.explore.transcripts.transcript import Phase, StepTranscript
from crdkit.explore.verdicts.differences import Difference
from crdkit.explore.verdicts.rules import DifferenceRule, Error, Trait
from crdkit.explore.verdicts.verdict import Observation

_BY_SIMPLICITY: Final = ("reference", "edits", "drift", "neighbors", "names", "upgrade", "faults")
"""The checks, beginning with the one whose histories are the easiest to understand and to repeat by hand."""


class Occurrence(NamedTuple):
    """The observation that puts one step of a history into a finding, and the warnings that the step has beside it."""

    lead: Observation
    others: Sequence[Observation] = ()

    @property
    def history(self) -> History:
        """The history that was tried."""
        return self.lead.transcript.history

    @property
    def differences(self) -> list[Difference]:
        """The differences, the leading one first."""
        return [observation.difference for observation in (self.lead, *self.others)]


def group(by_history: Iterable[Sequence[Observation]]) -> list[list[Occurrence]]:
    """Return the findings, each as a list of occurrences. The findings that are the likeliest bugs come first.

    A finding begins with its simplest history, from which it gets its title. So an error that also occurs with a plain
    name is not blamed on an unusual name. What only unusual names show is grouped by the kind of the sample.
    """
    occurrences = [occurrence for observations in by_history for occurrence in _occurrences(observations)]
    occurrences.sort(key=_simplicity)
    groups: dict[object, list[Occurrence]] = {}
    for occurrence in occurrences:
        key = _key(occurrence)
        history = occurrence.history
        if (DifferenceRule.CRASH, None) in groups and key == (DifferenceRule.CRASH, history.topic):
            key = (DifferenceRule.CRASH, None)  # The operator also exits without any history.
        if occurrence.lead.difference.symptom in groups:
            key = occurrence.lead.difference.symptom  # A warning may be what another history shows to be an error.
        if key not in groups and isinstance(history, Renaming) and not history.is_plain:
            key = history.topic  # One rule for the name fixes all of these.
        groups.setdefault(key, []).append(occurrence)
    return sorted(groups.values(), key=lambda members: _likelihood(members[0]))


def is_unapplied_edit(observation: Observation) -> bool:
    """Return whether a warning follows an edit, or its undoing, for which the operator has changed no other object."""
    history = observation.transcript.history
    step = observation.step
    if (
        not isinstance(history, Edit)
        or step.phase is Phase.SCENARIO
        or not observation.difference.rule.has(Trait.OF_OBJECTS)
    ):
        return False
    written = {request.key for request in step.requests if request.changed}
    # A status that is wrong although the operator has written it has another cause.
    return not written if observation.difference.is_record else written <= {history.sample}


def is_of_failed_guess(observation: Observation) -> bool:
    """Return whether a warning follows a guessed value with which the operator cannot make a fresh install either.

    For example, ``secretName: edited`` names no Secret. The fresh install then logs a new error or creates
    nothing, and is a poor standard of comparison.
    """
    transcript = observation.transcript
    is_comparison = not observation.difference.error and observation.difference.rule is not DifferenceRule.PANIC
    is_guess = isinstance(transcript.history, Edit) and transcript.history.is_guess
    if not (is_guess and is_comparison and observation.step.phase is Phase.EDIT) or observation.is_in_fresh_create:
        return False
    fresh = transcript.fresh[-1]
    original = transcript.steps[fresh.index]
    has_new_error = not logged_errors(fresh.output).keys() <= logged_errors(original.output).keys()
    return has_new_error or (_has_created(original) and not _has_created(fresh))


def _has_created(step: StepTranscript) -> bool:
    return any(request.is_create for request in step.requests)


def _occurrences(observations: Sequence[Observation]) -> Iterable[Occurrence]:
    """Yield the occurrences for the observations of one history.

    In each step, every error is an occurrence, and so is each rule with `Trait.ONE_REMEDY`. The other warnings go with
    the first error as its likely consequences, or else make one occurrence together.
    """
    ordered = sorted(observations, key=lambda observation: (observation.step.title, observation.difference.rank))
    for members in grouped(ordered, lambda observation: observation.step.title).values():
        errors = [observation for observation in members if observation.difference.error]
        warnings = [observation for observation in members if not observation.difference.error]
        by_remedy = grouped(warnings, partial(_own_remedy, members))
        if errors:
            yield Occurrence(errors[0], by_remedy.pop(frozenset(), ()))
            yield from map(Occurrence, errors[1:])
        yield from (Occurrence(lead, others) for lead, *others in by_remedy.values())


def _own_remedy(of_step: Sequence[Observation], warning: Observation) -> frozenset[DifferenceRule]:
    """Return the rule of a warning if that needs a fix of its own, or else nothing.

    A Namespace that is left has the same cause as the leftovers in it, as when a namespaced resource owns it. So if one
    of them is an error among the observations ``of_step``, all go with that.
    """
    rule = warning.difference.rule
    alike = [other.difference for other in of_step if other.difference.rule is rule]
    with_error = {_namespace_of(difference.key) for difference in alike if difference.error and difference.key}
    left_namespaces = with_error.intersection(difference.key for difference in alike)
    if warning.difference.key and _namespace_of(warning.difference.key) in left_namespaces:
        return frozenset()
    return frozenset([rule] if rule.has(Trait.ONE_REMEDY) else ())


def _namespace_of(key: ObjectKey) -> ObjectKey:
    """Return the key of the Namespace that an object is in, or is."""
    return key if key.group_kind == NAMESPACE else ObjectKey(NAMESPACE, "", key.namespace)


def _simplicity(occurrence: Occurrence) -> tuple[bool, bool, bool, int, bool]:
    """Return a sort key that puts errors first, and then the history which asks the least of the operator."""
    lead = occurrence.lead
    is_plain = isinstance(occurrence.history, Renaming) and occurrence.history.is_plain
    return (
        lead.difference.error is None,
        not lead.is_in_fresh_install,
        not is_plain,
        _BY_SIMPLICITY.index(occurrence.history.check),
        not lead.transcript.recordings,
    )


def _key(occurrence: Occurrence) -> object:
    """Return the key that the occurrences of one finding share.

    Crashes are grouped by their stack trace, and errors and logged failures by their symptom. A warning is grouped
    within its check: by the exception or the unfinished handler beside it, or else by its object and top-level field,
    such as the ``spec`` of one Deployment. What the operator has destroyed is never grouped with what it has omitted.
    """
    lead = occurrence.lead
    difference = lead.difference
    if is_of_failed_guess(lead):
        return "guess"
    if difference.rule.has(Trait.ONE_REMEDY):
        return difference.error, difference.rule
    if difference.error is Error.CRASH:
        # Without a stack trace, only histories with the same topic, such as edits of one field, share a cause.
        signatures = [other.signature for other in occurrence.differences if other.rule.has(Trait.FROM_LOG)]
        return difference.rule, signatures[-1] if signatures else occurrence.history.topic
    if difference.error or difference.rule.has(Trait.FROM_LOG):
        return difference.symptom
    check = occurrence.history.check
    failures = [other.signature for other in occurrence.differences if other.rule.has(Trait.HANDLER_FAILURE)]
    if failures and not difference.is_destructive:
        return check, failures[0]
    if is_unapplied_edit(lead):
        return check, lead.step.phase
    place: object = None  # After a fault, which objects are missing depends only on the moment.
    if difference.path:
        place = (difference.key, difference.path[0])
    elif check != "faults":
        place = difference.symptom
    return check, difference.rule, difference.is_destructive, place


def _likelihood(occurrence: Occurrence) -> tuple[object, ...]:
    """Return a sort key that puts errors first, and within each severity what loses data or does the wrong thing.

    That is a step which has deleted an object, or has changed a field to a value that a fresh install lacks. Findings
    in a fresh install and panics follow. Broken conventions, differences in a status and unusual names come last.
    """
    lead = occurrence.lead
    difference = lead.difference
    return (
        difference.error is None,
        is_of_failed_guess(lead),
        difference.error is not Error.DELETED_DATA,
        not any(other.is_destructive for other in occurrence.differences),
        not lead.is_in_fresh_install,
        difference.rule is not DifferenceRule.PANIC,
        occurrence.history.check == "names",
        difference.rule.has(Trait.CONVENTION),
        difference.is_record,
    )
