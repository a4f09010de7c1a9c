"""Says how serious a difference is, what it means, and which failures have the same cause."""

from __future__ import annotations

import enum
from collections.abc import Sequence
from typing import Final, NamedTuple

from crdkit.explore.traces import keys
from crdkit.explore.traces.fields import Path, format_path
from crdkit.explore.traces.histories import Edit, History
from crdkit.explore.traces.output import signature_of
from crdkit.explore.traces.trace import Phase, StepTrace
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.exemptions.objects import WITH_DATA
from crdkit.explore.verdicts.exemptions.status import condition_status_path

_RULES: Final = list(Rule)
_FAILURES: Final = (Rule.CRASH, Rule.EXITED, Rule.WEBHOOK_FAILED, Rule.STEP_FAILED, Rule.STEP_REJECTED)
_IRREVERSIBLE: Final = (*_FAILURES, Rule.RECREATED, Rule.REGENERATED, Rule.RESTARTED)
_CONSEQUENCES: Final = (Rule.NOT_READY, Rule.UNFINISHED, Rule.WAIT)
_SUMMARY_CONDITIONS: Final = ("[Ready]", "[Available]")
_MAPS: Final = ("labels", "annotations", "matchLabels", "nodeSelector", "resources")
"""The fields that an operator copies as a whole, whatever is in them."""
_TITLES: Final = {
    Rule.CRASH: "The operator crashes",
    Rule.EXITED: "The operator crashes after it has recovered from a fault",
    Rule.WEBHOOK_FAILED: "A webhook crashes or cannot be reached",
    Rule.STEP_FAILED: "A step fails",
    Rule.STEP_REJECTED: "The server rejects a step",
    Rule.REJECTED_WRITE: "The server rejects the operator's write to {subject}",
    Rule.UNUSABLE: "{subject} can no longer be used",
    Rule.NOT_RESTORED: "{subject} is not restored after its deletion",
    Rule.RECREATED: "{subject} is deleted and created again",
    Rule.TERMINATING: "{subject} stays terminating",
    Rule.MISSING: "{subject} is missing",
    Rule.EXTRA: "{subject} is left behind",
    Rule.REGENERATED: "{subject} loses the value of {field}",
    Rule.INCONSISTENT: "Copies of {field} in {subject} disagree",
    Rule.DIFFERENT: "{subject} has the wrong {field}",
    Rule.ENDLESS_WRITES: "The operator never stops writing {subject}",
    Rule.RESTARTED: "The pods of {subject} are restarted",
    Rule.NOT_READY: "{subject} lacks ready pods",
    Rule.UNFINISHED: "A handler keeps failing for {subject}",
    Rule.WAIT: "A wait of the scenario times out",
}


class Severity(enum.StrEnum):
    """How serious a finding is. The members are ordered from most to least serious."""

    BUG = "bug"
    """The operator loses data, crashes, stays stuck, ignores an edit or leaves something wrong behind."""
    WARNING = "warning"
    """The behavior may be a design choice."""


class Cause(NamedTuple):
    """The properties that failures must share to make one finding."""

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
    if first.rule in (*_FAILURES, Rule.REJECTED_WRITE):
        decisive = [difference for difference in differences if difference.rule is first.rule]
    else:
        decisive = [difference for difference in differences if _is_consequence(difference) == _is_consequence(first)]
    symptoms = frozenset(_symptom(difference, history) for difference in decisive)
    can_recover = not any(difference.rule in _IRREVERSIBLE for difference in differences[:1])
    return Cause(history.check, step.phase, symptoms, can_recover)


def severity_of(difference: Difference, comparison: Comparison) -> Severity:
    """Return how serious a difference is."""
    if difference.rule in (Rule.NOT_RESTORED, Rule.RESTARTED):
        return Severity.WARNING
    if difference.key in comparison.running_jobs and difference.rule in (Rule.DIFFERENT, Rule.MISSING):
        return Severity.WARNING  # The operator may let a Job finish with the spec that it has started with.
    if difference.rule is Rule.RECREATED and not difference.is_about(*WITH_DATA):
        return Severity.WARNING
    if difference.rule is Rule.REGENERATED and comparison.step.phase is Phase.DELETION:
        return Severity.WARNING  # It may have been derived from what was deleted.
    if difference.is_in_status and not _is_wrong_by_convention(difference, comparison):
        return Severity.WARNING
    return Severity.BUG


def title_of(difference: Difference, comparison: Comparison) -> str:
    """Return a sentence, without its period, on what a difference shows."""
    title = _TITLES[difference.rule]
    if difference.rule is Rule.DIFFERENT and comparison.step.phase in (Phase.EDIT, Phase.UNDO):
        if comparison.previous.value(difference.key, difference.path) == difference.actual:
            title = "{subject} does not follow the edit in {field}"
            if comparison.step.phase is Phase.UNDO:
                title = "{subject} keeps the edit in {field} after it is undone"
    elif difference.rule is Rule.EXTRA and difference.key in comparison.expected.keys:
        count_before = len(comparison.previous.objects.get(difference.key, ()))
        if len(comparison.actual.objects[difference.key]) > count_before:
            title = "{subject} is created twice"
    return title.format(subject=difference.subject, field=format_path(_general_path(difference.path, keep_items=True)))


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
    """Return the parts of a difference that other histories with the same bug have too."""
    if difference.key is None:
        # An exit says nothing about its cause, so only edits of the same field are taken to share it.
        topic = history.topic if isinstance(history, Edit) and "panic" not in difference.detail else None
        return difference.rule, signature_of(difference.detail), topic
    if difference.path or difference.rule is Rule.REJECTED_WRITE:
        return difference.rule, difference.key.group_kind, _general_path(difference.path, keep_items=False)
    return difference.rule, difference.key


def _general_path(path: Path, *, keep_items: bool) -> Path:
    """Return a path up to the first map that is copied as a whole, optionally without the keys of list items."""
    general = []
    for part in path:
        if keep_items or not part.startswith("["):
            general.append(part)
        if part in _MAPS:
            break
    return tuple(general)
