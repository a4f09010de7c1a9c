"""`ExternalChangeComparison`, which decides what must hold after each `ExternalChange`.

In these histories, someone else changes the surroundings of the samples: a user edits a child by hand, or a copy of the
samples (a *neighbor*) appears. The objects then rightly differ from a fresh install. So each history has its own,
narrower rule for the objects. The checks of requests, crashes and invariants are those of `Comparison`, and they are
all that applies to the deletion of a namespace.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import override

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.types import Json
from crdkit.explore.transcripts import histories, keys
from crdkit.explore.transcripts.fields import has_index, without_items
from crdkit.explore.transcripts.requests import REPEATS, Request
from crdkit.explore.transcripts.transcript import StepTranscript, requests_in
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference, contrast
from crdkit.explore.verdicts.invariants import mentions
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.rules import DifferenceRule
from crdkit.explore.verdicts.state import TranscriptStates, words
from crdkit.simulation.objects import is_deleted, name_of, namespace_of, uid_of


class ExternalChangeComparison(Comparison):
    """A step that prepares or makes an `ExternalChange`."""

    @override
    def state_differences(self) -> Iterator[Difference]:
        """Yield the differences of the objects that the history's own rule forbids."""
        match history := self.transcript.history:
            case histories.ManualChange() if self._keeps_change(history):
                yield Difference(
                    DifferenceRule.NOT_REPAIRED, history.key, f"keeps the change of {format_path(history.path)}"
                )
                yield from self.losses_in(self.object_differences())
            case histories.ManualChange():
                yield from self.object_differences()
            case histories.RolloutRestart():
                yield from self._undone_restarts(history)
            case histories.ExistingObject():
                yield from self._takeover(history)
            case histories.ForegroundDeletion():
                yield from self._recreated_children()
            case histories.LateDependency():
                if history.key not in self.previous.objects:  # Otherwise it is optional, and the operator has made it.
                    yield from self.object_differences()
            case histories.Neighbor():
                yield from (found for found in self.object_differences() if self._is_due_to(history, found))
                yield from self._references_to_samples(history)
            case histories.Renaming() if self.position <= history.step:
                yield from self._lacking_objects()

    def _keeps_change(self, history: histories.ManualChange | histories.ExistingObject) -> bool:
        """Return whether the object still has the value that crdkit has put into the history's field."""
        return bool(paths.get(self.actual.first(history.key), history.path) == paths.get(history.changed, history.path))

    def _undone_restarts(self, history: histories.RolloutRestart) -> Iterator[Difference]:
        """Yield the workloads that have lost the annotation of the restart. The operator may give it another value."""
        for key in sorted(history.workloads & self.actual.keys):
            if self.actual.value(key, keys.RESTART_TIME) is None:
                detail = f"has lost {keys.RESTART_TIME[-1]}, which undoes the restart"
                yield Difference(DifferenceRule.RESTART_UNDONE, key, detail)

    def _takeover(self, history: histories.ExistingObject) -> Iterator[Difference]:
        """Yield a difference if the user's object is gone or has lost its own value. The operator may add to it."""
        original, obj = self.states.steps[1].first(history.key), self.actual.first(history.key)
        if not obj or uid_of(obj) != uid_of(original) or is_deleted(obj):
            yield Difference(DifferenceRule.TAKEN_OVER, history.key, "is deleted")
        elif not self._keeps_change(history):
            yield Difference(DifferenceRule.TAKEN_OVER, history.key, f"has lost the user's {format_path(history.path)}")

    def _recreated_children(self) -> Iterator[Difference]:
        """Yield the children that the operator has created again and again while their owner was being deleted."""
        creates = Counter(request.key for request in self.step.requests if request.is_create)
        for key in sorted(self.previous.keys):
            count = sum(times for other, times in creates.items() if keys.fits(other, key))
            if count >= REPEATS * len(self.previous.objects[key]):
                yield Difference(
                    DifferenceRule.CREATED_DURING_DELETION, key, f"is created {count} times during the deletion"
                )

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
                    detail = contrast(value, expected)
                    yield Difference(DifferenceRule.DIFFERENT, key, detail, path, expected, value)

    def _lacking_objects(self) -> Iterator[Difference]:
        """Yield the workloads that cannot create their pods, or else one missing object for each kind that has too few.

        Objects are only counted, since another name rightly changes their names and fields.
        """
        if len(self.actual.workloads_without_pods()) > len(self.expected.workloads_without_pods()):
            for key in self.actual.workloads_without_pods():
                yield Difference(DifferenceRule.NOT_READY, key, "its pods cannot be created")
            return
        lacking = self.expected.counts() - self.actual.counts()
        for key in sorted(self.expected.keys - self.actual.keys):
            if lacking.pop(key.group_kind, 0):
                yield Difference(DifferenceRule.MISSING, key, "has no counterpart in this run")


def why_untested(states: TranscriptStates, reference: Reference) -> str:
    """Return why a history with a copy of the samples proves nothing, or "" if the operator has acted on the copy."""
    history = states.transcript.history
    if not isinstance(history, histories.Neighbor | histories.NamespaceDeletion):
        return ""
    for_copy = _writes(states.transcript.steps[1 : history.step + 1])
    usual = _writes(reference.transcripts[0].steps[1 : history.step + 1])
    if any(request.is_create for request in usual) and not any(request.is_create for request in for_copy):
        return "the operator has created nothing for the copy of the samples"
    has_events = any(step.has_events for step in states.transcript.steps[1 : history.step + 1])
    return "" if for_copy or has_events else "the operator has not acted on the copy of the samples"


def _mentions_any(value: Json, names: Iterable[str]) -> bool:
    return any(mentions(value, name) for name in names)


def _writes(steps: Iterable[StepTranscript]) -> list[Request]:
    return [request for request in requests_in(steps) if request.changed]
