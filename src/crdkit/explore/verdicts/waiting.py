"""Decides whether a run can stop waiting for the operator.

Whenever the operator is at rest, a run asks whether its current step may end. A step without differences may. A step
with differences should wait for the whole recovery timeout, since the operator may only be backing off. To do that in
every run would be too slow. So if one run has waited in vain, other runs with similar differences (the same
`Observation.wait_key`) stop as soon as they are *stalled*, which means that their objects have stopped changing. That
only raises a suspicion, so the replay of such a history does wait.

A reference run has nothing to be compared with, and waits until the install looks complete.
"""

from dataclasses import replace
from typing import Final

from crdkit.explore.transcripts.histories import InjectedFault, ReferenceRun, TimeoutReference
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.requests import REPEATS, rejections
from crdkit.explore.transcripts.transcript import Phase, Snapshot, StepTranscript, Transcript
from crdkit.explore.verdicts import activity, fresh_install, soundness
from crdkit.explore.verdicts.evaluator import Evaluator, lasting_keys
from crdkit.explore.verdicts.rules import DifferenceRule
from crdkit.explore.verdicts.state import Masks, State
from crdkit.explore.verdicts.verdict import Verdict

_GRACE_SECONDS: Final = 3.0
"""How long the objects must have stayed the same before a run gives up on them.

This leaves time for a quick retry. It is also how long a step waits for a rejected write to be repeated.
"""


class Waiting:
    """Follows the unfinished transcripts. Only the first run with a difference waits for the whole recovery timeout."""

    def __init__(self, evaluator: Evaluator) -> None:
        self._evaluator = evaluator
        self._transcripts: dict[str, Transcript] = {}
        self._verdicts: dict[str, tuple[int, Verdict]] = {}
        self._pending: dict[tuple[str, int], set[object]] = {}
        """The wait keys of the differences that a run had when it last stalled, by history ID and number of steps."""
        self._passing: set[object] = set()
        """The wait keys of the differences that have gone away in some run. Those are always waited for."""
        self.needed_references: set[int] = set()
        """The steps after which a run has differed for a while, so that a `TimeoutReference` is needed."""

    def update(self, transcript: Transcript) -> None:
        """Take in the latest state of an unfinished transcript."""
        self._transcripts[transcript.history.id] = transcript
        self._verdicts.pop(transcript.history.id, None)

    def forget(self, history_id: str) -> None:
        """Forget a transcript that has ended."""
        self._transcripts.pop(history_id, None)
        self._verdicts.pop(history_id, None)
        self._pending = {step: pending for step, pending in self._pending.items() if step[0] != history_id}

    def may_end(self, history_id: str) -> bool:
        """Return whether the last step of a transcript may end."""
        transcript = self._transcripts.get(history_id)
        if transcript is None:
            return False
        may_end = self._decide(transcript, transcript.steps[-1])
        if may_end:
            self.forget(history_id)
        return may_end

    def unfinished_differences(self) -> list[Transcript]:
        """Return the unfinished transcripts that already differ, so that the time limit does not hide that.

        The last step of a transcript is cut off unless it has stalled, since the operator is still working on it.
        """
        found = []
        for history_id, transcript in self._transcripts.items():
            steps = transcript.steps if self.is_stalled(history_id) else transcript.steps[:-1]
            shortened = replace(transcript, steps=steps, is_cut_short=True)
            if transcript.history.check != "reference" and self._evaluator.evaluate(shortened).observations:
                found.append(shortened)
        return found

    def is_stalled(self, history_id: str) -> bool:
        """Return whether a transcript has had the same objects for a while, and its operator is not computing."""
        transcript = self._transcripts.get(history_id)
        return (
            transcript is not None
            and _is_stalled(transcript.steps[-1])
            and not activity.is_computing(transcript.steps[-1])
        )

    def _decide(self, transcript: Transcript, step: StepTranscript) -> bool:
        """Return whether the last ``step`` of a transcript may end, and note which differences have gone away.

        Without a difference that could go away, it may end unless a retry is due. With such differences, it must have
        stalled, and each difference must have lasted in some run and gone away in none. In a replay, that must be a
        run of the same history.
        """
        history = transcript.history
        if isinstance(history, ReferenceRun) or step.phase is Phase.PREVIOUS_RELEASE:
            return _is_installed(transcript, step, self._evaluator.policy.ignore)
        if isinstance(history, TimeoutReference) and step.index == history.step:
            return False
        verdict = self._verdict(transcript)
        observations = [observation for observation in verdict.observations if observation.step is step]
        if transcript.is_copy:  # A loop there proves nothing, so the edit is replayed alone without further waiting.
            observations = [
                found for found in observations if found.difference.rule is not DifferenceRule.ENDLESS_WRITES
            ]
        pending = {observation.wait_key for observation in observations if observation.difference.can_go_away}
        self._passing |= self._pending.get((history.id, len(transcript.steps)), set()) - pending
        if not pending:
            steps = [step, *transcript.fresh[-1:]] if step.phase is Phase.EDIT else [step]
            usually_rests = self._evaluator.reference.transcripts[0].steps[step.index].is_idle
            may_be_looping = usually_rests and any(map(activity.may_be_looping, steps))
            return not (may_be_looping or _may_repeat_write(transcript, step) or any(map(_may_repeat_rejection, steps)))
        if not _is_stalled(step):
            return False
        if not all(observation.difference.error for observation in observations):
            self.needed_references.add(step.index)
        self._pending[history.id, len(transcript.steps)] = pending
        if history.check != "reference":
            if earlier := self._evaluator.verdicts(history.id):
                return pending <= lasting_keys([*earlier, verdict]) - self._passing
            if any(observation.step.timed_out for observation in verdict.observations):
                return True  # The history has to be replayed anyway, and that run will wait in this step.
        return pending <= self._evaluator.lasting - self._passing

    def _verdict(self, transcript: Transcript) -> Verdict:
        """Return the verdict on an unfinished transcript. It is cached until that or the reference changes."""
        revision, verdict = self._verdicts.get(transcript.history.id, (-1, None))
        if verdict is None or revision != self._evaluator.revision:
            verdict = self._evaluator.evaluate(transcript)
            self._verdicts[transcript.history.id] = (self._evaluator.revision, verdict)
        return verdict


