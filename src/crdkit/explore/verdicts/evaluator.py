"""`Evaluator`, which evaluates the transcripts of an exploration together, and confirms their differences.

One run can differ from a fresh install by chance, or because the operator was merely slow. So an observation (a
difference that no exemption has removed) is a finding only once it is *confirmed*. `MissingEvidence` lists what can be
lacking for that, and the explorer starts the runs that would supply it.

A *timeout reference* is a run without any fault or edit that waits for the whole recovery timeout. The *identity* and
the *wait key* of an observation are explained in `Observation`.
"""

import enum
import logging
from collections.abc import Callable, Iterator, Sequence
from dataclasses import field, replace

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.records import record
from crdkit.explore.scenario import ExploreError
from crdkit.explore.transcripts.histories import Edit, History, ReferenceRun, TimeoutReference
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.transcript import Exploration, Transcript
from crdkit.explore.verdicts.exemptions import Policy
from crdkit.explore.verdicts.reference import Reference, learn_masks
from crdkit.explore.verdicts.rules import DifferenceRule, Error, Trait
from crdkit.explore.verdicts.state import Masks
from crdkit.explore.verdicts.verdict import Observation, Verdict, evaluate, evaluate_reference

logger = logging.getLogger(__name__)


class Status(enum.StrEnum):
    """The outcome of a history."""

    FAILED = "failed"
    """The history shows an error."""
    DIFFERED = "differed"
    """The history shows a warning, and no error."""
    PASSED = "passed"
    UNCONFIRMED = "not confirmed"
    INCONCLUSIVE = "inconclusive"
    """The run does not show what the history is meant to test."""
    NOT_TRIED = "not tried"
    ACCEPTED = "accepted"
    """The user ignores the history, or a baseline has its differences."""


class MissingEvidence(enum.StrEnum):
    """Why an observation is not confirmed."""

    SHARED = "seen only in a run with other edits"
    NO_WAIT = "no run has waited for the whole recovery timeout"
    ONCE = "seen only once"
    NOT_ALWAYS = "only some fresh installs have this"
    NO_REFERENCE = "no reference has waited as long"


@record(frozen=False, eq=False)
class Result:
    """The outcome of all attempts at a history. No two of its observations have the same identity."""

    history: History
    verdicts: list[Verdict] = field(default_factory=list)
    """The verdicts on the runs that the history has had alone or, until it has had one, on its shared run."""
    confirmed: list[Observation] = field(default_factory=list)
    unconfirmed: dict[Observation, MissingEvidence] = field(default_factory=dict)
    is_accepted: bool = False

    @property
    def is_shared(self) -> bool:
        """Whether the history is an edit that has only been tried together with others."""
        return any(verdict.transcript.is_copy for verdict in self.verdicts)

    @property
    def incomplete(self) -> str:
        """Why no attempt has tested all that the history is meant to test, or an empty string."""
        if not all(verdict.incomplete for verdict in self.verdicts):
            return ""
        return self.verdicts[-1].incomplete if self.verdicts else "not tried"

    def sightings(self, observation: Observation) -> int:
        """Return how many of the runs have shown an observation."""
        return sum(any(map(observation.recurs_as, verdict.observations)) for verdict in self.verdicts)

    def accept(self, is_accepted: Callable[[Observation], bool]) -> None:
        """Remove the observations that the user has accepted. An incomplete history stays inconclusive."""
        accepted = list(filter(is_accepted, (*self.confirmed, *self.unconfirmed)))
        self.confirmed = [observation for observation in self.confirmed if observation not in accepted]
        self.unconfirmed = {
            observation: missing for observation, missing in self.unconfirmed.items() if observation not in accepted
        }
        if accepted and not self.incomplete:
            self.is_accepted = True

    @property
    def status(self) -> Status:
        """The outcome, by the most serious observation."""
        if any(observation.difference.error for observation in self.confirmed):
            return Status.FAILED
        if self.confirmed:
            return Status.DIFFERED
        if self.unconfirmed:
            return Status.UNCONFIRMED
        if self.is_accepted:
            return Status.ACCEPTED
        if not self.verdicts:
            return Status.NOT_TRIED
        return Status.INCONCLUSIVE if self.incomplete else Status.PASSED


