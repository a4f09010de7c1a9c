"""`Reference`, which has what the runs without any fault or edit have shown.

The scenario is run several times. What the runs agree on is the expected state after each step. What varies between
them becomes the masks, and is not held against any history. Later runs add to this knowledge: a `TimeoutReference`
shows what changes by itself during a long wait, and any run can reveal a race in its first steps.

The *place* of a difference is its rule, object and field. Its *symptom* is the place without any names.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.histories import TimeoutReference
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.transcript import Phase, StepTranscript, Transcript, requests_in
from crdkit.explore.verdicts import activity, fresh_install, soundness
from crdkit.explore.verdicts.differences import Difference, object_differences
from crdkit.explore.verdicts.rules import DifferenceRule, Trait
from crdkit.explore.verdicts.soundness import Problem
from crdkit.explore.verdicts.state import Masks, State, TranscriptStates

_LOG_LEAD_SECONDS: Final = 0.5
"""An operator may log an exception just before it records the failure in a status."""
_FAILS: Final = Problem(
    "the operator creates no object for the samples, and fails. To go on, accept the finding with --ignore.",
    is_final=True,
    is_of_setup=False,
)
_DOES_NOTHING: Final = Problem(
    "the operator has done nothing for the samples: no object, status, finalizer or Event. "
    "If it acts only later, as on a schedule, add a wait to a scenario.",
    is_final=True,
    is_of_setup=False,
)


class Reference:
    """The states after each step, what varies between them, and what the operator does in every run."""

    def __init__(self, transcripts: Sequence[Transcript], ignore: Ignore) -> None:
        complete = [transcript for transcript in transcripts if not _has_failed(transcript, ignore)]
        self.other_transcripts: list[Transcript] = []
        """The reference runs with which nothing is compared: each `TimeoutReference`, and a run that alone failed."""
        if len(complete) >= 2:  # A busy machine or a race can make one run fail.
            self.other_transcripts = [transcript for transcript in transcripts if _has_failed(transcript, ignore)]
            transcripts = complete
        self.transcripts = transcripts
        self.ignore = ignore
        self.masks = learn_masks(Masks(), [transcript.steps for transcript in transcripts])
        self.disputed: set[tuple[int, ObjectKey]] = set()
        """The objects that only some runs have after a step, as pairs of step and key. They are not compared."""
        self.states = [
            self._agreed_state(index) for index in range(min(len(transcript.steps) for transcript in transcripts))
        ]
        """The state after each step of the scenario."""
        steps = [step for transcript in transcripts for step in transcript.steps[1:]]
        self.has_children = any(
            request.is_create or (request.changed and not keys.is_custom(request.key)) for request in requests_in(steps)
        )
        """Whether the scenario has made the operator create an object, or change one that is no custom resource."""
        self.timeout_steps: set[int] = set()
        """The steps for which there is a `TimeoutReference`."""
        self.places: dict[object, set[str | None]] = {}
        """The values at each place where runs without a fault or an edit differ, as when a timer sets a field.

        None stands for a run that lacks the field.
        """
        self._symptoms: set[object] = set()
        """The symptoms of the findings that the references have by themselves, and that do not go away."""
        self._passing_symptoms: dict[int, set[object]] = {}
        """The symptoms that may yet go away, by their step, until a `TimeoutReference` shows whether they do."""
        for transcript in transcripts:
            self._note_symptoms(transcript)
        lone = (problem for transcript in self.other_transcripts for problem in self._problems_of(transcript))
        self.lone_problems = [problem for problem in lone if not problem.is_of_setup]
        """How the operator has failed in a single reference run, which does not end the exploration."""
        self.shown_transcript = max(transcripts, key=lambda transcript: len(self._problems_of(transcript)))
        """The run that has the most problems."""
        self.problems = self._problems_of(self.shown_transcript)
        """Why there is no working fresh install, each with its remedy."""

    @property
    def is_broken(self) -> bool:
        """Whether there is no working fresh install that other runs could be compared with."""
        return bool(self.problems)

    def has_symptom(self, difference: Difference) -> bool:
        """Return whether the references have the same finding by themselves, for any object of the same kind."""
        return any(difference.symptom in known for known in (self._symptoms, *self._passing_symptoms.values()))

    def add_timeout_reference(self, transcript: Transcript, history: TimeoutReference) -> None:
        """Take in a reference that has waited for the whole recovery timeout, unless it has ended early.

        Its symptoms replace those of the shorter runs that might have gone away. Wherever it differs from those runs,
        the operator changes things by itself, which is noted in `places`.
        """
        self.timeout_steps.add(history.step)
        self.other_transcripts.append(transcript)
        if len(transcript.steps) <= history.step or transcript.has_failed:
            return
        self._passing_symptoms.pop(history.step, None)
        self._note_symptoms(transcript)
        for step in transcript.steps:
            self._note_places(self._differences(step))

    def note_races(self, transcript: Transcript) -> bool:
        """Note the fields in which a run has differed before its fault or edit. Return whether any of them is new.

        Up to that point, the run is just another fresh install. If a field still differs at the timeout, the operator
        has a race, and the reference runs have agreed only by chance. A copy in another namespace proves no race.
        """
        last = transcript.steps[-1] if transcript.steps else None
        if last is None or last.phase is not Phase.SCENARIO or not last.timed_out or transcript.is_copy:
            return False
        new = [
            found
            for found in self._differences(last)
            if found.rule is DifferenceRule.DIFFERENT and found.place not in self.places
        ]
        self._note_places(new)
        return bool(new)

    def fullest_step(self) -> int:
        """Return the first step after which the most objects exist."""
        return max(range(len(self.states)), key=lambda index: len(self.states[index].keys))

    def late_keys(self) -> dict[int, set[ObjectKey]]:
        """Return the objects that the operator creates so late that only a `TimeoutReference` has them, by step."""
        late = {}
        for transcript in self.other_transcripts:
            if not (transcript.steps and transcript.steps[-1].timed_out):
                continue
            step = transcript.steps[-1]
            if created := State(step.snapshot, self.masks).created_by([step]) - self.states[step.index].keys:
                late[step.index] = created
        return late

    def transient_keys(self) -> set[ObjectKey]:
        """Return the objects that the operator creates but that no step ends with, such as a Job with a short TTL."""
        last = self.states[-1]
        lasting = {key for state in self.states for key in state.objects}
        installed = set(map(self.masks.stable_key, last.snapshot.originals))
        return last.deletions.keys() - lasting - installed

    def transient_jobs(self, last_step: int) -> frozenset[ObjectKey]:
        """Return the Jobs among the `transient_keys` that the operator creates in the steps 1 to ``last_step``."""
        requests = requests_in(self.transcripts[0].steps[1 : last_step + 1])
        created = {request.key for request in requests if request.code == 201}
        jobs = [key for key in self.transient_keys() if key.group_kind == keys.JOB]
        return frozenset(job for job in jobs if any(keys.fits(key, job) for key in created))

    def _problems_of(self, transcript: Transcript) -> list[Problem]:
        """Return the problems of a run. One is that the operator creates nothing, and fails or does nothing else."""
        found: dict[str, Problem] = {}
        for step in transcript.steps:
            for problem in soundness.problems_of(transcript, step, self.ignore):
                found.setdefault(problem.description, problem._replace(step=step.index))
        problems = list(found.values())
        if self.has_children or transcript.has_failed or not all(problem.is_of_setup for problem in problems):
            return problems
        states = TranscriptStates(transcript, self.masks)
        for position, step in enumerate(transcript.steps[1:], 1):
            # A stack trace that a later write has followed was a passing failure.
            late = [line for line in step.output if line.seconds >= step.last_change - _LOG_LEAD_SECONDS]
            if activity.stack_traces([replace(step, output=late)], self.ignore):
                return [*problems, _FAILS]
            for difference in fresh_install.differences(states, position, self.ignore):
                is_ignored = difference.key is not None and self.ignore.matches(difference.key, difference.ignored_as)
                if difference.rule.has(Trait.NO_INSTALL) and not is_ignored:
                    return [*problems, _FAILS]
        has_acted = any(step.has_writes or step.has_events for step in transcript.steps[1:])
        return problems if has_acted else [*problems, _DOES_NOTHING]

    def _differences(self, step: StepTranscript) -> list[Difference]:
        return list(object_differences(self.states[step.index], State(step.snapshot, self.masks)))

    def _note_places(self, differences: Sequence[Difference]) -> None:
        for difference in differences:
            values = self.places.setdefault(difference.place, set())
            values.add(difference.actual)
            if difference.expected is None:
                values.add(None)

    def _note_symptoms(self, transcript: Transcript) -> None:
        """Note the findings that a reference run has by itself, as lasting or as possibly passing."""
        states = TranscriptStates(transcript, self.masks)
        for position, step in enumerate(transcript.steps):
            for difference in fresh_install.differences(states, position, self.ignore):
                if step.timed_out or not difference.can_go_away:
                    self._symptoms.add(difference.symptom)
                elif step.index not in self.timeout_steps:
                    self._passing_symptoms.setdefault(step.index, set()).add(difference.symptom)

    def _agreed_state(self, index: int) -> State:
        """Return the first run's state after a step, and add the objects on which the runs disagree to `disputed`.

        Each object gets the highest number of deletions that any run has, so that a history is not blamed for replacing
        an object that some reference replaces too.
        """
        states = [State(run.steps[index].snapshot, self.masks) for run in self.transcripts]
        originals = {key_of(obj) for state in states for obj in state.snapshot.originals}
        for key in {key for state in states for key in state.keys} - originals:
            if len({len(state.objects.get(key, ())) for state in states}) > 1:
                self.disputed.add((index, key))
        for state in states[1:]:
            states[0].deletions |= state.deletions
        return states[0]


def _has_failed(transcript: Transcript, ignore: Ignore) -> bool:
    """Return whether a step of a run could not be completed, or a handler of the operator has failed in it."""
    problems = (problem for step in transcript.steps for problem in soundness.problems_of(transcript, step, ignore))
    return transcript.has_failed or not all(problem.is_of_setup for problem in problems)


def learn_masks(masks: Masks, runs: Sequence[Sequence[StepTranscript]]) -> Masks:
    """Return ``masks`` together with the names and fields that vary between some runs of the same steps."""
    names = []
    for steps in runs:
        written = {key for step in steps for key in (*step.snapshot.compared, *map(key_of, step.snapshot.deleted))}
        names.append({key.name for key in written})
    masks = masks.with_names(names)
    for steps in zip(*runs, strict=False):
        masks = masks.with_fields([step.snapshot for step in steps])
    return masks
