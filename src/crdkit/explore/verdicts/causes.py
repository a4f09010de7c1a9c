"""Says how serious a difference is, and which failures have the same cause."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.checkers.report.findings import Severity
from crdkit.explore.traces import keys
from crdkit.explore.traces.fields import without_items
from crdkit.explore.traces.histories import Edit, History, Neighbor, Renaming
from crdkit.explore.traces.output import signature_of
from crdkit.explore.traces.trace import Phase, StepTrace
from crdkit.explore.verdicts import invariants
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.exemptions.declines import is_explained
from crdkit.explore.verdicts.exemptions.objects import WITH_DATA
from crdkit.explore.verdicts.exemptions.status import condition_status_path

_RULES: Final = list(Rule)
_FAILURES: Final = (Rule.CRASH, Rule.EXITED, Rule.WEBHOOK_FAILED, Rule.STEP_FAILED, Rule.STEP_REJECTED)
_IRREVERSIBLE: Final = (
    *_FAILURES,
    Rule.TAKEN_OVER,
    Rule.ADDITION_REMOVED,
    Rule.RECREATED,
    Rule.REGENERATED,
    Rule.RESTARTED,
)
_CONSEQUENCES: Final = (Rule.NOT_READY, Rule.UNFINISHED, Rule.WAIT)
_SUMMARY_CONDITIONS: Final = ("Ready", "Available")
_MAPS: Final = ("labels", "annotations", "matchLabels", "nodeSelector", "resources")
"""The fields that an operator copies as a whole, whatever is in them."""
_WARNINGS: Final = (Rule.TAKEN_OVER, Rule.NOT_RESTORED, Rule.NOT_REPAIRED, Rule.ADDITION_REMOVED, Rule.RESTARTED)
_ONE_REMEDY: Final = (*_WARNINGS, *invariants.RULES)
"""The rules for which an operator has the same fix, whatever the object."""


class Cause(NamedTuple):
    """The properties that failures must share for one of them to confirm the others."""

    check: str
    phase: Phase
    symptoms: frozenset[tuple[object, ...]]
    can_recover: bool
    """Whether waiting could remove the differences."""

    def overlaps(self, other: Cause | None) -> bool:
        """Return whether another attempt has failed in at least one of the same ways."""
        return other is not None and not self.symptoms.isdisjoint(other.symptoms)


def rank(difference: Difference) -> tuple[bool, int, bool]:
    """Return a sort key that puts the likely cause of a step's differences first."""
    is_secondary = difference.is_about(keys.CLAIM, keys.POD) or difference.path[-2:-1] == ("annotations",)
    return _is_consequence(difference), _RULES.index(difference.rule), is_secondary


def cause_of(history: History, step: StepTrace, differences: Sequence[Difference]) -> Cause:
    """Return the cause of a step's differences, which are sorted by `rank`."""
    first = differences[0]
    if first.rule in (*_FAILURES, Rule.REJECTED_WRITE, *_ONE_REMEDY):
        decisive = [difference for difference in differences if difference.rule is first.rule]
    else:
        decisive = [difference for difference in differences if _is_consequence(difference) == _is_consequence(first)]
    symptoms = frozenset(_symptom(difference, history) for difference in decisive)
    can_recover = not any(difference.rule in _IRREVERSIBLE for difference in differences[:1])
    return Cause(history.check, step.phase, symptoms, can_recover)


def severity_of(difference: Difference, comparison: Comparison) -> Severity:
    """Return how serious a difference is. It is only a warning if the behavior may be a design choice."""
    if difference.rule in _WARNINGS or _may_be_intended(difference, comparison):
        return Severity.WARNING
    if difference.key in comparison.running_jobs and difference.rule in (Rule.DIFFERENT, Rule.MISSING):
        return Severity.WARNING  # The operator may let a Job finish with the spec that it has started with.
    is_by_neighbor = isinstance(comparison.trace.history, Neighbor)
    if difference.rule is Rule.RECREATED and not (difference.is_about(*WITH_DATA) or is_by_neighbor):
        return Severity.WARNING
    if difference.rule is Rule.REGENERATED and comparison.step.phase is Phase.DELETION:
        return Severity.WARNING  # It may have been derived from what was deleted.
    if difference.is_in_status and not _is_wrong_by_convention(difference, comparison):
        return Severity.WARNING
    return Severity.ERROR


