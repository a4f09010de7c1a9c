"""Decides whether a difference is evidence of harm. Only such a difference is an error."""

from __future__ import annotations

import enum
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.explore.traces import histories, keys
from crdkit.explore.traces.fields import READY_STATUS
from crdkit.explore.traces.trace import Phase
from crdkit.explore.verdicts import controls, invariants
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import CONVENTIONS, Difference, Rule
from crdkit.explore.verdicts.exemptions.declines import explanation_of_edit, is_explained
from crdkit.explore.verdicts.exemptions.objects import REQUESTED_SIZE, WITH_DATA
from crdkit.explore.verdicts.exemptions.status import METADATA_MAPS, condition_status_path

_SUMMARY_CONDITIONS: Final = ("Ready", "Available")


class Harm(enum.Enum):
    """The complete list of what makes a finding an error. None of it depends on an opinion about the design."""

    CRASH = "The operator or its webhook crashes"
    EXCEPTION = "A handler fails, and does not recover"
    REJECTED_WRITE = "A write of the operator is rejected, and never succeeds"
    ENDLESS_WRITES = "The operator does not come to rest"
    STUCK_DELETION = "A deletion never ends"
    DATA_LOSS = "Data or a generated value is lost"
    OUTAGE = "Something that works in a fresh install does not work"
    INTERFERENCE = "One custom resource damages another"
    FAULT = "The same steps end differently with a fault than without"
    ORDER = "The same manifests work only if they are applied in one order"
    LOST_EDIT = "An edit is accepted and silently not carried out, although the operator does carry out edits"
    LEFTOVER = "An object that was made for one custom resource outlives it"


class Evidence(NamedTuple):
    """The harm that a difference shows, if any. ``detail`` supports it, or says why there is none."""

    harm: Harm | None = None
    detail: str = ""

    def __str__(self) -> str:
        if self.harm is None:
            return f"No harm was shown: {self.detail or 'this may be a design choice'}."
        return f"Evidence: {self.harm.value}" + (f" ({self.detail})." if self.detail else ".")


NEVER_UPDATES: Final = Evidence(None, "no edit that was tried has changed such a child, which may be a design choice")
_CRASHES: Final = (Rule.CRASH, Rule.EXITED, Rule.WEBHOOK_FAILED)
_HARMFUL_IN_ITSELF: Final = {
    Rule.EXCEPTION: Harm.EXCEPTION,
    Rule.UNHANDLED_VALUE: Harm.EXCEPTION,
    Rule.FAILED_WRITE: Harm.REJECTED_WRITE,
    Rule.REJECTED_WRITE: Harm.REJECTED_WRITE,
    Rule.ENDLESS_WRITES: Harm.ENDLESS_WRITES,
    Rule.TERMINATING: Harm.STUCK_DELETION,
    Rule.ADOPTED: Harm.DATA_LOSS,
    Rule.INCONSISTENT: Harm.DATA_LOSS,
    Rule.OVERLAPPING_SELECTOR: Harm.INTERFERENCE,
    Rule.STEP_FAILED: Harm.OUTAGE,
    Rule.STEP_REJECTED: Harm.OUTAGE,
    Rule.UNUSABLE: Harm.OUTAGE,
    Rule.NOT_READY: Harm.OUTAGE,
    Rule.WAIT: Harm.OUTAGE,
}


def evidence_of(difference: Difference, comparison: Comparison) -> Evidence:
    """Return the harm that one difference of a step shows, or why it shows none."""
    if difference.rule in _CRASHES:
        return Evidence(Harm.CRASH)
    if difference.rule in CONVENTIONS:
        return Evidence()
    if doubt := _doubt(difference, comparison):
        return Evidence(None, doubt)
    if difference.rule in _HARMFUL_IN_ITSELF:
        return Evidence(_HARMFUL_IN_ITSELF[difference.rule])
    if difference.rule is Rule.FIGHTS_DELETION:
        return Evidence(Harm.ENDLESS_WRITES, "as long as its custom resource has a deletionTimestamp")
    if _is_data_loss(difference, comparison):
        return Evidence(Harm.DATA_LOSS)
    if difference.rule is Rule.LEFTOVER:
        return _of_leftover(difference, comparison)
    return _of_history(difference, comparison)


def _doubt(difference: Difference, comparison: Comparison) -> str:
    """Return a harmless explanation that traces cannot rule out, or an empty string."""
    if difference.rule is Rule.TOLERATED:
        return "the operator gets past this failure, or the setup may cause it"
    if comparison.sample and not keys.is_custom(comparison.sample):
        return "the operator may be meant to read a dependency only once"
    if is_explained(difference, comparison):
        return "the operator reports the problem to the user"
    if difference.is_in_status and not _is_wrong_by_convention(difference, comparison):
        return "only the operator's author knows what this part of the status means"
    is_varying = (difference.key, difference.path) in comparison.actual.masks.values
    has_two_values = difference.rule is Rule.DIFFERENT and None not in (difference.expected, difference.actual)
    if is_varying and has_two_values and not (difference.is_outdated or comparison.is_ignored_edit(difference)):
        return "the value also varies between fresh installs"
    if _may_be_record(difference, comparison):
        return "this may only be a record of what has happened, such as another revision"
    return ""


