"""`evaluate`, which turns one transcript into a `Verdict`.

Each step of the transcript is compared with a fresh install. The differences that no exemption removes become
observations. Whether an observation is confirmed depends on other transcripts too, and is decided in `evaluator`. The
package's docstring defines these terms.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import field, replace
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.histories import AlteredSamples, Edit, InjectedFault, RenamedSamples
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.transcript import Phase, StepTranscript, Transcript
from crdkit.explore.verdicts import fresh_install, soundness
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference, merged_items
from crdkit.explore.verdicts.errors import error_of
from crdkit.explore.verdicts.exemptions import EXEMPTIONS, IGNORED, Context, Exemption, Policy
from crdkit.explore.verdicts.external_changes import ExternalChangeComparison, why_untested
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.rules import DifferenceRule
from crdkit.explore.verdicts.state import Masks, TranscriptStates

_PREPARATIONS: Final = (Phase.SCENARIO, Phase.PREPARATION, Phase.PREVIOUS_RELEASE, Phase.DOWN)
"""The phases that only lead up to what a history tests. A transcript that ends in one of them has tested nothing."""
_INVALID_SPEC: Final = re.compile(r'\S+ "[^"]*" is invalid: \[?spec\.')
"""How the API server rejects a field of a spec, as in ``Website "a" is invalid: spec.host: ...``."""


@record(eq=False)
class Observation:
    """A difference that no exemption has removed, in the first step of a transcript that has it."""

    transcript: Transcript
    step: StepTranscript
    difference: Difference

    @property
    def is_in_fresh_install(self) -> bool:
        """Whether nothing but the steps of the scenario has happened in the run so far."""
        return self.step.phase is Phase.SCENARIO or self.transcript.lacks_fault

    @property
    def is_in_fresh_create(self) -> bool:
        """Whether the difference is not in the run with an edit, but in the run that creates the edited sample."""
        return any(step.failure for step in self.transcript.fresh) or self.difference.is_in_fresh_create

    @property
    def own_step(self) -> StepTranscript:
        """The step in which the difference was seen, which may be one of the run that creates the edited sample."""
        return self.transcript.fresh[-1] if self.is_in_fresh_create else self.step

    @property
    def scope(self) -> str:
        """The value of ``--only`` that selects the histories in which a baseline accepts this difference.

        It is usually the ID of the history. It is the whole check, such as ``faults``, where the particular history is
        a matter of chance:

        - Which fault leads to a difference often depends on a race.
        - So does which name or deletion shows an error. The error of an edit does belong to the edited field.
        - A field that an operator adds to a status, such as a condition UpdateInProgress, follows most changes.
        """
        history = self.transcript.history
        if self.is_in_fresh_install:
            return "reference"
        difference = self.difference
        is_added_record = (
            difference.rule is DifferenceRule.DIFFERENT and difference.is_record and difference.expected is None
        )
        if (
            isinstance(history, InjectedFault)
            or is_added_record
            or (difference.error and not isinstance(history, Edit))
        ):
            return history.check
        return history.id

    @property
    def identity(self) -> object:
        """The properties by which a later run, or a baseline, recognizes the observation."""
        return self.scope, self.step.title, self.difference.place, self.difference.error

    def recurs_as(self, other: Observation) -> bool:
        """Return whether another run's observation confirms this one.

        An error may hit another object of the same kind. ClusterSecret goes through its namespaces in a random order,
        and stops at the first rejection.
        """
        error = self.difference.error
        if error and error is other.difference.error and self.step.title == other.step.title:
            return self.difference.symptom == other.difference.symptom
        return self.identity == other.identity

    @property
    def wait_key(self) -> object:
        """A key that similar observations share, so that not every first run has to wait for the recovery timeout.

        For example, once the Deployment's image has stayed wrong for the whole timeout after one fault, a run with
        another fault and the same wrong field stops early. Warnings share a key within their check, and errors within
        their `scope`.
        """
        scope = self.scope if self.difference.error or self.is_in_fresh_install else self.transcript.history.check
        return scope, self.step.index, self.difference.key, self.difference.symptom

    @property
    def has_lasted(self) -> bool:
        """Whether this run shows that the difference does not go away.

        That is so if the step has timed out, if its objects have never stopped changing, or if waiting cannot help.
        """
        return self.step.timed_out or not self.step.is_settled or not self.difference.can_go_away


@record(frozen=False)
class Verdict:
    """The differences of a transcript. ``incomplete`` says why the transcript lacks a step that matters."""

    transcript: Transcript
    observations: list[Observation] = field(default_factory=list)
    """In the order of the steps, and within a step by `Difference.rank`."""
    exempted: list[tuple[str, Difference]] = field(default_factory=list)
    """The differences that exemptions have removed, as pairs of the exemption's name and the difference."""
    incomplete: str = ""

    def add(self, differences: Iterable[Difference], context: Context, exemptions: Sequence[Exemption]) -> None:
        """Sort the differences of the next step into `exempted` and `observations`.

        A difference that an earlier step already had is left out, so that a wrong field is reported for the step that
        has caused it, and not for every later step.
        """
        comparison = context.comparison
        remaining = []
        for difference in differences:
            exemption = next((exemption for exemption in exemptions if exemption.applies(difference, context)), None)
            if exemption:
                self.exempted.append((exemption.name, difference))
            else:
                error = error_of(difference, comparison)
                remaining.append(difference._replace(error=error, is_destructive=comparison.is_destructive(difference)))
        earlier = [observation.difference for observation in self.observations]
        ignored = [difference for name, difference in self.exempted if name == IGNORED.name]
        remaining = _without_extra_leftovers(remaining, [*remaining, *earlier, *ignored])
        # The expected value is part of the key: if a later step should have changed the field, that is a new failure.
        repeated = {(other.place, other.error, other.expected) for other in earlier}
        known = set()
        merged = merged_items(remaining, comparison.expected, comparison.actual)
        for difference in sorted(merged, key=lambda difference: difference.rank):
            identity = (difference.place, difference.error)
            is_new = identity not in known and (*identity, difference.expected) not in repeated
            known.add(identity)
            if is_new:
                self.observations.append(Observation(self.transcript, comparison.step, difference))


