"""Performs the histories of the type `ExternalChange`, each of which `transcripts.histories` describes.

A step with the phase ``PREPARATION`` only sets the stage, and its objects are not compared. Each function raises
`StepFailed` if it ends early.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Final

from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.parse.identity import ObjectKey, needs_operator, object_key
from crdkit.explore.runs.attempt import SoleAttempt
from crdkit.explore.runs.run import Run
from crdkit.explore.transcripts import histories
from crdkit.explore.transcripts.fields import json_patch
from crdkit.explore.transcripts.keys import RESTART_TIME, describe, key_of
from crdkit.explore.transcripts.secrets import to_manifest
from crdkit.explore.transcripts.transcript import Phase
from crdkit.testing import Rejected

_FINALIZER: Final = "example.com/hold"
"""The finalizer with which crdkit holds a child, so that a foreground deletion lasts `_HOLD_SECONDS`."""
_TOUCHED: Final = "example.com/touched"
"""The annotation with which crdkit makes the operator reconcile a sample."""
_HOLD_SECONDS: Final = 4.0
"""How long a foreground deletion lasts. On a real cluster, pods take at least as long to stop."""


def perform(attempt: SoleAttempt, history: histories.ExternalChange) -> None:
    """Perform the steps of an external change."""
    match history:
        case histories.ManualChange():
            _change_by_hand(attempt, history)
        case histories.RolloutRestart():
            _restart_workloads(attempt, history)
        case histories.ExistingObject():
            _take_name(attempt, history)
        case histories.NamespaceDeletion():
            _delete_namespace(attempt, history)
        case histories.ForegroundDeletion():
            _delete_in_foreground(attempt, history)
        case histories.LateDependency():
            _withhold(attempt, history)
        case histories.Neighbor():
            _add_neighbor(attempt, history)
        case histories.Renaming():
            attempt.follow(0)
            _apply(attempt, "creating the samples", history.manifests, Phase.EXTERNAL_CHANGE)
            _delete_custom_resources(attempt, "deleting the samples", history.manifests)


@contextmanager
def _step(attempt: SoleAttempt, title: str, phase: Phase, index: int) -> Iterator[Run]:
    """Record the block as a step, and wait for its effects.

    The wait uses the long quiet period of a reference, since no expected state shows when the effects are complete.
    """
    attempt.recorder.begin(title, phase, index)
    with attempt.recording_failure():
        yield attempt.run
    attempt.wait(attempt.run.setup.timing.reference_quiet)


def _apply(attempt: SoleAttempt, title: str, manifests: Sequence[Sequence[JsonObject]], last_phase: Phase) -> None:
    """Apply ``manifests[0]`` as step 1, ``manifests[1]`` as step 2, and so on. All but the last are preparations."""
    for index, objects in enumerate(manifests, 1):
        phase = last_phase if index == len(manifests) else Phase.PREPARATION
        with _step(attempt, title, phase, index) as run:
            run.installer.apply(objects)


def _samples(attempt: SoleAttempt, last_step: int) -> list[Sequence[JsonObject]]:
    """Return the objects that the scenario applies in each step from 1 to ``last_step``."""
    return [step.applied for step in attempt.run.setup.scenario.steps[1 : last_step + 1]]


def _delete_custom_resources(attempt: SoleAttempt, title: str, manifests: Sequence[Sequence[JsonObject]]) -> None:
    with _step(attempt, title, Phase.EXTERNAL_CHANGE, len(manifests)) as run:
        custom = [obj for objects in manifests for obj in objects if needs_operator(obj, run.setup.kube)]
        run.installer.delete(custom, run.cluster.delete)


def _patch(run: Run, key: ObjectKey, patch: JsonObject | list[JsonObject]) -> None:
    run.server.patch(str(key.group_kind), key.name, patch, namespace=key.namespace or "default")


def _change_by_hand(attempt: SoleAttempt, history: histories.ManualChange) -> None:
    attempt.follow(history.step)
    with _step(attempt, "the change", Phase.EXTERNAL_CHANGE, history.step) as run:
        stored = next(obj for obj in run.journal.objects.values() if key_of(obj) == history.key)
        _patch(run, history.key, json_patch(stored, to_manifest(history.changed), history.path))


def _restart_workloads(attempt: SoleAttempt, history: histories.RolloutRestart) -> None:
    attempt.follow(history.step)
    with _step(attempt, "the restart", Phase.EXTERNAL_CHANGE, history.step) as run:
        template = {"metadata": {"annotations": {RESTART_TIME[-1]: time.now()}}}
        for key in sorted(history.workloads):
            _patch(run, key, {"spec": {"template": template}})
        for key in sorted(history.samples):
            _patch(run, key, {"metadata": {"annotations": {_TOUCHED: "yes"}}})


def _take_name(attempt: SoleAttempt, history: histories.ExistingObject) -> None:
    attempt.follow(0)
    with _step(attempt, "creating the user's object", Phase.PREPARATION, 0) as run:
        run.installer.apply([to_manifest(history.changed)])
    samples = _samples(attempt, history.step)
    _apply(attempt, "creating the samples", samples, Phase.EXTERNAL_CHANGE)
    _delete_custom_resources(attempt, "deleting the samples", samples)


def _delete_namespace(attempt: SoleAttempt, history: histories.NamespaceDeletion) -> None:
    attempt.follow(0)
    _apply(attempt, "creating the samples", history.manifests, Phase.PREPARATION)
    with _step(attempt, "the deletion of the namespace", Phase.EXTERNAL_CHANGE, history.step) as run:
        run.server.delete("Namespace", history.namespace)


def _delete_in_foreground(attempt: SoleAttempt, history: histories.ForegroundDeletion) -> None:
    """Delete the samples in the foreground while one child is held back."""
    attempt.follow(history.step)
    with _step(attempt, "the deletion", Phase.EXTERNAL_CHANGE, history.step) as run:
        samples = [obj for obj in run.journal.objects.values() if key_of(obj) in history.samples]
        _set_finalizer(run, history.held, is_present=True)
        run.cluster.delete(samples, propagation="Foreground")
        run.watch(_HOLD_SECONDS)
        _set_finalizer(run, history.held, is_present=False)


def _set_finalizer(run: Run, key: ObjectKey, *, is_present: bool) -> None:
    """Add or remove `_FINALIZER` in an object, unless the object is gone."""
    for stored in [obj for obj in run.journal.objects.values() if key_of(obj) == key]:
        finalizers = [name for name in stored["metadata"].get("finalizers", ()) if name != _FINALIZER]
        if is_present:
            finalizers.append(_FINALIZER)
        try:
            _patch(run, key, {"metadata": {"finalizers": finalizers}})
        except Rejected as error:
            if error.code != 404:
                raise


def _withhold(attempt: SoleAttempt, history: histories.LateDependency) -> None:
    """Create the samples without one of their dependencies, and create the dependency afterwards."""
    attempt.follow(0)
    with _step(attempt, f"removing {describe(history.key)}", Phase.PREPARATION, 0) as run:
        run.cluster.delete([history.manifest])
    withheld = object_key(history.manifest)
    others = [[obj for obj in objects if object_key(obj) != withheld] for objects in _samples(attempt, history.step)]
    _apply(attempt, "creating the samples", others, Phase.PREPARATION)
    with _step(attempt, f"creating {describe(history.key)}", Phase.EXTERNAL_CHANGE, history.step) as run:
        run.installer.apply([history.manifest])


def _add_neighbor(attempt: SoleAttempt, history: histories.Neighbor) -> None:
    """Create the neighbor before the samples and again after them, since either the first or the last may win."""
    attempt.follow(0)
    _apply(attempt, "creating the copy", history.manifests, Phase.PREPARATION)
    _apply(attempt, "creating the samples beside the copy", _samples(attempt, history.step), Phase.EXTERNAL_CHANGE)
    _delete_custom_resources(attempt, "deleting the copy that was there first", history.manifests)
    _apply(attempt, "creating the copy beside the samples", history.manifests, Phase.EXTERNAL_CHANGE)
    _delete_custom_resources(attempt, "deleting the copy that came second", history.manifests)