def roots_of(differences: Sequence[Difference], comparison: Comparison) -> frozenset[object]:
    """Return where the fix for a step's differences probably is. Failures with a root in common make one finding."""
    history = comparison.trace.history
    first = differences[0]
    if first.rule in _ONE_REMEDY:
        return frozenset([first.rule])
    if isinstance(history, Neighbor | Renaming) and first.key:
        return frozenset([history.topic])
    if first.key is None:
        return frozenset([_symptom(first, history)])
    alike = [
        other for other in differences if other.rule is first.rule and _is_consequence(other) == _is_consequence(first)
    ]
    if comparison.is_ignored_edit(first):
        # The code that updates an object is usually in one place, whichever of its fields it leaves out.
        return frozenset(("ignored edit", other.key, other.is_in_status) for other in alike)
    return frozenset((history.check, _symptom(other, history)) for other in alike)


def _may_be_intended(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a difference has a harmless explanation that traces cannot rule out."""
    sample = comparison.sample
    if sample and not keys.is_custom(sample) and difference.rule not in _FAILURES:
        return True  # The operator may be meant to read a dependency only once.
    if difference.rule is Rule.LEFTOVER:
        obj = comparison.actual.first(difference.key)
        deleted = invariants.samples_in(comparison.previous, comparison.trace.steps, comparison.states.steps[0])
        is_shared = not any(invariants.is_clearly_for(obj, other) for other in deleted.values())
        deletes = [request for request in comparison.step.requests if request.target.verb == "delete"]
        has_tried = any(request.key == difference.key and request.is_rejected for request in deletes)
        is_new = difference.key not in comparison.previous.objects  # Such as a last backup.
        return not has_tried and (is_shared or is_new or difference.is_about(keys.SECRET, keys.NAMESPACE))
    if difference.rule is Rule.STALE_PODS:
        return comparison.step.phase in (Phase.DELETION, Phase.EXTERNAL_CHANGE, Phase.UPGRADE)
    if is_explained(difference, comparison):
        return True
    # The operator may expect other objects that are named after the sample.
    return isinstance(comparison.trace.history, Renaming) and difference.rule is Rule.MISSING


def _is_wrong_by_convention(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a difference in a status is wrong whatever the operator means by that field."""
    if difference.actual is None:
        return not comparison.is_change
    if difference.expected is None:
        return False
    if difference.path[-1] == "observedGeneration" and condition_status_path(difference):
        return difference.path[-2] in _SUMMARY_CONDITIONS  # Others may be set once, on purpose.
    return difference.path == condition_status_path(difference) or difference.is_outdated


def _is_consequence(difference: Difference) -> bool:
    """Return whether a difference is in what an operator records about its work, rather than in the work."""
    if difference.rule in _CONSEQUENCES or difference.is_in_status:
        return True
    is_custom = difference.key is not None and keys.is_custom(difference.key)
    return is_custom and difference.path[:2] == ("metadata", "annotations")


def _symptom(difference: Difference, history: History) -> tuple[object, ...]:
    """Return the properties of a difference that other histories with the same bug have too."""
    if difference.key is None:
        # An exit says nothing about its cause, so only edits of the same field are taken to share it.
        topic = history.topic if isinstance(history, Edit) and "panic" not in difference.detail else None
        return difference.rule, signature_of(difference.detail), topic
    if isinstance(history, Renaming):
        return difference.rule, history.topic
    if difference.path or difference.rule is Rule.REJECTED_WRITE:
        return difference.rule, difference.key.group_kind, _general_path(difference.path)
    return difference.rule, difference.key


def _general_path(path: FieldPath) -> FieldPath:
    """Return a path up to the first map that is copied as a whole, without the keys of list items."""
    general = without_items(path)
    for length, step in enumerate(general, 1):
        if step in _MAPS:
            return general[:length]
    return general
