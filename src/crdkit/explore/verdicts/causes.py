"""Says which failures have the same cause."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.explore.traces import keys
from crdkit.explore.traces.fields import without_items
from crdkit.explore.traces.histories import Edit, History, Neighbor, Renaming
from crdkit.explore.traces.output import permanent_error, signature_of
from crdkit.explore.traces.trace import Phase, StepTrace
from crdkit.explore.verdicts import activity, invariants
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import CONVENTIONS, FAILURES_OF_REFERENCE, Difference, Rule
from crdkit.explore.verdicts.harms import Evidence, Harm

_RULES: Final = list(Rule)
_FAILURES: Final = (Rule.CRASH, Rule.EXITED, Rule.WEBHOOK_FAILED, Rule.STEP_FAILED, Rule.STEP_REJECTED)
_IRREVERSIBLE: Final = (
    *_FAILURES,
    *FAILURES_OF_REFERENCE,
    Rule.FIGHTS_DELETION,
    Rule.ADOPTED,
    Rule.NOT_ORPHANED,
    Rule.TAKEN_OVER,
    Rule.ADDITION_REMOVED,
    Rule.RECREATED,
    Rule.REGENERATED,
    Rule.RESTARTED,
)
_CONSEQUENCES: Final = (Rule.NOT_READY, Rule.UNFINISHED, Rule.WAIT)
_MAPS: Final = ("labels", "annotations", "matchLabels", "nodeSelector", "resources")
"""The fields that an operator copies as a whole, whatever is in them."""
_ONE_REMEDY: Final = (*CONVENTIONS, *invariants.RULES, Rule.FIGHTS_DELETION, Rule.ADOPTED)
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
    if first.rule in (*_FAILURES, Rule.UNHANDLED_VALUE, Rule.REJECTED_WRITE, *_ONE_REMEDY):
        decisive = [difference for difference in differences if difference.rule is first.rule]
    else:
        decisive = [difference for difference in differences if _is_consequence(difference) == _is_consequence(first)]
    symptoms = frozenset(_symptom(difference, history) for difference in decisive)
    has_given_up = bool(first.invalid_field) and any(map(permanent_error, step.output))
    can_recover = first.rule not in _IRREVERSIBLE and not has_given_up
    return Cause(history.check, step.phase, symptoms, can_recover)


def roots_of(differences: Sequence[Difference], evidence: Evidence, comparison: Comparison) -> frozenset[object]:
    """Return where the fix for a step's differences probably is. Failures with a root in common make one finding.

    Failures with different sorts of harm have no root in common.
    """
    return frozenset((evidence.harm, root) for root in _roots(differences, evidence, comparison))


def _roots(differences: Sequence[Difference], evidence: Evidence, comparison: Comparison) -> list[object]:
    history = comparison.trace.history
    first = differences[0]
    if first.rule in _ONE_REMEDY:
        return [Rule.NOT_REPAIRED if first.rule is Rule.NOT_RESTORED else first.rule]
    if isinstance(history, Neighbor | Renaming) and first.key:
        return [history.topic]
    if evidence.harm is Harm.EXCEPTION and evidence.detail:
        return [activity.place_of(evidence.detail)]
    thrown = [line for line in comparison.step.output if line.exception]
    if first.rule is Rule.CRASH and thrown:
        return [activity.describe_exception(thrown[-1]).partition("(")[0]]  # Its type and function.
    if evidence.harm is None and evidence.detail and first.rule is not Rule.TOLERATED:
        return [signature_of(evidence.detail)]
    if first.key is None or first.rule is Rule.REJECTED_WRITE:
        return [_symptom(first, history)]
    alike = [
        other for other in differences if other.rule is first.rule and _is_consequence(other) == _is_consequence(first)
    ]
    if comparison.step.phase is Phase.FAULT:
        return _roots_of_fault(alike, comparison)
    if not comparison.is_ignored_edit(first):
        return [(history.check, _symptom(other, history)) for other in alike]
    if comparison.is_ignored_removal(first):
        return ["ignored removal"]
    # The code that updates an object is usually in one place, whichever of its fields it leaves out.
    return [("ignored edit", other.key, other.is_in_status) for other in alike]


def _roots_of_fault(differences: Sequence[Difference], comparison: Comparison) -> list[object]:
    """Return the roots of a failure after a fault. To give up and to report success are different mistakes."""
    roots: list[object] = [_symptom(other, comparison.trace.history) for other in differences]
    failed = {request.key for request in comparison.step.requests if request.fault and request.code >= 500}
    if any(other.key in failed and not other.is_in_status for other in differences):
        roots.append("a failed write is not repeated")
    statuses = [
        other for other in comparison.differences if other.is_in_status and other.key and keys.is_custom(other.key)
    ]
    has_other_status = any(
        comparison.without_times(other.actual) != comparison.without_times(other.expected) for other in statuses
    )
    return [(comparison.step.index, has_other_status, root) for root in roots]


def _is_consequence(difference: Difference) -> bool:
    """Return whether a difference is in what an operator records about its work, rather than in the work."""
    if difference.rule in _CONSEQUENCES or difference.is_in_status:
        return True
    is_custom = difference.key is not None and keys.is_custom(difference.key)
    return is_custom and difference.path[:2] == ("metadata", "annotations")


def _symptom(difference: Difference, history: History) -> tuple[object, ...]:
    """Return the properties of a difference that other histories with the same bug have too."""
    if difference.key is None and difference.rule in (*FAILURES_OF_REFERENCE, Rule.UNHANDLED_VALUE):
        return ("exception", activity.place_of(difference.detail))
    if difference.key is None:
        # An exit says nothing about its cause, so only edits of the same field are taken to share it.
        topic = history.topic if isinstance(history, Edit) and "panic" not in difference.detail else None
        return difference.rule, signature_of(difference.detail), topic
    if isinstance(history, Renaming):
        return difference.rule, history.topic
    if difference.rule in (Rule.REJECTED_WRITE, *FAILURES_OF_REFERENCE):
        return Rule.REJECTED_WRITE, difference.key.group_kind, signature_of(difference.invalid_field)
    if difference.path:
        return difference.rule, difference.key.group_kind, _general_path(difference.path)
    return difference.rule, difference.key


def _general_path(path: FieldPath) -> FieldPath:
    """Return a path up to the first map that is copied as a whole, without the keys of list items."""
    general = without_items(path)
    for length, step in enumerate(general, 1):
        if step in _MAPS:
            return general[:length]
    return general
