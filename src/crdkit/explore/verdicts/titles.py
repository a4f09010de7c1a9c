"""Words the title of a finding: what a user of the operator does, and the harm that follows."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from crdkit.explore.traces import histories
from crdkit.explore.traces.keys import describe
from crdkit.explore.traces.trace import Phase
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.exemptions.status import condition_status_path
from crdkit.explore.verdicts.harms import NEVER_UPDATES, Evidence

_HARMS: Final = {
    Rule.CRASH: "the operator crashes",
    Rule.EXITED: "the operator recovers and then crashes",
    Rule.WEBHOOK_FAILED: "a webhook crashes or cannot be reached",
    Rule.STEP_FAILED: "a step fails",
    Rule.STEP_REJECTED: "the server rejects a step",
    Rule.REJECTED_WRITE: "the operator is stuck, since the server rejects its write to {subject}",
    Rule.UNUSABLE: "{subject} can no longer be used",
    Rule.RECREATED: "{subject} is deleted and created again",
    Rule.TERMINATING: "the deletion of {subject} never ends",
    Rule.MISSING: "{subject} is missing",
    Rule.EXTRA: "{subject} is left behind",
    Rule.REGENERATED: "{subject} loses a generated value",
    Rule.INCONSISTENT: "{subject} has an outdated copy of a generated value",
    Rule.ENDLESS_WRITES: "the operator never stops writing {subject}",
    Rule.NOT_READY: "{subject} lacks ready pods",
    Rule.UNFINISHED: "a handler keeps failing for {subject}",
    Rule.WAIT: "a wait of the scenario times out",
}
_WHOLE_TITLES: Final = {
    Rule.TAKEN_OVER: "The operator overwrites or deletes a user's own {subjects}",
    Rule.NOT_RESTORED: "The operator does not repair a {inputs} of {subjects}",
    Rule.NOT_REPAIRED: "The operator does not repair a {inputs} of {subjects}",
    Rule.EXCEPTION: "A handler of the operator fails in every fresh install",
    Rule.UNHANDLED_VALUE: "A handler fails for a value that the CRD lists for {inputs}",
    Rule.FAILED_WRITE: "A write to {subjects} fails in every fresh install",
    Rule.TOLERATED: "The operator meets an error in every fresh install",
    Rule.FIGHTS_DELETION: "During a foreground deletion, the operator keeps creating {subjects} again",
    Rule.ADOPTED: "A deletion with --cascade=orphan loses {subjects}",
    Rule.NOT_ORPHANED: "The operator deletes {subjects} in spite of --cascade=orphan",
    Rule.ADDITION_REMOVED: "The operator removes another client's {inputs} from {subjects}",
    Rule.LEFTOVER: "Deleting the custom resource leaves {subjects} behind",
    Rule.OVERLAPPING_SELECTOR: "The pods of another custom resource are selected by {subjects}",
    Rule.STALE_PODS: "The pods of {subjects} keep running with their old configuration",
    Rule.RESTARTED: "An upgrade restarts the pods of {subjects}",
}
"""The titles that need no occasion."""
_FAULTS: Final = {
    "kill": "After a restart of the operator",
    "error": "After a failed request",
    "lost": "After a lost response",
    "rewind": "After a stale read",
    "lag": "With a slow watch",
    "down": "After the operator has been down",
    "stale": "After a stale read",
    "discovery": "After a failed discovery request",
}
_LISTED: Final = 3


class Title(NamedTuple):
    """A sentence without its period. ``subjects`` are objects, and ``inputs`` are fields or sorts of name."""

    template: str = ""
    subjects: tuple[str, ...] = ()
    inputs: tuple[str, ...] = ()

    def merged(self, others: Iterable[Title]) -> Title:
        """Return this title with the subjects and inputs of some others too."""
        titles = [self, *others]
        subjects = dict.fromkeys(subject for title in titles for subject in title.subjects)
        inputs = dict.fromkeys(name for title in titles for name in title.inputs)
        return Title(self.template, tuple(subjects), tuple(inputs))

    def __str__(self) -> str:
        subjects = list(self.subjects) or [""]
        return self.template.format(
            subject=subjects[0], subjects=_listed(subjects, "and"), inputs=_listed(self.inputs, "or")
        )


def title_of(differences: Sequence[Difference], evidence: Evidence, comparison: Comparison) -> Title:
    """Return the title for some differences of a step, the most important first."""
    history = comparison.trace.history
    first = differences[0]
    alike = [other for other in differences if (other.rule, other.is_in_status) == (first.rule, first.is_in_status)]
    subjects = tuple(dict.fromkeys(other.subject for other in alike))
    if evidence == NEVER_UPDATES:
        return Title("The operator does not update {subjects} after an edit", subjects)
    return Title(_template(first, comparison), subjects, history.inputs)


def _template(difference: Difference, comparison: Comparison) -> str:
    if template := _WHOLE_TITLES.get(difference.rule) or _template_of_history(difference, comparison):
        return template
    harm = _harm(difference, comparison)
    if occasion := _occasion(comparison):
        return f"{occasion}, {harm}"
    return harm[0].upper() + harm[1:]


def _template_of_history(difference: Difference, comparison: Comparison) -> str:
    """Return the title for the failure that a history looks for, or an empty string for another failure."""
    is_deleted = difference.rule in (Rule.MISSING, Rule.RECREATED) and difference.key in comparison.previous.objects
    match comparison.trace.history:
        case histories.Renaming(sample=sample) if difference.key:
            return f"{sample.group_kind.kind} resources do not work if their name has {{inputs}}"
        case histories.Edit() if comparison.is_ignored_edit(difference) and not difference.is_in_status:
            if comparison.step.phase is Phase.UNDO:
                return "An edit of {inputs} cannot be undone in {subjects}"
            if comparison.is_ignored_removal(difference):
                return "After an edit of {inputs}, an old value stays in {subjects}"
            return "An edit of {inputs} has no effect on {subjects}"
        case histories.NamespaceDeletion() if difference.rule is Rule.TERMINATING:
            return "A namespace with a custom resource in it can never be deleted"
        case histories.Neighbor() if is_deleted:
            return "A second custom resource takes {subjects} away from the first"
        case histories.Neighbor() if difference.rule is Rule.DIFFERENT and not difference.is_in_status:
            if difference.key not in comparison.expected.objects:
                return "The objects of a second custom resource refer to the first"
            return "Two custom resources share {subjects}, so that one harms the other"
    return ""


def _occasion(comparison: Comparison) -> str:
    history = comparison.trace.history
    match history:
        case histories.Edit() if comparison.position == 0 and comparison.step.phase is Phase.EDIT:
            return "If the sample is created with a change to {inputs}"
        case histories.Edit():
            is_undone = comparison.step.phase is Phase.UNDO
            return "After an edit of {inputs} is undone" if is_undone else "After an edit of {inputs}"
        case histories.InjectedFault():
            return _FAULTS[history.type]
        case histories.Deletion():
            return f"After the deletion of {describe(history.key)}"
        case histories.ReferenceRun() | histories.TimeoutReference():
            return ""
    return history.occasion


def _harm(difference: Difference, comparison: Comparison) -> str:
    if difference.rule is Rule.DIFFERENT:
        return _wrong_field(difference)
    if difference.rule is Rule.EXTRA and difference.key in comparison.expected.keys:
        count_before = len(comparison.previous.objects.get(difference.key, ()))
        if len(comparison.actual.objects[difference.key]) > count_before:
            return "{subject} is created twice"
    return _HARMS[difference.rule]


def _wrong_field(difference: Difference) -> str:
    """Say whether the status, the spec or something else is wrong. The first field that differs is often incidental."""
    if difference.is_in_status:
        if difference.path == condition_status_path(difference):
            return "{subject} reports a wrong condition"
        if difference.actual is None:
            return "{subject} lacks part of its status"
        return "{subject} reports an outdated status" if difference.is_outdated else "{subject} reports a wrong status"
    if "ownerReferences" in difference.path:
        return "{subject} has the wrong owner"
    if "template" in difference.path:
        return "{subject} has the wrong pod template"
    return "{subject} has the wrong " + ("spec" if difference.path[0] == "spec" else "content")


def _listed(items: Sequence[str], conjunction: str) -> str:
    """Join some items as in ``a, b or c``. The last ones of a long list are only counted."""
    shown = list(items)
    if len(shown) > _LISTED:
        shown[_LISTED - 1 :] = [f"{len(shown) - _LISTED + 1} more"]
    return f" {conjunction} ".join(filter(None, (", ".join(shown[:-1]), *shown[-1:])))
