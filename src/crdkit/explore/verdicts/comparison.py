"""`Comparison`, which sets one step of a trace against what it should equal, and finds all differences."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property
from typing import Final

from crdkit.apimachinery.meta.paths import ROOT, format_path
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.checkers.report.formats import abbreviate
from crdkit.explore.traces import keys
from crdkit.explore.traces.fields import without_times
from crdkit.explore.traces.histories import Deletion, Edit
from crdkit.explore.traces.output import is_api_race, is_network_error, is_webhook_failure
from crdkit.explore.traces.requests import REPEATS, STREAMS, rejections
from crdkit.explore.traces.trace import Failure, Phase, Snapshot, StepTrace, Trace
from crdkit.explore.verdicts import activity, differences, fresh_install, invariants
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import Masks, State
from crdkit.simulation.objects import uid_of

_SIGNS_OF_NO_CREATE: Final = (Rule.MISSING, Rule.NOT_READY)
_MISTAKES: Final = (
    "KeyError",
    "IndexError",
    "TypeError",
    "AttributeError",
    "NameError",
    "UnboundLocalError",
    "ReferenceError",
    "java.lang.NullPointerException",
    "System.NullReferenceException",
)
"""The exceptions that a runtime raises, unlike those with which an operator rejects its input."""


class TraceStates:
    """The states at the end of the steps of a trace, which its comparisons share."""

    def __init__(self, trace: Trace, masks: Masks) -> None:
        self.trace = trace
        self.steps = [State(step.snapshot, masks) for step in trace.steps]
        self.fresh = State(trace.fresh[-1].snapshot if trace.fresh else Snapshot(), masks)


class Comparison:
    """The step at a ``position`` in a trace, and the states by which it is evaluated."""

    def __init__(self, states: TraceStates, position: int, reference: Reference) -> None:
        self.trace = states.trace
        self.reference = reference
        self.position = position
        self.states = states
        self.step = self.trace.steps[position]
        self.actual = states.steps[position]
        self.previous = states.steps[position - 1] if position else State(Snapshot(), self.actual.masks)
        """The state of the same run before the step."""
        self.expected = reference.states[self.step.index]
        """The state of a fresh install."""
        self.counterpart: State | None = None
        """If the step is a change by the user, the state of a fresh install of the input before that change."""
        match self.step.phase:
            case Phase.EDIT:
                self.expected = states.fresh
                self.counterpart = self.previous
            case Phase.UNDO:
                self.expected = states.steps[position - 2]
                self.counterpart = states.fresh
            case Phase.DELETION:
                self.counterpart = self.expected
            case Phase.UPGRADE:
                self.counterpart = self.previous
            case Phase.EXTERNAL_CHANGE if self.trace.history.ends_as_reference:
                self.counterpart = self.previous

    @property
    def is_change(self) -> bool:
        """Whether the step is one that a fresh install has not been through, such as an edit or an upgrade."""
        return self.counterpart is not None

    @property
    def sample(self) -> ObjectKey | None:
        """The object that is edited, if the history is an edit."""
        return self.trace.history.sample if isinstance(self.trace.history, Edit) else None

    @property
    def running_jobs(self) -> frozenset[ObjectKey]:
        """The Jobs that are kept running, if the history is an edit."""
        return self.trace.history.running_jobs if isinstance(self.trace.history, Edit) else frozenset()

    def without_times(self, value: str | None) -> str | None:
        """Return the value of a field with a placeholder for each time that is not in the past."""
        return value and without_times(value, self.trace.start_time)

    def is_ignored_edit(self, difference: Difference) -> bool:
        """Return whether a field has kept its value, although an edit or its undoing should have changed it."""
        if difference.rule is not Rule.DIFFERENT or self.step.phase not in (Phase.EDIT, Phase.UNDO):
            return False
        return self.previous.value(difference.key, difference.path) == difference.actual

    def is_ignored_removal(self, difference: Difference) -> bool:
        """Return whether a field has stayed although the operator updates its object, as with a merge patch."""
        if difference.expected is not None or difference.is_in_status or not self.is_ignored_edit(difference):
            return False
        writes = [request for request in self.step.requests if request.is_write and not request.target.subresource]
        is_written = any(request.key == difference.key for request in writes)
        return is_written or self.step.phase is Phase.UNDO

    @cached_property
    def new_exception(self) -> str:
        """An exception in the step that no fresh install has, and that is not due to the simulation, or ""."""
        ignore = self.reference.ignore
        usual = self.reference.exceptions | activity.exceptions(self.trace.fresh, ignore).keys()
        for place, line in activity.exceptions([self.step], ignore).items():
            if place not in usual and not is_network_error(line.exception) and not is_api_race(line.exception):
                return activity.describe_exception(line)
        return ""

    def is_new_value(self, difference: Difference) -> bool:
        """Return whether a change has given a field a value that no fresh install has, before or after the change."""
        if self.counterpart is None or difference.rule is not Rule.DIFFERENT or difference.actual is None:
            return False
        other = self.counterpart.value(difference.key, difference.path)
        return self.without_times(difference.actual) != self.without_times(other)

    @cached_property
    def differences(self) -> list[Difference]:
        """All differences of the step, before any exemption."""
        step = self.step
        if step.failure and step.failure.is_crash:
            return [failure_difference(step.failure), *self._panics()]
        if step.failure:
            return [failure_difference(step.failure)]
        if step.phase is Phase.SCENARIO and self.sample:
            return self._missing_before_edit()
        found = self.state_differences()
        if step.phase not in (Phase.SCENARIO, Phase.PREPARATION):
            found += self.violations
        found += self.endless_writes()
        found += self._panics()
        found += self._unhandled_value()
        found += [
            Difference(Rule.EXITED, None, f"the operator exited with status {status}") for status in step.exits[:1]
        ]
        found += [Difference(Rule.WAIT, None, f"the wait for {condition} has timed out") for condition in step.unmet]
        found += [Difference(Rule.UNUSABLE, key, problem) for key, problem in step.unusable]
        if step.phase is Phase.UPGRADE:
            found += self._restarted_workloads()
        return list(dict.fromkeys(found))  # Objects with random names often differ in the same way.

    @cached_property
    def violations(self) -> list[Difference]:
        """The violations of invariants at the end of the step."""
        found = invariants.violations(self.trace.steps[: self.position + 1], self.states.steps[: self.position + 1])
        # After a fault, the operator may make in a later step what it usually makes for itself at its start.
        own = self.actual.keys if self.trace.history.keeps_children else self.reference.states[0].keys
        return [violation for violation in found if violation.rule is not Rule.LEFTOVER or violation.key not in own]

    def state_differences(self) -> list[Difference]:
        """Return the ways in which the objects are wrong, and the rejected writes that explain them."""
        found = self.object_differences()
        return found + self._rejected_writes(found)

    def endless_writes(self) -> list[Difference]:
        """Return the write that the operator repeats rapidly, if there is one."""
        return activity.hot_loop(self.step)

    def object_differences(self) -> list[Difference]:
        """Return the differences between the objects and those of a fresh install."""
        history = self.trace.history
        deleted = history.key if isinstance(history, Deletion) and self.step.phase is Phase.DELETION else None
        found = list(differences.object_differences(self.expected, self.actual))
        if self.step.phase is Phase.UNDO:  # The edit may have begun before the operator had finished.
            found = [difference for difference in found if not self._is_as_in_reference(difference)]
        if any(difference.place == (Rule.MISSING, deleted, ROOT) for difference in found):
            return [Difference(Rule.NOT_RESTORED, deleted, "is not created again")]
        baseline = self.previous if self.is_change else self.expected
        losses = [*differences.recreated(self.actual, baseline, self.previous), *self._regenerated()]
        collected = self._with_dependents(deleted)
        found += [loss for loss in losses if loss.key not in collected]
        found += differences.inconsistencies(self.expected, self.actual, self.trace.start_time)
        found += differences.unready_workloads(self.expected, self.actual)
        found += self._unfinished_handlers()
        return found

    def _is_as_in_reference(self, difference: Difference) -> bool:
        state = self.reference.states[self.step.index]
        if difference.rule is not Rule.DIFFERENT or difference.key not in state.objects:
            return False
        return state.value(difference.key, difference.path) == difference.actual

    def _with_dependents(self, deleted: ObjectKey | None) -> set[ObjectKey]:
        """Return an object that the history has deleted, and those that the garbage collector has deleted with it."""
        if deleted is None:
            return set()
        collected = {deleted}
        owners = set(map(uid_of, self.previous.objects.get(deleted, ())))
        while owners:
            dependents = [
                obj
                for obj in self.previous.snapshot.objects
                if any(owner["uid"] in owners for owner in obj["metadata"].get("ownerReferences", ()))
                and self.previous.masks.stable_key(obj) not in collected
            ]
            collected.update(map(self.previous.masks.stable_key, dependents))
            owners = set(map(uid_of, dependents))
        return collected

    def _unfinished_handlers(self) -> Iterator[Difference]:
        """Yield the kopf handlers that have failed in this step. kopf keeps the record of one for an undone edit."""
        usual = self.expected.unfinished_handlers()
        earlier = self.previous.unfinished_handlers()
        for (key, handler), record in self.actual.unfinished_handlers().items():
            if (key, handler) not in usual and earlier.get((key, handler)) != record:
                yield Difference(Rule.UNFINISHED, key, f"the kopf handler {handler} has not finished")

    def _regenerated(self) -> list[Difference]:
        """Return the random values that the step has replaced, unless the scenario asks for that."""
        states = self.reference.states
        index = self.step.index
        intended = set()
        if not self.is_change and self.position:
            before = states[self.trace.steps[self.position - 1].index]
            intended = {found.place for found in differences.regenerated(before, states[index], self.trace.start_time)}
        found = differences.regenerated(self.previous, self.actual, self.trace.start_time)
        return [difference for difference in found if difference.place not in intended]

    def _missing_before_edit(self) -> list[Difference]:
        """Return the signs that the samples have not been created as in the reference.

        A copy of them in another namespace can differ in any field, so only the objects' presence is compared.
        """
        if not self.position:
            return []
        installed = self.reference.states[0].keys
        namespace = self.sample.namespace if self.sample else ""
        found = [
            Difference(Rule.WAIT, None, f"the wait for {condition} has timed out") for condition in self.step.unmet
        ]
        for difference in self.object_differences():
            if difference.key is None or difference.key in installed:
                continue
            is_visible = not self.trace.is_copy or difference.key.namespace == namespace
            if is_visible and difference.rule in (*_SIGNS_OF_NO_CREATE, Rule.UNFINISHED):
                found.append(difference)
        return found

    def _rejected_writes(self, found: list[Difference]) -> list[Difference]:
        """Return the writes that are rejected repeatedly, or while their object is wrong."""
        wrong = {other.key for other in found if not other.is_in_status and other.rule is not Rule.RECREATED}
        rejected = []
        for request, seconds in rejections(self.step.requests).items():
            key = request.key._replace(name=self.actual.masks.stable_name(request.key.name))
            # An operator may try an update first, and replace the object if that is rejected.
            later_requests = self.step.requests[self.step.requests.index(request) :]
            is_replaced = any(later.is_create and later.key == request.key for later in later_requests)
            is_lasting = seconds >= REPEATS or (key in wrong and not is_replaced)
            if request.is_write and is_lasting and request.target not in self.reference.rejected:
                detail = f'the server rejects "{request.target}": {request.message}'
                if request.target.subresource not in STREAMS:
                    rejected.append(Difference(Rule.REJECTED_WRITE, key, detail))
        return rejected

    def _panics(self) -> list[Difference]:
        steps: list[StepTrace] = [self.step]
        if self.step.phase is Phase.EDIT:
            steps += self.trace.fresh
        return list(activity.panics(steps, self.reference.ignore).values())

    def _unhandled_value(self) -> Iterator[Difference]:
        """Yield the new mistakes in the code that the fresh create with a value from an enum runs into."""
        history = self.trace.history
        if not (isinstance(history, Edit) and history.is_enum and self.step.phase is Phase.EDIT):
            return
        for failure in fresh_install.failures(self.trace.fresh[-1], self.reference.ignore):
            place = activity.place_of(failure.detail)
            if (
                failure.rule is Rule.EXCEPTION
                and place.startswith(_MISTAKES)
                and place not in self.reference.exceptions
            ):
                yield failure._replace(rule=Rule.UNHANDLED_VALUE)

    def _restarted_workloads(self) -> Iterator[Difference]:
        """Yield the workloads and bare pods whose running pods have been replaced, with the fields that changed."""
        remaining = {uid_of(pod) for pod in self.actual.of_kind(keys.POD)}
        restarted = set()
        for pod in self.previous.of_kind(keys.POD):
            if pod["status"]["phase"] == "Running" and uid_of(pod) not in remaining:
                restarted.add(self.actual.masks.stable_key(self.previous.workload_of(pod)))
        changes = list(differences.object_differences(self.previous, self.actual))
        for key in sorted(restarted):
            paths = [format_path(change.path) for change in changes if change.key == key and "template" in change.path]
            reason = f", for a change of {abbreviate(paths)}" if paths else ""
            yield Difference(Rule.RESTARTED, key, f"its pods are restarted{reason}")


def failure_difference(failure: Failure) -> Difference:
    """Return the difference that a step has if it could not be completed."""
    if failure.is_crash:
        return Difference(Rule.CRASH, None, failure.message)
    if is_webhook_failure(failure):
        return Difference(Rule.WEBHOOK_FAILED, None, failure.message)
    if failure.code:
        return Difference(Rule.STEP_REJECTED, None, failure.message)
    return Difference(Rule.STEP_FAILED, None, failure.message)
