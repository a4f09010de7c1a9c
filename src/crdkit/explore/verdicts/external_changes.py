"""`ExternalChangeComparison`, which decides what must hold after each `ExternalChange`.

In these histories, someone else changes the surroundings of the samples: a user edits a child by hand, a webhook
injects a container, or a copy of the samples (a *neighbor*) appears. The objects then rightly differ from a fresh
install. So each history has its own, narrower rule for the objects. The checks of requests, crashes and invariants are
those of `Comparison`, and they are all that applies to the deletion of a namespace.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import annotations_of, items_at, value_at
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.traces import histories, keys
from crdkit.explore.traces.fields import READY_STATUS, has_index, without_items
from crdkit.explore.traces.requests import REPEATS, Request
from crdkit.explore.traces.trace import StepTrace, requests_in
from crdkit.explore.verdicts import activity
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference, DifferenceRule, contrast
from crdkit.explore.verdicts.invariants import mentions
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import TraceStates, words
from crdkit.simulation.objects import is_deleted, name_of, namespace_of, uid_of

_SLOW_LOOP_RATE: Final = 0.5
"""The writes of one object per second that count as a loop, if the operator is idle in a fresh install.

It is lower than the usual rate in `activity`, since the idle fresh install shows that no fast timer is at work.
"""


class ExternalChangeComparison(Comparison):
    """A step that prepares or makes an `ExternalChange`."""

    @override
    def state_differences(self) -> Iterator[Difference]:
        """Yield the differences of the objects that the history's own rule forbids."""
        match history := self.trace.history:
            case histories.ManualChange() if _has_change(self.actual.first(history.key), history):
                yield Difference(
                    DifferenceRule.NOT_REPAIRED, history.key, f"keeps the change of {format_path(history.path)}"
                )
                yield from self.losses_in(self.object_differences())
            case histories.ManualChange():
                yield from self.object_differences()
            case histories.Addition():
                yield from self._removed_additions(history)
                yield from self.losses_in(self.object_differences())
                yield from self._fights()
            case histories.Injection():
                yield from self._lacking_objects()
                yield from self._fights()
            case histories.CascadingDeletion():
                yield from self._recreated_children() if history.held else self._deleted_orphans(history)
            case histories.LateDependency():
                if history.key not in self.previous.objects:  # Otherwise it is optional, and the operator has made it.
                    yield from self.object_differences()
            case histories.ExistingObject():
                yield from self._taken_over(history)
            case histories.Neighbor():
                yield from (found for found in self.object_differences() if self._is_due_to(history, found))
                yield from self._references_to_samples(history)
            case histories.Renaming() if self.position <= history.step:
                yield from self._lacking_objects()

    def _fights(self) -> Iterator[Difference]:
        """Yield the signs that the operator is never satisfied with an object to which another client has added.

        The signs are that it keeps writing an object, or that a custom resource is no longer Ready. For example, an
        operator compares a whole pod template with its own, and always finds the injected container.
        """
        usually_rests = self.reference.traces[0].steps[self.step.index].is_idle
        if usually_rests and self.step.is_settled and not activity.is_computing(self.step):
            yield from activity.endless_writes(self.step, self.actual, _SLOW_LOOP_RATE)
        for found in self.object_differences():
            if found.path == READY_STATUS and found.expected == '"True"' and found.key and keys.is_custom(found.key):
                yield found

    def _removed_additions(self, history: histories.Addition) -> Iterator[Difference]:
        """Yield the objects that have lost the added annotation or container, unless their owner was replaced."""
        for key in sorted(history.keys & self.previous.keys & self.actual.keys):
            obj = self.actual.first(key)
            template = value_at(obj, "spec", "template") if keys.has_rollouts(obj) else obj
            if history.added == "container":
                is_kept = any(other["name"] == history.name for other in items_at(template, "spec", "containers"))
            else:
                is_kept = history.name in annotations_of(obj) and history.name in annotations_of(template)
            if not is_kept and not self._is_replaced_with_owner(key):
                yield Difference(DifferenceRule.ADDITION_REMOVED, key, f"loses the {history.added}")

    def _is_replaced_with_owner(self, key: ObjectKey) -> bool:
        """Return whether an object has other owners than before the step, as after a rollout."""
        old = self.previous.owners(self.previous.first(key))
        new = self.actual.owners(self.actual.first(key))
        return list(map(uid_of, old)) != list(map(uid_of, new))

    def _recreated_children(self) -> Iterator[Difference]:
        """Yield the children that the operator has created again and again while their owner was being deleted."""
        creates = Counter(request.key for request in self.step.requests if request.is_create)
        for key in sorted(self.previous.keys):
            count = sum(times for other, times in creates.items() if keys.fits(other, key))
            if count >= REPEATS * len(self.previous.objects[key]):
                yield Difference(
                    DifferenceRule.CREATED_DURING_DELETION, key, f"is created {count} times during the deletion"
                )

    def _deleted_orphans(self, history: histories.CascadingDeletion) -> Iterator[Difference]:
        """Yield the children that are gone although the user has deleted their owner with ``--cascade=orphan``.

        A child counts only if the operator has written to it in this step, since otherwise the operator is not the
        cause.
        """
        for key in sorted(self.previous.keys - self.actual.keys - history.samples):
            verbs = {request.target.verb for request in _writes([self.step]) if request.may_concern(key)}
            if not self.previous.owners(self.previous.first(key)):
                continue
            if verbs & {"delete", "deletecollection"}:
                yield Difference(DifferenceRule.NOT_ORPHANED, key, "is deleted by the operator")
            elif verbs:
                yield Difference(
                    DifferenceRule.NOT_ORPHANED, key, "is garbage collected, since the operator has set its owner again"
                )

    def _taken_over(self, history: histories.ExistingObject) -> Iterator[Difference]:
        """Yield a difference if the operator has deleted or overwritten the user's object that has a child's name."""
        original = self.states.steps[1].first(history.key)
        obj = self.actual.first(history.key)
        if not obj or uid_of(obj) != uid_of(original) or is_deleted(obj):
            yield Difference(DifferenceRule.TAKEN_OVER, history.key, "the user's object is deleted")
        elif not _has_change(obj, history):
            detail = f"the user's {format_path(history.path)} is overwritten"
            if self.actual.owners(obj):
                detail += ", and the object now has an owner with which it will be deleted"
            yield Difference(DifferenceRule.TAKEN_OVER, history.key, detail)

    def _is_due_to(self, neighbor: histories.Neighbor, difference: Difference) -> bool:
        """Return whether a difference shows that the neighbor has damaged an object of the original samples.

        The neighbor may have objects of its own, and may add to shared objects, such as a subject to a RoleBinding. It
        must not delete or replace an object of the samples, or take a value out of it. A wrong value is blamed on the
        neighbor if it was right before the step, if it is in an owner reference, or if it has the neighbor's name.
        """
        key = difference.key
        if key not in self.expected.objects or difference.rule is DifferenceRule.EXTRA:
            return False
        names = list(map(namespace_of if neighbor.differs_in == "namespace" else name_of, neighbor.custom_resources))
        if difference.rule is DifferenceRule.RECREATED:
            # The samples may take the place of an object that the neighbor had.
            old = self.previous.first(key)
            is_new = bool(old) and uid_of(old) != uid_of(self.actual.first(key))
            return is_new and not _mentions_any(old["metadata"], names)
        if difference.rule is not DifferenceRule.DIFFERENT:
            return True
        if difference.expected is None or len(self.actual.objects[key]) > len(self.expected.objects[key]):
            return False
        if words(difference.expected) <= words(difference.actual or "") or self._is_in_other_item(difference):
            return False
        if key in self.previous.objects and self.previous.value(key, difference.path) == difference.expected:
            return True
        # A value that is given out in order, such as a port, rightly depends on who came first.
        return "ownerReferences" in difference.path or _mentions_any(difference.actual, names)

    def _is_in_other_item(self, difference: Difference) -> bool:
        """Return whether the expected value is still in the same list, but in an item with another index or key.

        For example, the neighbor's subject now comes first in a RoleBinding, and has moved the sample's subject down.
        """
        assert difference.key is not None
        if difference.actual is not None and not has_index(difference.path):
            return False
        place = without_items(difference.path)
        fields = self.actual.fields(difference.key)[0]
        return any(value == difference.expected and without_items(path) == place for path, value in fields.items())

    def _references_to_samples(self, neighbor: histories.Neighbor) -> Iterator[Difference]:
        """Yield the fields in the neighbor's new objects that refer to an original sample, and not to the neighbor.

        For example, the Deployment of ``blog2`` mounts the ConfigMap of ``blog``. The expected value is what the same
        field had earlier in the run, while the neighbor was alone.
        """
        copies = list(map(name_of, neighbor.custom_resources))
        samples = {key.name for key in self.expected.keys if keys.is_custom(key)}
        alone = self.states.steps[neighbor.step]
        own_values = {}
        for key in alone.keys:
            for path, value in alone.fields(key)[0].items():
                if _mentions_any(value, copies) and not has_index(path) and path[0] != "status":
                    own_values[key.group_kind, path] = value
        for key in sorted(self.actual.keys - self.previous.keys - self.expected.keys):
            if not _mentions_any(self.actual.first(key)["metadata"], copies):
                continue
            for path, value in self.actual.fields(key)[0].items():
                expected = own_values.get((key.group_kind, path))
                if expected and _mentions_any(value, samples) and not _mentions_any(value, copies):
                    yield Difference(DifferenceRule.DIFFERENT, key, contrast(value, expected), path, expected, value)

    def _lacking_objects(self) -> Iterator[Difference]:
        """Yield the workloads that cannot create their pods, or else one missing object for each kind that has too few.

        Objects are only counted, since another name or an injected container rightly changes their names and fields.
        """
        if len(self.actual.workloads_without_pods()) > len(self.expected.workloads_without_pods()):
            for key in self.actual.workloads_without_pods():
                yield Difference(DifferenceRule.NOT_READY, key, "its pods cannot be created")
            return
        lacking = self.expected.counts() - self.actual.counts()
        for key in sorted(self.expected.keys - self.actual.keys):
            if lacking.pop(key.group_kind, 0):
                yield Difference(DifferenceRule.MISSING, key, "has no counterpart in this run")


def why_untested(states: TraceStates, reference: Reference) -> str:
    """Return why a history with a copy of the samples proves nothing, or "" if the operator has acted on the copy."""
    history = states.trace.history
    if not isinstance(history, histories.Neighbor | histories.NamespaceDeletion):
        return ""
    for_copy = _writes(states.trace.steps[1 : history.step + 1])
    usual = _writes(reference.traces[0].steps[1 : history.step + 1])
    if any(request.is_create for request in usual) and not any(request.is_create for request in for_copy):
        return "the operator has created nothing for the copy of the samples"
    has_events = any(step.has_events for step in states.trace.steps[1 : history.step + 1])
    return "" if for_copy or has_events else "the operator has not acted on the copy of the samples"


def _mentions_any(value: Json, names: Iterable[str]) -> bool:
    return any(mentions(value, name) for name in names)


def _writes(steps: Iterable[StepTrace]) -> list[Request]:
    return [request for request in requests_in(steps) if request.changed]


def _has_change(obj: JsonObject, history: histories.ManualChange | histories.ExistingObject) -> bool:
    """Return whether an object still has the value that crdkit has put into the history's field."""
    return bool(paths.get(obj, history.path) == paths.get(history.changed, history.path))
