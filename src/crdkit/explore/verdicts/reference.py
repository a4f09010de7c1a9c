"""`Reference`, which has what the runs without any fault or edit have shown."""

from __future__ import annotations

from collections.abc import Sequence

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.values import items_at
from crdkit.checkers.manifests.identity import GroupKind, ObjectKey
from crdkit.explore.traces import keys
from crdkit.explore.traces.histories import TimeoutReference
from crdkit.explore.traces.ignore import Ignore
from crdkit.explore.traces.keys import describe, key_of
from crdkit.explore.traces.output import logged_errors, signature_of_message
from crdkit.explore.traces.requests import Target, rejections
from crdkit.explore.traces.trace import Phase, StepTrace, Trace
from crdkit.explore.verdicts import activity, fresh_install, invariants, soundness
from crdkit.explore.verdicts.differences import Difference, Rule, object_differences
from crdkit.explore.verdicts.state import Masks, State


class Reference:
    """The states after each step, and what is usual for the operator. Raises `soundness.Unsound`."""

    def __init__(self, traces: Sequence[Trace], ignore: Ignore) -> None:
        self.traces = traces
        self.ignore = ignore
        self.is_broken = all(is_broken(trace, ignore) for trace in traces)
        """Whether the operator fails so badly in every fresh install that nothing can be compared with one."""
        if not self.is_broken or len({len(trace.steps) for trace in traces}) > 1:
            for trace in traces:
                soundness.check(trace, ignore)
        self.masks = learn_masks(Masks(), [trace.steps for trace in traces])
        self.states = [self._agreed_state(index) for index in range(len(traces[0].steps))]
        """The state after each step of the scenario."""
        if not self.is_broken and not any(step.has_writes for step in traces[0].steps[1:]):
            message = "the operator changed nothing in response to the steps"
            raise soundness.Unsound(message, traces[0])
        self.errors: set[str] = set()
        """The signatures of the errors that the operator logs."""
        self.exceptions: set[str] = set()
        """The type and the origin of each exception that it logs."""
        self.controls: dict[str, dict[GroupKind, str]] = {}
        """The ID of an edit or a name that has worked, by `controls.group_of` and by the kind that it has reached."""
        self.panics: set[str] = set()
        """The signatures of the panics that it recovers from. Those make a finding of their own."""
        self.violations: set[tuple[Rule, GroupKind]] = set()
        """The invariants that the references violate, with the kind of each object. Those too make findings."""
        self.messages: set[str] = set()
        """The signatures of the messages about custom resources."""
        self.rejected: set[Target] = set()
        """The requests that the server rejects."""
        self.places: set[tuple[Rule, ObjectKey | None, FieldPath]] = set()
        """The places of the differences that a reference has too, such as those that come with time."""
        self._races: dict[tuple[ObjectKey | None, FieldPath], set[str | None]] = {}
        """The values with which runs have ended before any fault or edit, for each field that has had several."""
        self.timeout_traces: list[Trace] = []
        self.timeout_steps: set[int] = set()
        """The steps for which there is a `TimeoutReference`."""
        self.condition_logs: set[GroupKind] = set()
        """The kinds whose conditions are a log, as shown by one type of condition that is listed twice."""
        for trace in traces:
            self._note_usual(trace)
            self.panics.update(activity.panics(trace.steps, ignore))
            self._note_violations(trace)

    def add_timeout_reference(self, trace: Trace, history: TimeoutReference) -> None:
        """Take in a reference that has waited for the whole recovery timeout, unless it has ended early."""
        if not (trace.steps and trace.steps[-1].index == history.step and trace.steps[-1].timed_out):
            return
        self.timeout_steps.add(history.step)
        self.timeout_traces.append(trace)
        self._note_usual(trace)
        for step in trace.steps:
            found = object_differences(self.states[step.index], State(step.snapshot, self.masks))
            self.places.update(difference.place for difference in found)

    def note_condition_logs(self, trace: Trace) -> bool:
        """Look for conditions that are kept as a log in any trace. Return whether another kind has them."""
        known = len(self.condition_logs)
        for step in (*trace.steps, *trace.fresh):
            for obj in step.snapshot.objects:
                conditions = [item for item in items_at(obj, "status", "conditions") if isinstance(item, dict)]
                if len({str(condition.get("type")) for condition in conditions}) < len(conditions):
                    self.condition_logs.add(key_of(obj).group_kind)
        return len(self.condition_logs) > known

    def note_races(self, trace: Trace) -> bool:
        """Look for fields that differ for good before any fault or edit. Return whether one has a new value.

        The operator then has a race, in which the reference runs have agreed by chance.
        """
        last = trace.steps[-1] if trace.steps else None
        if last is None or last.phase is not Phase.SCENARIO or not last.timed_out or trace.is_copy:
            return False
        found = object_differences(self.states[last.index], State(last.snapshot, self.masks))
        new = [other for other in found if other.rule is Rule.DIFFERENT and not self.is_race(other)]
        for difference in new:
            values = self._races.setdefault((difference.key, difference.path), set())
            values.update((difference.expected, difference.actual))
        return bool(new)

    def is_race(self, difference: Difference) -> bool:
        """Return whether runs without a fault or an edit have ended with each of the two values of a field."""
        return {difference.expected, difference.actual} <= self._races.get((difference.key, difference.path), set())

    def fullest_step(self) -> int:
        """Return the first step after which the most objects exist."""
        return max(range(len(self.states)), key=lambda index: len(self.states[index].keys))

    def late_keys(self) -> dict[int, set[ObjectKey]]:
        """Return the objects that the operator has created only in a `TimeoutReference`, by its step."""
        late = {}
        for trace in self.timeout_traces:
            step = trace.steps[-1]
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
        created: set[ObjectKey] = set()
        for step in self.traces[0].steps[1 : last_step + 1]:
            created.update(request.key for request in step.requests if request.code == 201)
        jobs = [key for key in self.transient_keys() if key.group_kind == keys.JOB]
        return frozenset(job for job in jobs if any(keys.fits(key, job) for key in created))

    def _note_violations(self, trace: Trace) -> None:
        states = [State(step.snapshot, self.masks) for step in trace.steps]
        for end in range(1, len(states) + 1):
            found = invariants.violations(trace.steps[:end], states[:end])
            self.violations.update((violation.rule, violation.key.group_kind) for violation in found if violation.key)

    def _note_usual(self, trace: Trace) -> None:
        self.note_condition_logs(trace)
        self.exceptions.update(activity.exceptions(trace.steps, self.ignore))
        for step in trace.steps:
            self.errors.update(logged_errors(step.output))
            self.messages.update(signature_of_message(message) for message in step.messages)
            self.rejected.update(request.target for request in rejections(step.requests))
            self.places.update(difference.place for difference in activity.hot_loop(step))

    def _agreed_state(self, index: int) -> State:
        states = [State(trace.steps[index].snapshot, self.masks) for trace in self.traces]
        originals = {key_of(obj) for state in states for obj in state.snapshot.originals}
        disputed = []
        for key in sorted({key for state in states for key in state.keys} - originals):
            if len({len(state.objects.get(key, ())) for state in states}) > 1 and not self.ignore.matches(key):
                disputed.append(describe(key))
        if disputed and not self.is_broken:
            title = self.traces[0].steps[index].title
            advice = (
                "If the operator is slow, raise --recovery-timeout, or add a wait to a scenario. "
                "If it creates them by chance, ignore them."
            )
            message = f"after {title}, only some reference runs have {', '.join(disputed)}.\n{advice}"
            raise soundness.Unsound(message, self.traces[0])
        for state in states[1:]:
            states[0].deletions |= state.deletions
        return states[0]


def is_broken(trace: Trace, ignore: Ignore) -> bool:
    """Return whether a failure of the operator has left a step unsound, or the samples without any child."""
    for step in trace.steps:
        if soundness.problem_of(trace, step, ignore):
            return fresh_install.is_at_fault(step, ignore)
    has_children = any(request.is_create for step in trace.steps[1:] for request in step.requests)
    return not has_children and any(fresh_install.is_at_fault(step, ignore) for step in trace.steps)


def learn_masks(masks: Masks, runs: Sequence[Sequence[StepTrace]]) -> Masks:
    """Add the names and fields that vary between some runs of the same steps."""
    names = []
    for steps in runs:
        written = {key for step in steps for key in (*step.snapshot.compared, *map(key_of, step.snapshot.deleted))}
        names.append({key.name for key in written})
    masks = masks.with_names(names)
    for steps in zip(*runs, strict=False):
        masks = masks.with_fields([step.snapshot for step in steps])
    return masks