def _without_extra_leftovers(differences: Sequence[Difference], known: Iterable[Difference]) -> list[Difference]:
    """Remove the differences which only say that an object is extra, if it is ``known`` to be a leftover."""
    leftovers = {other.key for other in known if other.rule is DifferenceRule.LEFTOVER}
    return [other for other in differences if other.rule is not DifferenceRule.EXTRA or other.key not in leftovers]


def evaluate(transcript: Transcript, reference: Reference, policy: Policy, masks: Masks) -> Verdict:
    """Compare each step of a planned history's transcript, which may be unfinished, with a fresh install.

    ``masks`` are those of the reference, and for an edit also what varies between fresh installs of the edited sample.
    The evaluation ends at the first step that crdkit could not perform. Steps with the previous release, and steps
    during which the operator is meant to be down, are not compared.
    """
    verdict = Verdict(transcript, incomplete=transcript.error)
    if transcript.error:
        return verdict
    if isinstance(transcript.history, Edit):
        policy = policy._replace(given=policy.given.union(encoded_scalars(transcript.history.edited)))
    compared = transcript
    if transcript.fresh and transcript.fresh[-1].failure:
        # The edited sample cannot even be installed afresh. That failure is evaluated in place of the edit.
        failed = replace(transcript.fresh[-1], phase=Phase.EDIT, title="creating the edited sample")
        compared = replace(transcript, steps=[failed])
    states = TranscriptStates(compared, masks)
    exemptions = [exemption for exemption in EXEMPTIONS if exemption.name not in policy.disabled]
    for position, step in enumerate(compared.steps):
        verdict.incomplete = _why_not_performed(compared, position, policy.ignore)
        if verdict.incomplete:
            return verdict
        is_down = step.phase is Phase.DOWN and transcript.has_fired and not step.failure
        if is_down or step.phase is Phase.PREVIOUS_RELEASE:
            continue
        comparison = (ExternalChangeComparison if step.phase.is_external else Comparison)(states, position, reference)
        verdict.add(comparison.differences, Context(comparison, policy), exemptions)
    verdict.incomplete = _why_incomplete(verdict, states, reference)
    return verdict


