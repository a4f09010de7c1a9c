"""`Attempt`, which builds the transcript of a history, and the wait for the end of its steps."""

import time
from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from typing import Final, Protocol

from crdkit.explore.runs.operator import Crashed
from crdkit.explore.runs.recorder import Recorder
from crdkit.explore.runs.run import Run
from crdkit.explore.scenario import ExploreError
from crdkit.explore.transcripts.histories import History
from crdkit.explore.transcripts.transcript import Failure, Phase, Transcript
from crdkit.testing import Rejected

_PAUSE_SECONDS: Final = 0.5
"""The pause between two questions to the supervisor while a step waits."""
_FIRST_UPDATE_SECONDS: Final = 2.0
"""The first interval at which a transcript is sent again although no object has changed.

The interval doubles up to `_MAX_UPDATE_SECONDS`, since the main process evaluates each transcript that it gets.
"""
_MAX_UPDATE_SECONDS: Final = 16.0
_RETRY_SECONDS: Final = 15.0
"""How long to wait before a step that a webhook has denied is tried again."""
_WEBHOOK_FAILURES: Final = ("failed calling webhook", "conversion webhook for", "denied the request")
"""How the API server says that it could not call a webhook, or that one has rejected a request."""


class Supervisor(Protocol):
    """Decides when a step may end, and receives the transcripts."""

    def ask(self, transcripts: Sequence[Transcript]) -> Collection[str]:
        """Send unfinished transcripts. Return the IDs of the histories, sent now or earlier, whose step may end."""

    def deliver(self, attempt: Attempt, error: str = "") -> None:
        """Send the transcript of a finished attempt. An ``error`` says why it has not tested its history."""


class StepFailed(Exception):
    """A step could not be completed, which ends the attempt. The transcript has the reason."""


class Attempt:
    """An attempt at a history. ``fresh`` records the run that an edit is compared with."""

    def __init__(self, history: History, recorder: Recorder, fresh: Recorder | None = None) -> None:
        self.history = history
        self.recorder = recorder
        self.fresh = fresh
        self._runs = [recorder.run, fresh.run] if fresh else [recorder.run]
        self.deadline: float | None = None
        """When the current step ends at the latest. It is set when the operator first comes to rest."""
        self._next_update = 0.0
        self._update_seconds = _FIRST_UPDATE_SECONDS

    def transcript(self) -> Transcript:
        """Return the transcript as of the last `capture`."""
        run = self.recorder.run
        return Transcript(
            history=self.history,
            steps=list(self.recorder.steps),
            start_time=run.journal.start_time,
            fresh=list(self.fresh.steps) if self.fresh else [],
            is_copy=bool(self.recorder.namespace),
            has_fired=run.operator.has_met_fault,
            locks=sorted(run.journal.locks),
        )

    def finished_transcript(self, *, is_replay: bool) -> Transcript:
        """Return the transcript, with the server's trace if a finding could refer to this attempt.

        A finding needs a reference or a replay, or else a run that has failed or has waited in vain.
        """
        transcript = self.transcript()
        has_lasted = any(step.failure or step.timed_out for step in (*transcript.steps, *transcript.fresh))
        if not transcript.is_copy and (is_replay or has_lasted or self.history.check == "reference"):
            transcript.recordings = [run.recording() for run in self._runs]
        return transcript

    def capture(self) -> None:
        """Bring the transcript up to date."""
        self.recorder.capture()
        if self.fresh:
            self.fresh.capture()

    def update(self) -> bool:
        """Capture the transcript if that is due, and return whether it was.

        A capture is due when objects have changed, and at the deadline. Otherwise it is due at growing intervals, since
        errors can recur without a change. The first call in a step sets the deadline.
        """
        now = time.monotonic()
        has_changed = self.recorder.has_changed() or (self.fresh is not None and self.fresh.has_changed())
        if self.deadline is None:
            self.deadline = now + self.recorder.run.setup.timing.recovery
            self._update_seconds = _FIRST_UPDATE_SECONDS
        elif now >= self._next_update:
            self._update_seconds = min(2 * self._update_seconds, _MAX_UPDATE_SECONDS)
        elif not has_changed and now < self.deadline:
            return False
        self._next_update = now + self._update_seconds
        self.capture()
        return True


