"""Words the title of a finding: what crdkit has done, and what has followed. A title says nothing about intent."""

from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.shortening import as_phrase
from crdkit.explore.report.groups import is_of_failed_guess, is_unapplied_edit
from crdkit.explore.transcripts import histories, keys
from crdkit.explore.transcripts.transcript import Phase
from crdkit.explore.verdicts.evaluator import Result
from crdkit.explore.verdicts.rules import DifferenceRule, Error
from crdkit.explore.verdicts.verdict import Observation

_FAULTS: Final = {
    "kill": "After a restart of the operator",
    "error": "After a failed request",
    "lost": "After a lost response",
    "rewind": "After a stale read",
    "lag": "With a slow watch",
    "down": "After the operator has been down",
}
_OCCASIONS: Final[dict[type, str]] = {
    histories.Deletion: "After someone deletes or changes a child",
    histories.ManualChange: "After someone deletes or changes a child",
    histories.RolloutRestart: "After kubectl rollout restart",
    histories.ExistingObject: "If the name of a child is taken",
    histories.NamespaceDeletion: "When the namespace is deleted",
    histories.ForegroundDeletion: "In a deletion with --cascade=foreground",
    histories.LateDependency: "If a dependency is created after the custom resource",
    histories.Neighbor: "With a second custom resource",
    histories.Upgrade: "After an upgrade",
}


def title_of(observations: Sequence[Observation], results: Sequence[Result]) -> str:
    """Return the title of a finding, without a period. The first of its ``observations`` has the simplest history.

    A title has an *occasion* and an *outcome*: "After an edit of spec.size" and "the operator crashes". ``results`` are
    those of the whole exploration.
    """
    first = observations[0]
    if is_of_failed_guess(first):
        fields = as_phrase(map(input_of, observations), "or")
        return f"With a guessed value for {fields}, even a fresh install logs an error or creates nothing"
    if all(map(is_unapplied_edit, observations)) and len(set(map(input_of, observations))) > 1:
        occasion = _occasion(first, results).format(inputs=as_phrase(map(input_of, observations), "or"))
        return f"{occasion}, the operator changes none of its objects"
    # Only the observations that the same sentence describes add their fields and objects to the title.
    alike = [other for other in observations if _sentence(other, results) == _sentence(first, results)]
    return _sentence(first, results).format(
        inputs=as_phrase(map(input_of, alike), "or"),
        subjects=as_phrase((other.difference.subject for other in alike), "and"),
        fields=as_phrase((format_path(other.difference.path) for other in alike), "and"),
    )


def _sentence(observation: Observation, results: Sequence[Result]) -> str:
    """Return the format string of a title for one observation."""
    subject = observation.difference.subject.replace("{", "{{").replace("}", "}}")
    return f"{_occasion(observation, results)}, {_outcome(observation)}".replace("{subject}", subject)


def _occasion(observation: Observation, results: Sequence[Result]) -> str:
    """Return the beginning of a title, in which ``{inputs}`` stands for the edited fields or the sorts of name."""
    if observation.is_in_fresh_install:
        return "In a fresh install"
    match observation.transcript.history:
        case histories.Edit() if observation.step.phase is Phase.UNDO:
            return "After an edit of {inputs} is undone"
        case histories.Edit() if observation.is_in_fresh_create:
            return "If the sample is created with a change to {inputs}"
        case histories.Edit():
            return "After an edit of {inputs}"
        case histories.InjectedFault(type=name):
            return _FAULTS[name]
        case histories.Renaming() as history if _is_due_to_name(observation, history, results):
            return f"If the name of a {history.sample.group_kind.kind} has {{inputs}}"
        case histories.Renaming() as history:
            others = " and other objects changed to match" if history.changes else ""
            return f"In a run with the name {history.name} for a {history.sample.group_kind.kind}{others}"
        case history:
            return _OCCASIONS[type(history)]


def _is_due_to_name(observation: Observation, history: histories.Renaming, results: Sequence[Result]) -> bool:
    """Return whether a history has changed only a name, and a complete run with a plain name lacks its symptom."""
    plain = [result for result in results if result.history.id == f"{history.id.rpartition(':')[0]}:plain"]
    verdicts = [verdict for result in plain for verdict in result.verdicts if not verdict.incomplete]
    symptoms = {other.difference.symptom for verdict in verdicts for other in verdict.observations}
    return bool(verdicts) and not history.changes and observation.difference.symptom not in symptoms


def input_of(observation: Observation) -> str:
    """Return what a history has varied: the edited field or object, what is unusual about a name, or else ""."""
    history = observation.transcript.history
    if isinstance(history, histories.Edit):
        return format_path(history.path) if keys.is_custom(history.sample) else keys.describe(history.sample)
    return history.description if isinstance(history, histories.Renaming) else ""


def _outcome(observation: Observation) -> str:
    """Return the end of a title, which says what has followed, with the placeholders of `DifferenceRule`."""
    difference = observation.difference
    if difference.rule is DifferenceRule.EXTRA and difference.key and keys.is_pattern(difference.key):
        return "there are more of {subject} than in a fresh install"
    if difference.rule is DifferenceRule.MISSING and isinstance(observation.transcript.history, histories.Renaming):
        return "{subject} has no counterpart"
    if difference.error is Error.DELETED_DATA:
        return "{subject} is deleted with its data"
    return difference.rule.outcome
