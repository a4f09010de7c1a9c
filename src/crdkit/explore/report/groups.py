"""Groups the observations of an exploration into findings, and puts the findings in order.

An observation is one difference from a fresh install. The observations of each step are first bundled into occurrences,
each with a *lead* that probably causes the rest. Occurrences from different histories whose leads are alike then make
one finding. A wrong guess only merges or splits findings, and loses no observation.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.explore.traces.histories import Edit, History, Renaming
from crdkit.explore.traces.output import logged_errors
from crdkit.explore.traces.trace import Phase, StepTrace
from crdkit.explore.verdicts.differences import CONVENTIONS, FROM_LOG, Difference, DifferenceRule, Error
from crdkit.explore.verdicts.verdict import Observation

_BY_SIMPLICITY: Final = ("reference", "edits", "drift", "neighbors", "names", "upgrade", "faults")
"""The checks, beginning with the one whose histories are the easiest to understand and to repeat by hand."""
_ONE_REMEDY: Final = (*CONVENTIONS, DifferenceRule.LEFTOVER, DifferenceRule.OVERLAPPING_SELECTOR)
"""The rules that make a single finding for all objects, since one fix, such as setting owners, usually covers all."""


class Occurrence(NamedTuple):
    """The observation that puts one step of a history into a finding, and the warnings that the step has beside it."""

    lead: Observation
    others: Sequence[Observation] = ()

    @property
    def history(self) -> History:
        """The history that was tried."""
        return self.lead.trace.history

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
        if key not in groups and isinstance(history, Renaming) and not history.is_plain:
            key = (history.topic, occurrence.lead.difference.error)  # One rule for the name fixes all of these.
        groups.setdefault(key, []).append(occurrence)
    return sorted(groups.values(), key=lambda members: _likelihood(members[0]))


def is_of_failed_guess(observation: Observation) -> bool:
    """Return whether a warning follows a guessed value with which the operator cannot make a fresh install either.

    For example, ``secretName: edited`` names no Secret. The fresh install then logs a new error or creates
    nothing, and is a poor standard of comparison.
    """
    trace = observation.trace
    is_comparison = not observation.difference.error and observation.difference.rule is not DifferenceRule.PANIC
    is_guess = isinstance(trace.history, Edit) and trace.history.is_guess
    if not (is_guess and is_comparison and observation.step.phase is Phase.EDIT) or observation.is_in_fresh_create:
        return False
    fresh = trace.fresh[-1]
    original = trace.steps[fresh.index]
    has_new_error = not logged_errors(fresh.output).keys() <= logged_errors(original.output).keys()
    return has_new_error or (_has_created(original) and not _has_created(fresh))


def _has_created(step: StepTrace) -> bool:
    return any(request.is_create for request in step.requests)


def _occurrences(observations: Sequence[Observation]) -> Iterable[Occurrence]:
    """Yield the occurrences for the observations of one history.

    In a step with errors, each error is an occurrence, and the warnings go with the first error as its likely
    consequences. In a step with only warnings, each rule in `_ONE_REMEDY` makes an occurrence, and the other warnings
    make one together. In a fresh install without a crash, each observation stands alone.
    """
    ordered = sorted(observations, key=lambda observation: (observation.step.title, observation.difference.rank))
    for members in grouped(ordered, lambda observation: observation.step.title).values():
        has_crash = any(observation.difference.error is Error.CRASH for observation in members)
        if members[0].is_in_fresh_install and not has_crash:  # No edit or fault is their common cause.
            yield from map(Occurrence, members)
            continue
        errors = [observation for observation in members if observation.difference.error]
        warnings = [observation for observation in members if not observation.difference.error]
        if errors:
            yield Occurrence(errors[0], warnings)
            yield from map(Occurrence, errors[1:])
            continue
        by_remedy = grouped(warnings, lambda warning: frozenset(_ONE_REMEDY) & {warning.difference.rule}).values()
        yield from (Occurrence(lead, others) for lead, *others in by_remedy)


def _simplicity(occurrence: Occurrence) -> tuple[bool, bool, int]:
    """Return a sort key that puts first the history which asks the least of the operator."""
    lead = occurrence.lead
    is_plain = isinstance(occurrence.history, Renaming) and occurrence.history.is_plain
    return (
        not lead.is_in_fresh_install,
        not is_plain,
        _BY_SIMPLICITY.index(occurrence.history.check),
    )


def _key(occurrence: Occurrence) -> object:
    """Return the key that the occurrences of one finding share.

    Crashes are grouped by their stack trace, and errors and logged failures by their symptom. Other warnings are
    grouped by check, rule, object and top-level field, such as the ``spec`` of one Deployment after edits. Without a
    field, the kind is enough: ClusterSecret misses a Secret in the same way in each namespace.
    """
    lead = occurrence.lead
    difference = lead.difference
    if is_of_failed_guess(lead):
        return "guess"
    if difference.rule in _ONE_REMEDY:
        return difference.error, difference.rule
    if difference.error is Error.CRASH:
        # Without a stack trace, only histories with the same topic, such as edits of one field, share a cause.
        traces = [other.signature for other in occurrence.differences if other.rule in FROM_LOG]
        return difference.rule, traces[-1] if traces else occurrence.history.topic
    if difference.error or difference.rule in FROM_LOG:
        return difference.error, difference.symptom
    place = (difference.key, difference.path[0]) if difference.path else difference.symptom
    return occurrence.history.check, difference.rule, place


def _likelihood(occurrence: Occurrence) -> tuple[object, ...]:
    """Return a sort key that puts errors first, and then the warnings that have most often been bugs.

    Findings in a fresh install come first, led by those from its log. Then come panics. Broken conventions, differences
    in a status, unusual names and failed guesses come last. Among equals, fewer differing objects come first: if many
    differ, the operator has probably stopped on purpose at an input that it declines.
    """
    lead = occurrence.lead
    difference = lead.difference
    is_logged_in_fresh_install = lead.is_in_fresh_install and difference.rule in FROM_LOG
    objects = {other.key for other in occurrence.differences if not other.is_record}
    return (
        difference.error is None,
        is_of_failed_guess(lead),
        not lead.is_in_fresh_install,
        not is_logged_in_fresh_install,
        difference.rule is not DifferenceRule.PANIC,
        difference.rule in CONVENTIONS,
        difference.is_record,
        occurrence.history.check == "names",
        len(objects),
    )