def evaluate_reference(transcript: Transcript, reference: Reference, policy: Policy) -> Verdict:
    """Return the verdict on a reference run, which has only the differences that need no comparison.

    No exemption applies but the user's ``--ignore``. In particular, ``also-in-reference`` would remove everything.
    """
    verdict = Verdict(transcript)
    states = TranscriptStates(transcript, reference.masks)
    for position in range(min(len(transcript.steps), len(reference.states))):
        context = Context(Comparison(states, position, reference), policy)
        found = fresh_install.differences(states, position, policy.ignore)
        # The reference forgets a symptom once a timeout reference has shown that it goes away.
        lasting = [
            difference for difference in found if reference.has_symptom(difference) or not difference.can_go_away
        ]
        verdict.add(lasting, context, [IGNORED])
    return verdict


def encoded_scalars(value: Json) -> Iterator[str]:
    """Yield the strings, numbers and Booleans in a value, as JSON."""
    for _, scalar in paths.scalars(value):
        yield json.encode(scalar).decode()


def _why_not_performed(transcript: Transcript, position: int, ignore: Ignore) -> str:
    """Return why crdkit could not perform a step as the history intends, or an empty string.

    Such a step makes the history inconclusive, because its failure is not the fault of the operator under test. For
    example, the previous release does not work, or the object that crdkit was to change is gone. Any other failed step,
    and any crash of the current release, is a difference.
    """
    step = transcript.steps[position]
    if step.phase is Phase.PREVIOUS_RELEASE:
        problems = soundness.problems_of(transcript, step, ignore)
        return f"with the previous release, {problems[0].description}" if problems else ""
    if step.failure is None or step.failure.is_crash:
        return ""
    if position and transcript.steps[position - 1].phase is Phase.DOWN:
        return "the next step needs the operator"
    # crdkit also puts a new name into the specs that refer to the sample, and their schemas may forbid that name.
    is_invalid_copy = isinstance(transcript.history, RenamedSamples) and _INVALID_SPEC.match(step.failure.message)
    # If the server rejects samples that the history has altered, the exemption rejected-change deals with that.
    is_unprepared = step.phase is Phase.PREPARATION and not (
        isinstance(transcript.history, AlteredSamples) and step.failure.code
    )
    is_own_change = step.phase.is_external or step.phase is Phase.EDIT
    if is_own_change and (step.failure.code == 404 or is_invalid_copy or is_unprepared):
        return f"{step.title} failed: {step.failure.message}"
    return ""


def _why_incomplete(verdict: Verdict, states: TranscriptStates, reference: Reference) -> str:
    """Return why a transcript has not tested what its history is meant to test, or an empty string if it has.

    Without a reason, a transcript that has no observations counts as passed.
    """
    transcript = states.transcript
    history = transcript.history
    if transcript.is_cut_short:
        return "the time limit has ended the run"
    if transcript.lacks_fault:
        return "the fault never fired"
    if transcript.steps and transcript.steps[-1].failure and transcript.steps[-1].phase is not Phase.SCENARIO:
        return ""  # The failure is the outcome of the history.
    if not transcript.steps or transcript.steps[-1].phase in _PREPARATIONS:
        return "the run ended early"
    if not isinstance(history, Edit):
        return why_untested(states, reference)
    if history.lacks_running_job(transcript.steps[history.step].snapshot.compared):
        return "no Job could be kept running"
    return "" if keys.is_custom(history.sample) else _random_checksum(verdict)


def _random_checksum(verdict: Verdict) -> str:
    """Return why an edit of a Secret or a ConfigMap proves nothing, or an empty string.

    An operator often restarts pods by putting a checksum of the Secret into an annotation of their template. If the
    operator misses the edit, the old checksum is the only sign of that. But if the checksum also varies between runs,
    the exemption ``random-value`` hides that sign, so the history must not pass.
    """
    if any(step.phase is Phase.EDIT and step.has_writes for step in verdict.transcript.steps):
        return ""
    for exemption, difference in verdict.exempted:
        if exemption == "random-value" and difference.path[-4:-1] == ("template", "metadata", "annotations"):
            checksum = f"the annotation {difference.path[-1]} of {difference.subject}"
            return f"the operator has not acted, and {checksum} is random, so nothing shows whether it should have"
    return ""
