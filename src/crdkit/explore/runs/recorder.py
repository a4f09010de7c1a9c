"""Cuts the journal of a run into the steps of a transcript.

If several edits share a run, each has a copy of the samples in its own namespace, and its own recorder. That recorder
keeps only what concerns its namespace. It also *moves* what it keeps: it replaces the name of the namespace by that of
the original, so that the transcript can be compared with the reference.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import fields, replace
from typing import Any, Final, cast

from crdkit.apimachinery.gocompat import json
from crdkit.explore.runs.run import Run
from crdkit.explore.scenario import Condition
from crdkit.explore.transcripts.output import last_lines, with_quoted
from crdkit.explore.transcripts.requests import Request
from crdkit.explore.transcripts.transcript import Failure, Phase, Snapshot, StepTranscript

_MAX_LINES: Final = 2000
"""How many of a step's last lines of output a transcript keeps. It only bounds the size of a transcript."""
_MAX_REQUESTS: Final = 5000
"""How many requests of a step a transcript keeps. Beyond that, the requests in the middle are dropped."""


class Recorder:
    """Records the steps of a run, or only what concerns one ``namespace`` with a copy of the samples."""

    def __init__(self, run: Run, namespace: str = "") -> None:
        self.run = run
        self.namespace = namespace
        self.steps: list[StepTranscript] = []
        """The steps so far. The last one is as of the last call of `capture`."""
        self._conditions: Sequence[Condition] = ()

    def begin(self, title: str, phase: Phase, index: int, conditions: Sequence[Condition] = ()) -> None:
        """Begin a step, which takes over where the previous one was last captured."""
        began = self.steps[-1].ended if self.steps else 0
        self.steps.append(StepTranscript(title, phase, index, began=began, ended=began))
        self._conditions = conditions
        if self.namespace:
            self._conditions = [condition._replace(namespace=self.namespace) for condition in conditions]

    def begin_scenario_step(self, index: int, phase: Phase = Phase.SCENARIO) -> None:
        """Begin a step of the scenario."""
        step = self.run.setup.scenario.steps[index]
        self.begin(f"step {index} ({step.title})", phase, index, step.conditions)

    def has_changed(self) -> bool:
        """Return whether an object has changed since the last `capture`."""
        for change in reversed(self.run.journal.changes):
            if change.seconds <= self.steps[-1].ended:
                return False
            if self.namespace in ("", change.key.namespace):
                return True
        return False

    def capture(self) -> None:
        """Bring the last step up to date."""
        journal = self.run.journal
        step = self.steps[-1]
        changes = [change for change in journal.changes if self._is_own(change.seconds, change.key.namespace)]
        latest = [change for change in journal.latest_changes if self._is_own(change.seconds, change.key.namespace)]
        requests = [request for request in journal.requests if self._is_own(request.seconds, request.target.namespace)]
        output = [line for line in journal.output if line.seconds > step.began and line.mentions(self.namespace)]
        self.steps[-1] = replace(
            step,
            ended=journal.seconds,
            unobserved=journal.seconds - journal.last_update,
            last_change=changes[-1].seconds if changes else step.began,
            snapshot=self._moved(journal.snapshot(self.namespace)),
            requests=self._moved(_both_ends(requests)),
            output=self._moved(with_quoted(last_lines(output, _MAX_LINES))),
            events=self._moved(
                [event for event in journal.events.values() if self._is_own(event.seconds, event.key.namespace)]
            ),
            changes=self._moved(list(Counter(change.key for change in changes).items())),
            latest_changes=self._moved(latest),
            has_events=journal.last_event > step.began,
            exits=[status for seconds, status in self.run.operator.exits if seconds > step.began],
            unmet=[str(condition) for condition in self._conditions if not condition.is_met(self.run.server)],
            is_idle=self.run.is_idle,
            is_settled=self.run.is_settled,
        )

    def fail(self, failure: Failure) -> None:
        """End the last step, which could not be completed."""
        self._conditions = ()
        self.capture()
        if earlier := self.steps[-1].failure:  # A reference goes on after a rejection, which may be the cause of this.
            failure = earlier._replace(message=f"{earlier.message}\n{failure.message}")
        self.steps[-1].failure = self._moved(failure)

    def _is_own(self, seconds: float, namespace: str) -> bool:
        """Return whether something that happened at a time and in a namespace belongs to the current step."""
        return seconds > self.steps[-1].began and self.namespace in ("", namespace)

    def _moved[T](self, value: T) -> T:
        """Return a part of a transcript with the name of the original namespace in place of the name of the copy."""
        if not self.namespace:
            return value
        return cast("T", _replaced(value, self.namespace, self.run.journal.aliases[self.namespace]))


def _replaced(value: Any, old: str, new: str) -> Any:
    """Return a part of a transcript with one text in place of another, in all its strings."""
    if isinstance(value, str):
        return value.replace(old, new)
    if isinstance(value, dict):
        return json.decode(json.encode(value).replace(old.encode(), new.encode()))
    if isinstance(value, Snapshot):
        return Snapshot(*(_replaced(getattr(value, field.name), old, new) for field in fields(value)))
    if isinstance(value, list | frozenset | tuple):
        make = getattr(value, "_make", type(value))  # A named tuple takes an iterable only through _make.
        return make(_replaced(item, old, new) for item in value)
    return value


def _both_ends(requests: list[Request]) -> list[Request]:
    """Return the first and the last requests of an operator that sends too many to keep."""
    if len(requests) <= _MAX_REQUESTS:
        return requests
    return requests[: _MAX_REQUESTS // 2] + requests[-_MAX_REQUESTS // 2 :]