class Evaluator:
    """Evaluates an exploration, to which `add` appends transcripts. ``disabled`` names the exemptions to turn off."""

    def __init__(self, exploration: Exploration, ignore: list[str], disabled: frozenset[str] = frozenset()) -> None:
        self.exploration = exploration
        self.policy = Policy(Ignore([*exploration.ignore, *ignore]), disabled, exploration.given, exploration.installed)
        self._reference: Reference | None = None
        self._verdicts: dict[str, list[Verdict]] = {}
        self.lasting: set[object] = set()
        """The wait keys of the differences that have lasted for the whole recovery timeout in some run."""
        self.interference: Observation | None = None
        """An observation that an edit has had together with others but not alone, as of the last call of `results`."""
        self.internal_errors: list[str] = []
        """The errors in crdkit itself that have left histories inconclusive."""
        self.revision = 0
        """A number that changes whenever earlier verdicts may have."""

    def attempts(self, history_id: str) -> list[Transcript]:
        """Return the finished transcripts of a history."""
        return [transcript for transcript in self.exploration.transcripts if transcript.history.id == history_id]

    @property
    def reference(self) -> Reference:
        """What the reference runs have shown. It is computed on first use, so they must all have been added by then.

        Raises `ExploreError` if there is no reference run, or if one could not be performed.
        """
        if self._reference is None:
            transcripts = [
                transcript
                for transcript in self.exploration.transcripts
                if isinstance(transcript.history, ReferenceRun)
            ]
            errors = [transcript.error for transcript in transcripts if transcript.error]
            if errors or not transcripts:
                raise ExploreError(errors[0] if errors else "there is no reference run")
            self._reference = Reference(
                sorted(transcripts, key=lambda transcript: transcript.history.id), self.policy.ignore
            )
            for transcript in self.exploration.transcripts:
                self._learn_from(transcript)
        return self._reference

    def add(self, transcript: Transcript) -> None:
        """Add a finished transcript."""
        self.exploration.transcripts.append(transcript)
        self._verdicts.pop(transcript.history.id, None)
        if self._reference is not None:
            self._learn_from(transcript)

    def _learn_from(self, transcript: Transcript) -> None:
        """Add to the reference what a later transcript shows about fresh installs, and discard the cached verdicts.

        A timeout reference always adds to it. The transcript of a planned history does so only if it shows a new race.
        """
        if isinstance(transcript.history, TimeoutReference):
            self.reference.add_timeout_reference(transcript, transcript.history)
        elif isinstance(transcript.history, ReferenceRun) or not self.reference.note_races(transcript):
            return
        self.revision += 1
        self._verdicts.clear()

    def evaluate(self, transcript: Transcript) -> Verdict:
        """Compare a transcript, which may be unfinished, with a fresh install.

        A bug in crdkit's rules makes only this history inconclusive, so that the other results are not lost.
        """
        reference = self.reference
        try:
            verdict = evaluate(transcript, reference, self.policy, self._masks(transcript))
        except Exception as error:
            logger.exception("crdkit: internal error in %s", transcript.history.id)
            self.internal_errors.append(f"{type(error).__name__}: {error}")
            return Verdict(transcript, incomplete=f"an internal error: {self.internal_errors[-1]}")
        self.lasting |= lasting_keys([verdict])
        return verdict

    def _masks(self, transcript: Transcript) -> Masks:
        """Return the names and fields that count as random in a transcript.

        An edit can bring new random values, such as the password of a component that it turns on. They are learned by
        comparing the fresh installs of the edited sample in several attempts. An attempt in a copy of the namespace is
        left out, or every hash of the namespace would look random.
        """
        if not isinstance(transcript.history, Edit):
            return self.reference.masks
        others = [other for other in self.attempts(transcript.history.id) if other is not transcript]
        alike = [other for other in (transcript, *others) if not other.is_copy]
        runs = [other.fresh[-1:] for other in alike if other.fresh and not other.fresh[-1].failure]
        return learn_masks(self.reference.masks, runs) if len(runs) > 1 else self.reference.masks

    def verdicts(self, history_id: str, *, shared: bool = False) -> list[Verdict]:
        """Return the verdict on each finished run of a history alone or, with ``shared``, together with others."""
        if history_id not in self._verdicts:
            self._verdicts[history_id] = list(map(self.evaluate, self.attempts(history_id)))
        return [verdict for verdict in self._verdicts[history_id] if verdict.transcript.is_copy == shared]

    def _only_when_shared(self) -> Iterator[Observation]:
        """Yield the lasting observations of shared runs that the same edits do not have when they run alone.

        One edit's crash ends the others too, so a crash counts only once no edit is left to blame. A loop does not
        count. The Llama Stack operator stamps its status, and so loops if one round of the copies takes a second.
        """
        edits = [history.id for history in self.exploration.plan if isinstance(history, Edit)]
        latest = [verdict for edit in edits for verdict in self.verdicts(edit) or self.verdicts(edit, shared=True)]
        crashes = {
            found.difference.symptom for found in _observations(latest) if found.difference.rule is DifferenceRule.CRASH
        }
        for edit in edits:
            alone = [verdict for verdict in self.verdicts(edit) if not verdict.incomplete]
            symptoms = crashes | {observation.difference.symptom for observation in _observations(alone)}
            symptoms |= {difference.symptom for verdict in alone for _, difference in verdict.exempted}
            for observation in _observations(self.verdicts(edit, shared=True)):
                is_loop = observation.difference.rule is DifferenceRule.ENDLESS_WRITES
                if alone and observation.has_lasted and not is_loop and observation.difference.symptom not in symptoms:
                    yield observation

    def _shared_verdicts(self, history_id: str) -> list[Verdict]:
        """Return the verdict on an edit's shared run. If edits affect each other, a pass there proves nothing."""
        verdicts = self.verdicts(history_id, shared=True)
        if self.interference or any(found.difference.rule is DifferenceRule.CRASH for found in _observations(verdicts)):
            return [replace(verdict, incomplete="it has only been tried with other edits") for verdict in verdicts]
        return verdicts

    def _reference_verdicts(self) -> list[Verdict]:
        """Return the verdict on each reference run. Those with which histories are compared come first."""
        transcripts = [*self.reference.transcripts, *self.reference.other_transcripts]
        if len(self._verdicts.get("reference", ())) != len(transcripts):
            self._verdicts["reference"] = [
                evaluate_reference(transcript, self.reference, self.policy) for transcript in transcripts
            ]
            self.lasting |= lasting_keys(self._verdicts["reference"])
        return self._verdicts["reference"]

    def results(self) -> list[Result]:
        """Return the outcome of each planned history. If the references have observations, a result for them is first.

        Each observation is confirmed, or unconfirmed with a reason, or dropped because a later attempt has shown that
        the operator was only slow.
        """
        self.interference = min(self._only_when_shared(), key=lambda found: found.difference.rank, default=None)
        results = [Result(history) for history in self.exploration.plan]
        references = self._reference_verdicts()
        if any(verdict.observations for verdict in references):
            results.insert(0, Result(references[0].transcript.history))
        for result in results:
            if self.policy.ignore.matches_history(result.history.id):
                result.is_accepted = True
            elif isinstance(result.history, ReferenceRun):
                result.verdicts = references
            else:
                result.verdicts = self.verdicts(result.history.id) or self._shared_verdicts(result.history.id)
            for alike in grouped(_observations(result.verdicts), lambda observation: observation.identity).values():
                observation = max(alike, key=_weight)
                missing = self._missing_evidence(observation, result)
                if missing is None:
                    result.confirmed.append(observation)
                elif not _has_gone_away(observation, result.verdicts[-1]):
                    result.unconfirmed[observation] = missing
        return results

    def _missing_evidence(self, observation: Observation, result: Result) -> MissingEvidence | None:
        """Return why an observation in a result is not confirmed, or None if it is.

        Only the runs that the finding's replay command makes are evidence: the references, and the history alone. One
        of them must have waited for the whole recovery timeout. The further conditions are these:

        - An error must be seen twice. In the references, once is enough for all but a crash.
        - A warning about a fresh install must be in every reference run.
        - Any other warning must be seen twice. If it could go away, a timeout reference must also have run, since that
          shows whether the operator does the same without the history.
        """
        if result.is_shared:
            return MissingEvidence.SHARED
        difference = observation.difference
        sightings = result.sightings(observation)
        # If the reference is broken, no later run can wait for the recovery timeout. A failed request or handler then
        # counts as having lasted.
        is_settled = self.reference.is_broken and difference.rule.has(Trait.FAILED_WORK)
        if observation.wait_key not in lasting_keys(result.verdicts) and not is_settled:
            return MissingEvidence.NO_WAIT
        if difference.error:
            # On a busy machine, a webhook can time out, and an operator can lose its Lease or fail its liveness probe.
            needs_replay = difference.error is Error.CRASH or result.history.check != "reference"
            return MissingEvidence.ONCE if needs_replay and sightings < 2 else None
        if observation.is_in_fresh_install:
            return None if self._is_in_every_reference(observation) else MissingEvidence.NOT_ALWAYS
        if sightings < 2:
            return MissingEvidence.ONCE
        if difference.can_go_away and observation.step.index not in self.reference.timeout_steps:
            return MissingEvidence.NO_REFERENCE
        return None

    def _is_in_every_reference(self, observation: Observation) -> bool:
        verdicts = self._reference_verdicts()[: len(self.reference.transcripts)]
        return all(
            any(other.identity == observation.identity for other in verdict.observations) for verdict in verdicts
        )


def _weight(observation: Observation) -> tuple[bool, bool]:
    """Return a key by which the run that shows a difference best comes last."""
    return observation.has_lasted or observation.is_in_fresh_install, bool(observation.transcript.recordings)


def _has_gone_away(observation: Observation, last: Verdict) -> bool:
    """Return whether an observation was only a delay: its run did not wait, and the last attempt lacks it.

    An incomplete attempt proves no absence. Nor does a reference run, since it is not a replay of the others.
    """
    if observation.has_lasted or last.incomplete or last.transcript.history.check == "reference":
        return False
    return all(other.identity != observation.identity for other in last.observations)


def _observations(verdicts: Sequence[Verdict]) -> list[Observation]:
    return [observation for verdict in verdicts for observation in verdict.observations]


def lasting_keys(verdicts: Sequence[Verdict]) -> set[object]:
    """Return the wait keys of the observations that some verdicts show not to go away."""
    return {observation.wait_key for observation in _observations(verdicts) if observation.has_lasted}
