"""`Comparison`, which sets one step of a transcript against a fresh install, and finds all differences.

What counts as the fresh install depends on the phase of the step. After an edit, it is a second run that has created
the edited sample directly. After the edit is undone, it is the same run before the edit. Otherwise it is the reference
after the same step of the scenario.

The differences are raw: the exemptions, and the decision which differences are errors, come later.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.histories import Deletion, Edit, Obstruction, PassingChange, RenamedSamples
from crdkit.explore.transcripts.requests import REPEATS
from crdkit.explore.transcripts.transcript import Phase
from crdkit.explore.verdicts import activity, differences, invariants
from crdkit.explore.verdicts.differences import WITH_DATA, Difference
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.rules import DifferenceRule, Trait
from crdkit.explore.verdicts.state import State, TranscriptStates
from crdkit.simulation.objects import uid_of


class Comparison:
    """The step at a ``position`` in a transcript, and the states by which it is evaluated."""

    def __init__(self, states: TranscriptStates, position: int, reference: Reference) -> None:
        self.transcript = states.transcript
        self.reference = reference
        self.position = position
        self.states = states
        self.step = self.transcript.steps[position]
        self.actual = states.steps[position]
        self.previous = states.before(position)
        """The state of the same run before the step."""
        self.expected = reference.states[self.step.index]
        """The state of a fresh install."""
        self.counterpart: State | None = None
        """If the step is a change such as an edit, the state that would be right without the change. Otherwise None.

        A field that is the same here and in `expected` does not depend on the change.
        """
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
            case Phase.EXTERNAL_CHANGE if isinstance(self.transcript.history, PassingChange):
                self.counterpart = self.previous

    @property
    def is_change(self) -> bool:
        """Whether the step is one that a fresh install has not been through, such as an edit or an upgrade."""
        return self.counterpart is not None

    @property
    def sample(self) -> ObjectKey | None:
        """The object that is edited, if the history is an edit."""
        return self.transcript.history.sample if isinstance(self.transcript.history, Edit) else None

    @cached_property
    def differences(self) -> list[Difference]:
        """All differences of the step, before any exemption.

        A failed step has only its failure and its stack traces, since its objects are in no defined state. A step that
        only leads up to an edit or an external change gets just the few checks that make sense there.
        """
        step = self.step
        if step.failure:
            return [activity.failure_difference(step.failure), *self._stack_traces()]
        if step.phase is Phase.SCENARIO and self.sample:
            return self._missing_before_edit()
        if step.phase is Phase.PREPARATION:
            return [*activity.endless_writes(step, self.actual, is_obstructed=True), *self._stack_traces()]
        found = list(self.state_differences())
        found += self._failed_requests(found)
        found += activity.terminating_objects(self.actual)
        if step.phase is not Phase.SCENARIO:
            found += self._violations()
        found += activity.endless_writes(
            step, self.actual, is_obstructed=isinstance(self.transcript.history, Obstruction)
        )
        if step.phase is Phase.EDIT:
            found += self._errors_of_fresh_create()
        found += self._stack_traces()
        is_first_with_fault = not any(
            earlier.phase is Phase.FAULT for earlier in self.transcript.steps[: self.position]
        )
        found += activity.crashes_after_fault(step, may_exit_to_retry=is_first_with_fault)
        found += activity.unmet_waits(step)
        found += [Difference(DifferenceRule.UNUSABLE, key, problem) for key, problem in step.unusable]
        if step.phase is Phase.UPGRADE:
            found += self._restarted_workloads()
        return found

    def _errors_of_fresh_create(self) -> list[Difference]:
        """Return the forbidden and the endless writes of the run that has created the edited sample directly.

        That run is otherwise only the standard of comparison. But an operator with a separate handler for creates may
        have a bug there that the edit itself does not reach.
        """
        found = []
        for step in self.transcript.fresh[-1:]:
            found += activity.endless_writes(step, self.expected)
            for request, seconds in activity.failed_requests(step, self.expected).items():
                if request.is_write and request.lacks_permission and seconds >= REPEATS:
                    found.append(activity.request_difference(request, self.expected))
        return [
            difference._replace(
                detail=f"{difference.detail}, in a fresh install of the edited sample", is_in_fresh_create=True
            )
            for difference in found
        ]

    def _violations(self) -> list[Difference]:
        """Return the violations of invariants at the end of the step, without the leftovers that are allowed.

        Those are the objects that the reference has right after its start. After a fault, the operator may create them
        later, as if for a sample.
        """
        found = invariants.violations(
            self.transcript.steps[: self.position + 1], self.states.steps[: self.position + 1]
        )
        allowed = self.reference.states[0].keys
        return [
            violation
            for violation in found
            if violation.rule is not DifferenceRule.LEFTOVER or violation.key not in allowed
        ]

    def state_differences(self) -> Iterable[Difference]:
        """Return the differences of the objects. `ExternalChangeComparison` narrows them down for its histories."""
        return self.object_differences()

    def _failed_requests(self, others: Sequence[Difference]) -> list[Difference]:
        """Return the requests that fail again and again, and the failed writes that explain one of the ``others``.

        A single failure is usually harmless. It counts if its object also differs, as when an operator tries once to
        update an immutable field, and gives up.
        """
        differing = {
            other.key for other in others if not other.is_in_status and other.rule is not DifferenceRule.RECREATED
        }
        if isinstance(self.transcript.history, RenamedSamples) and any(
            other.rule is DifferenceRule.MISSING for other in others
        ):
            differing |= {request.key for request in self.step.requests}  # The missing object has another name.
        found = []
        for request, seconds in activity.failed_requests(self.step, self.actual).items():
            difference = activity.request_difference(request, self.actual)
            if seconds >= REPEATS or (request.is_write and difference.key in differing):
                found.append(difference)
        return found

    def object_differences(self) -> list[Difference]:
        """Return the differences between the objects and those of a fresh install, and what the step has destroyed.

        If the history has deleted an object, its replacement and that of its dependents are expected. If the object has
        not come back, that is reported in place of the many differences that follow from it.
        """
        history = self.transcript.history
        deleted = history.key if isinstance(history, Deletion) and self.step.phase is Phase.DELETION else None
        found = list(differences.object_differences(self.expected, self.actual))
        if self.step.phase is Phase.UNDO:  # The edit may have begun before the operator had finished.
            found = [difference for difference in found if not self._is_as_in_reference(difference)]
        compared = self.previous if self.is_change else self.expected
        recreated = differences.recreated(self.actual, compared, self.previous)
        # After a change, an operator may replace an object to alter an immutable field, unless the object holds data.
        losses = [loss for loss in recreated if loss.is_about(*WITH_DATA) or not self.is_change]
        losses += self._regenerated()
        collected = self._with_dependents(deleted)
        found += [loss for loss in losses if loss.key not in collected]
        found += differences.inconsistencies(self.expected, self.actual, self.transcript.start_time)
        found += differences.unready_workloads(self.expected, self.actual)
        found += activity.unfinished_handlers(self.actual, self.previous)
        if any(difference.rule is DifferenceRule.MISSING and difference.key == deleted for difference in found):
            # Further losses are still reported, since a deletion must not take data or unrelated objects with it.
            others = [other for other in self.losses_in(found) if other.key not in collected]
            return [Difference(DifferenceRule.NOT_REPAIRED, deleted, "is not created again"), *others]
        return found

    def is_destructive(self, difference: Difference) -> bool:
        """Return whether the step has deleted or changed what differs. It may instead have failed to change it.

        An annotation does not count, since it is often a checksum that follows from another difference.
        """
        if difference.rule.has(Trait.DESTRUCTIVE):
            return True
        if difference.key not in self.previous.objects or difference.is_record or "annotations" in difference.path:
            return False
        if difference.rule is DifferenceRule.DIFFERENT:
            return self.previous.value(difference.key, difference.path) != difference.actual
        return difference.rule is DifferenceRule.MISSING

    def losses_in(self, found: Sequence[Difference]) -> list[Difference]:
        """Return the differences in ``found`` that are about a kind with data, or about an object lost in this step."""
        missing = {other.key for other in found if other.rule is DifferenceRule.MISSING} & self.previous.keys
        return [other for other in found if other.is_about(*WITH_DATA) or other.key in missing]

    def _is_as_in_reference(self, difference: Difference) -> bool:
        """Return whether a field that differs has the value which the reference has after the same step."""
        state = self.reference.states[self.step.index]
        if difference.rule is not DifferenceRule.DIFFERENT or difference.key not in state.objects:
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

    def _regenerated(self) -> list[Difference]:
        """Return the random values in Secrets that the step has replaced.

        A value that the reference replaces in the same step is left out: the scenario may ask for a new password.
        """
        states = self.reference.states
        index = self.step.index
        intended = set()
        if not self.is_change and self.position:
            before = states[self.transcript.steps[self.position - 1].index]
            intended = {
                found.place for found in differences.regenerated(before, states[index], self.transcript.start_time)
            }
        found = differences.regenerated(self.previous, self.actual, self.transcript.start_time)
        return [difference for difference in found if difference.place not in intended]

    def _missing_before_edit(self) -> list[Difference]:
        """Return the signs that the samples have not been created as in the reference.

        A copy of them in another namespace can differ in any field, so only the objects' presence is compared.
        """
        if not self.position:
            return []
        installed = self.reference.states[0].keys
        namespace = self.sample.namespace if self.sample else ""
        found = activity.unmet_waits(self.step)
        for difference in self.object_differences():
            if difference.key is None or difference.key in installed:
                continue
            is_visible = not self.transcript.is_copy or difference.key.namespace == namespace
            if is_visible and difference.rule.has(Trait.NO_CREATE):
                found.append(difference)
        return found

    def _stack_traces(self) -> list[Difference]:
        """Return the Go panics of the step. Exceptions count too, but only after an edit, its undoing or a crash.

        In other steps, most operators log an exception for each request that the history makes fail.
        """
        steps = [self.step]
        if self.step.phase is Phase.EDIT:
            steps += self.transcript.fresh[1:]
        found = activity.stack_traces(steps, self.reference.ignore)
        if self.step.phase in (Phase.EDIT, Phase.UNDO) or (self.step.failure and self.step.failure.is_crash):
            return found
        return [difference for difference in found if difference.rule is DifferenceRule.PANIC]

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
            yield Difference(DifferenceRule.RESTARTED, key, f"its pods are restarted{reason}")
