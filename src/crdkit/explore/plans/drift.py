"""Plans what other clients do to the operator's objects, to their namespace and to what they depend on."""

from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.grouping import interleaved
from crdkit.apimachinery.meta.paths import ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.checkers.samples.scalars import changed_text, similar
from crdkit.explore.plans import copies
from crdkit.explore.plans.samples import Samples, children
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.histories import (
    Deletion,
    ForegroundDeletion,
    LateDependency,
    ManualChange,
    NamespaceDeletion,
    PlannedHistory,
    RolloutRestart,
)
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.secrets import BINARY
from crdkit.explore.verdicts.reference import Reference
from crdkit.simulation.objects import uid_of

_NOT_RESTORED: Final = (keys.CLAIM, keys.VOLUME, keys.NAMESPACE, keys.CRD, keys.JOB, keys.REVISION)
"""The kinds that crdkit does not delete: their data or history cannot be restored, and a Job need not run twice."""
_CONTAINER: Final = SPEC / "template" / "spec" / "containers" / 0
_PREFERRED_FIELDS: Final = (
    _CONTAINER / "image",
    ROOT / "rules" / 0 / "verbs" / 0,
    ROOT / "subjects" / 0 / "name",
)
"""The fields to change by hand, if possible. An operator surely sets them, and no autoscaler is meant to."""


def plan(samples: Samples, reference: Reference) -> list[PlannedHistory]:
    """Return the histories of the check ``drift``. Changes and deletions come last, since they mostly find warnings."""
    step = reference.fullest_step()
    restorable = [key for key in children(reference, step) if key.group_kind not in _NOT_RESTORED]
    named = [key for key in restorable if not keys.is_pattern(key) and key.group_kind != keys.POD]
    deletions: list[PlannedHistory] = [Deletion(step, key) for key in restorable]
    changes: list[PlannedHistory] = []
    for key in named:
        random = {str(path[1]) for other, path in reference.masks.values if other == key and path[0] == "data"}
        if change := changed_field(reference.states[step].first(key), random):
            changes.append(ManualChange(step, key, *change))
        if change := _changed_setting(reference.states[step].first(key)):
            changes.append(ManualChange(step, key, *change))
    custom = frozenset(map(samples.stored_key, samples.custom))
    planned: list[PlannedHistory] = []
    if samples.can_be_repeated:
        planned += _before_the_samples(samples)
    planned += _foreground_deletion(custom, reference, step)
    if workloads := frozenset(key for key in named if keys.has_rollouts(reference.states[step].first(key))):
        planned.append(RolloutRestart(step, workloads, custom & reference.states[step].keys))
    return [*planned, *interleaved([changes, deletions])]


def _foreground_deletion(samples: frozenset[ObjectKey], reference: Reference, step: int) -> list[ForegroundDeletion]:
    """Return the deletion of the samples with ``--cascade=foreground``, if a child can make it last.

    That needs a child with ``blockOwnerDeletion`` and a fixed name, which crdkit holds with a finalizer, so that the
    operator has time to see the deletion.
    """
    state = reference.states[step]
    uids = {uid_of(state.first(key)) for key in samples & state.keys}
    for key in reversed(children(reference, step)):
        owners = items_at(state.first(key), "metadata", "ownerReferences")
        if not keys.is_pattern(key) and any(
            owner["uid"] in uids and owner.get("blockOwnerDeletion") for owner in owners
        ):
            return [ForegroundDeletion(step, samples, key)]
    return []


def _before_the_samples(samples: Samples) -> Iterator[PlannedHistory]:
    """Yield the histories that create the samples themselves: a late dependency, and the deletion of a namespace."""
    step = samples.last_step
    for dependency in (*samples.dependencies(), *samples.referenced()):
        yield LateDependency(step, samples.stored_key(dependency), dependency)
    if copy := copies.in_other_namespace(samples):
        yield NamespaceDeletion(step, copies.OTHER_NAMESPACE, *copy)


def _changed_setting(obj: JsonObject) -> tuple[FieldPath, JsonObject] | None:
    """Return the path of a workload's first variable or argument, and a copy of the workload with another value there.

    Return None if its first container has neither. This second change is tried because many operators repair only the
    image.
    """
    for path, value in paths.scalars(paths.get(obj, _CONTAINER), _CONTAINER):
        is_variable = path[-3] == "env" and path[-1] == "value"
        if is_variable or "args" in path:
            return path, paths.replace(obj, path, changed_text(value))
    return None


def changed_field(obj: JsonObject, skipped: set[str]) -> tuple[FieldPath, JsonObject] | None:
    """Return a field that a person might change in an object, and a copy of the object with that change.

    Return None if there is no such field. ``skipped`` has the keys of ``data`` to leave alone.
    """
    values = {
        path: value
        for path, value in paths.scalars(obj)
        if type(value) in (str, int) and not str(value).startswith(BINARY)
    }
    candidates = [path for path in _PREFERRED_FIELDS if path in values]
    candidates += [path for path in values if path[0] == "data" and path[1] not in skipped]
    if key_of(obj).group_kind == keys.SERVICE:  # Its other fields may be defaults, or the keys of ports.
        candidates += [path for path in values if path.is_within(SPEC / "selector")]
    else:
        candidates += [path for path in values if path[0] == "spec" and "selector" not in path]
    if not candidates:
        return None
    value = values[candidates[0]]
    changed = changed_text(value) if isinstance(value, str) else similar(value, Structural())[0]
    return candidates[0], paths.replace(obj, candidates[0], changed)