def wait_for_any(
    attempts: Sequence[Attempt], runs: Sequence[Run], supervisor: Supervisor, quiet: float
) -> list[Attempt]:
    """Wait until the current step of at least one attempt has ended, and return the attempts whose step has.

    A step ends when the ``runs`` are at rest and the supervisor agrees, or after the recovery timeout.
    """
    runs[0].settle(quiet)
    pause = 0.0
    while True:
        for run in runs:
            if run.poll(pause / len(runs)).is_active or (pause and not run.is_idle):
                run.settle(quiet)
        now = time.monotonic()
        updated = [attempt for attempt in attempts if attempt.update()]
        may_end = supervisor.ask([attempt.transcript() for attempt in updated])
        ended = []
        for attempt in attempts:
            if attempt.history.id in may_end:
                ended.append(attempt)
            elif attempt.deadline is not None and now >= attempt.deadline:
                attempt.recorder.steps[-1].timed_out = True
                ended.append(attempt)
        for attempt in ended:
            attempt.deadline = None
        if ended:
            return ended
        pause = _PAUSE_SECONDS


class SoleAttempt(Attempt):
    """An attempt that has a run to itself. Its methods raise `StepFailed`."""

    def __init__(self, history: History, run: Run, supervisor: Supervisor) -> None:
        super().__init__(history, Recorder(run))
        self.run = run
        self._supervisor = supervisor

    @contextmanager
    def recording_failure(self) -> Iterator[None]:
        """Record in the current step why the block has failed, if it does."""
        try:
            yield
        except (Rejected, ValueError, ExploreError) as error:
            self.recorder.fail(failure_of(error))
            raise StepFailed from error

    def perform(self, index: int, phase: Phase = Phase.SCENARIO) -> None:
        """Begin and perform a step of the scenario, without waiting for its effects.

        If a webhook fails or denies the step, try once more, as a user would, provided that there is a reason to expect
        success: a fault has fired, or the operator may still be busy with an earlier step after its start.
        """
        self.recorder.begin_scenario_step(index, phase)
        operator = self.run.operator
        with self.recording_failure():
            try:
                self.run.perform(index)
            except (Rejected, ExploreError) as error:
                is_from_webhook = any(text in str(error) for text in _WEBHOOK_FAILURES)
                if not (is_from_webhook and (operator.has_met_fault or index > 1)):
                    raise
                if operator.has_met_fault:
                    operator.stays_down = False
                else:  # Pepr's webhook denies a deletion until its store has caught up with the create.
                    self.run.watch(min(_RETRY_SECONDS, self.run.setup.timing.recovery))
                self.run.settle(self.run.setup.timing.quiet)
                self.run.perform(index)

    def wait(self, quiet: float = 0) -> None:
        """Wait for the end of the current step, with a longer ``quiet`` period than usual if one is given."""
        with self.recording_failure():
            wait_for_any([self], [self.run], self._supervisor, max(quiet, self.run.setup.timing.quiet))

    def wait_or_fail(self, quiet: float = 0) -> None:
        """Call `wait`, and end the attempt if the step has timed out, since later steps would build on a bad state."""
        self.wait(quiet)
        if self.recorder.steps[-1].timed_out:
            raise StepFailed

    def follow(self, last: int, *, first: int = 0) -> None:
        """Perform the steps of the scenario from ``first`` to ``last``. The attempt fails if one of them times out."""
        for index in range(first, last + 1):
            self.perform(index)
            self.wait_or_fail()


def failure_of(error: Exception) -> Failure:
    """Return the record of an error that has ended a step."""
    code = error.code if isinstance(error, Rejected) else 0
    return Failure("\n".join([str(error), *getattr(error, "__notes__", ())]), code, is_crash=isinstance(error, Crashed))