def _may_be_record(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a ConfigMap, a Secret or the value of a label or an annotation is one that no fresh install has.

    Such a difference is neither something outdated that has stayed, nor something that is lacking.
    """
    fresh = [*comparison.reference.states, comparison.states.fresh]
    if difference.rule is Rule.EXTRA and difference.is_about(keys.CONFIG_MAP, keys.SECRET):
        return not any(difference.key in state.objects or difference.key in state.deletions for state in fresh)
    if comparison.sample or difference.path[:2] not in METADATA_MAPS or not difference.actual:
        return False
    return all(state.value(difference.key, difference.path) != difference.actual for state in fresh)


def _of_history(difference: Difference, comparison: Comparison) -> Evidence:
    """Return the evidence in a difference that is harmful only after some histories."""
    is_unready = difference.path == READY_STATUS and difference.expected == '"True"'
    is_lacking = difference.rule in (Rule.MISSING, Rule.UNFINISHED) or is_unready
    match comparison.trace.history:
        case histories.Edit():
            return _of_edit(difference, comparison)
        case histories.InjectedFault() if difference.rule is not Rule.RECREATED:
            return Evidence(Harm.FAULT)
        case histories.Neighbor() as neighbor:
            if name := controls.chosen_name(comparison, neighbor):
                return Evidence(None, f'both custom resources have "{name}" in their spec, and may ask for one object')
            return Evidence(Harm.INTERFERENCE)
        case histories.LateDependency() if is_lacking:
            return Evidence(Harm.ORDER)
        case histories.Addition() | histories.Injection() if is_lacking:
            return Evidence(Harm.OUTAGE)
    if is_lacking and comparison.new_exception:
        return Evidence(Harm.EXCEPTION, comparison.new_exception)
    if comparison.step.phase is Phase.UPGRADE and (is_unready or _is_destroyed(difference, comparison)):
        return Evidence(Harm.OUTAGE)
    return Evidence()


def _of_edit(difference: Difference, comparison: Comparison) -> Evidence:
    if _is_destroyed(difference, comparison):
        return Evidence(Harm.OUTAGE)
    if comparison.new_exception:
        return Evidence(Harm.EXCEPTION, comparison.new_exception)
    if explanation := explanation_of_edit(comparison):
        return Evidence(None, f"the operator may be declining the edit, since it reports {explanation}")
    effective = controls.effective_edit(difference, comparison)
    if not effective:
        return NEVER_UPDATES
    if difference.key == comparison.sample and difference.path[:1] == ("metadata",):
        return Evidence(None, "the operator's own notes on a custom resource may depend on its history")
    if difference.key in comparison.running_jobs:
        return Evidence(None, "the operator may let a Job finish with the spec that it has started with")
    if _would_lose_data(difference, comparison):
        return Evidence(None, "to carry out the edit, the operator would have to replace an object with data")
    return Evidence(Harm.LOST_EDIT, f"{effective} changes a child")


def _would_lose_data(difference: Difference, comparison: Comparison) -> bool:
    """Return whether an edit asks for another claim, volume or Namespace in place of one that exists."""
    rules = {other.rule for other in comparison.differences if other.is_about(*WITH_DATA)}
    is_storage = difference.is_about(keys.CLAIM, keys.VOLUME) or "volumeClaimTemplates" in difference.path
    is_immutable = is_storage and difference.path != ROOT and difference.path[-4:] != REQUESTED_SIZE
    return is_immutable or {Rule.MISSING, Rule.EXTRA} <= rules


def _is_destroyed(difference: Difference, comparison: Comparison) -> bool:
    return difference.rule is Rule.MISSING and difference.key in comparison.previous.objects


def _is_data_loss(difference: Difference, comparison: Comparison) -> bool:
    if difference.rule is Rule.REGENERATED:
        return comparison.step.phase is not Phase.DELETION  # It may have been derived from what was deleted.
    return difference.rule is Rule.RECREATED and difference.is_about(*WITH_DATA)


def _of_leftover(difference: Difference, comparison: Comparison) -> Evidence:
    deletes = [request for request in comparison.step.requests if request.target.verb == "delete"]
    if any(request.key == difference.key and request.is_rejected for request in deletes):
        return Evidence(Harm.REJECTED_WRITE)
    obj = comparison.actual.first(difference.key)
    deleted = invariants.samples_in(comparison.previous, comparison.trace.steps, comparison.states.steps[0])
    if not any(invariants.is_clearly_for(obj, other) for other in deleted.values()):
        return Evidence(None, "the object may be shared by all custom resources")
    if difference.key not in comparison.previous.objects or difference.is_about(keys.SECRET, keys.NAMESPACE):
        return Evidence(None, "the object may be kept on purpose, as a password or a last backup is")
    return Evidence(Harm.LEFTOVER)


def _is_wrong_by_convention(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a difference in a status is wrong whatever the operator means by that field."""
    if difference.actual is None:
        return not comparison.is_change
    if difference.expected is None:
        return False
    if difference.path[-1] == "observedGeneration" and condition_status_path(difference):
        return difference.path[-2] in _SUMMARY_CONDITIONS  # Others may be set once, on purpose.
    return difference.path == condition_status_path(difference) or difference.is_outdated