def _is_stalled(step: StepTranscript) -> bool:
    """Return whether more waiting looks useless: the objects have stopped changing, or have never come to rest."""
    return step.ended - step.last_change >= _GRACE_SECONDS or not step.is_settled


def _is_installed(transcript: Transcript, step: StepTranscript, ignore: Ignore) -> bool:
    """Return whether a step of a fresh install may end.

    It may not while there is a problem that could go away, a failure that could recur, unfinished work, or computing.
    Unfinished work for which an earlier step has already timed out is not waited for again, nor is an operator that was
    never idle. After a final problem, a step ends when it stalls, since the run only collects further problems.
    """
    if any(
        problem.is_final for past in transcript.steps for problem in soundness.problems_of(transcript, past, ignore)
    ):
        return _is_stalled(step)
    if (
        soundness.problems_of(transcript, step, ignore)
        or _may_fail_again(step, ignore)
        or activity.may_be_looping(step)
    ):
        return False
    if (
        step.index
        and rejections(step.requests)
        and not any(past.has_writes or past.timed_out for past in transcript.steps)
    ):
        # Amalthea has a Role for one namespace. kopf then tries to list all namespaces for a minute before it begins.
        return False
    awaited = {place for past in transcript.steps[:-1] if past.timed_out for place in _unfinished_work(past, ignore)}
    if _unfinished_work(step, ignore) - awaited:
        return False
    never_rests = any(not past.is_idle for past in transcript.steps[:-1])
    return never_rests or not activity.is_computing(step)


def _unfinished_work(step: StepTranscript, ignore: Ignore) -> set[object]:
    """Return the places of the deletions, the handlers and the writes that have not ended in a step."""
    state = State(step.snapshot, Masks())
    found = [*activity.terminating_objects(state), *activity.endless_writes(step, state)]
    found += activity.unfinished_handlers(state, State(Snapshot(), Masks()))
    return {work.place for work in found if work.key and not ignore.matches(work.key, work.ignored_as)}


def _may_fail_again(step: StepTranscript, ignore: Ignore) -> bool:
    """Return whether something has failed in a step, and it is too early to say whether the operator tries again."""
    if step.ended - step.last_change > soundness.REPEAT_SECONDS:
        return False
    has_rejection = any(not ignore.matches(request.key) for request in rejections(step.requests))
    has_recent_exception = any(line.exception and line.seconds >= step.last_change for line in step.output)
    return has_rejection or has_recent_exception or fresh_install.may_repeat_error(step, ignore)


def _may_repeat_write(transcript: Transcript, step: StepTranscript) -> bool:
    """Return whether the operator has yet to react to the lost response to a create or a delete.

    The objects look right, because the write did succeed. But the operator may repeat it after a back-off, and for
    example create a second Job. The operator has yet to react if its last write is the one that met the fault.
    """
    history = transcript.history
    if not isinstance(history, InjectedFault) or history.type != "lost":
        return False
    if history.target.verb not in ("create", "delete"):
        return False
    writes = [request for request in step.requests if request.is_write]
    return bool(writes) and bool(writes[-1].fault)


def _may_repeat_rejection(step: StepTranscript) -> bool:
    """Return whether a write has just been rejected, but not yet often enough to count as a difference."""
    for request, seconds in rejections(step.requests).items():
        if request.is_write and seconds < REPEATS and step.ended - request.seconds < _GRACE_SECONDS:
            return True
    return False
