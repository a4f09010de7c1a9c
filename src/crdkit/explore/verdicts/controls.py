"""The controls, which must hold before a difference is blamed on the operator.

A control is a run that lacks the one thing which a history tests: the fresh create of an edited sample, the copy of
the samples while it is alone, a plain name, or another edit.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.traces import keys
from crdkit.explore.traces.fields import READY_STATUS, changed_paths
from crdkit.explore.traces.histories import Edit, History, Neighbor, Renaming
from crdkit.explore.traces.keys import describe, key_of
from crdkit.explore.traces.output import describe_line, is_api_race, signature_of_message
from crdkit.explore.traces.requests import rejections
from crdkit.explore.traces.trace import Phase, StepTrace, Trace
from crdkit.explore.verdicts import activity
from crdkit.explore.verdicts.comparison import Comparison, TraceStates
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.exemptions.context import Context
from crdkit.explore.verdicts.exemptions.objects import REQUESTED_SIZE
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import State
from crdkit.simulation.objects import controller_of, is_deleted, is_ready, labels_of, name_of

_RESIZE_ERRORS: Final = ("can not be less than", "must support resize")
"""How the API server rejects a smaller claim, and a larger one whose StorageClass cannot expand."""


def group_of(history: History) -> str:
    """Return what the histories that can be each other's control have in common, or "" if a history needs none."""
    if isinstance(history, Edit | Renaming):
        return f"{history.check}:{history.sample.group_kind}"
    return ""


def learn(trace: Trace, reference: Reference) -> bool:
    """Add what a trace shows as a control to `Reference.controls`. Return whether that is anything new."""
    group = group_of(trace.history)
    positions = [index for index, step in enumerate(trace.steps) if step.phase in (Phase.EDIT, Phase.EXTERNAL_CHANGE)]
    if not (group and positions) or trace.steps[positions[0]].failure:
        return False
    comparison = Comparison(TraceStates(trace, reference.masks), positions[0], reference)
    known = reference.controls.get(group, {})
    if comparison.step.phase is Phase.EDIT:
        kinds = {
            key.group_kind
            for key in comparison.previous.keys
            if key.group_kind not in known and _follows_edit(key, comparison)
        }
        is_sound = bool(kinds) and not _unsound_fresh_create(comparison)
    else:
        kinds = comparison.expected.counts().keys() - known.keys()
        is_sound = bool(kinds) and not comparison.expected.counts() - comparison.actual.counts()
    if is_sound:
        reference.controls[group] = known | dict.fromkeys(sorted(kinds), trace.history.id)
    return is_sound


def effective_edit(difference: Difference, comparison: Comparison) -> str:
    """Return the ID of an edit which shows that the operator is meant to carry out the one with a difference, or "".

    For a field of a child, that edit must have changed a child of the same kind.
    """
    edits = comparison.reference.controls.get(group_of(comparison.trace.history), {})
    if difference.key and difference.path and difference.key != comparison.sample:
        return edits.get(difference.key.group_kind, "")
    return next(iter(edits.values()), "")


def _follows_edit(key: ObjectKey, comparison: Comparison) -> bool:
    """Return whether an edit has deleted a child, or changed one of its fields, as the fresh create suggests."""
    wanted = comparison.expected
    actual = comparison.actual
    if key not in wanted.objects or key not in actual.objects:
        return key not in wanted.objects and key not in actual.objects
    if key == comparison.sample or actual.objects[key] == comparison.previous.objects[key]:
        return False
    for path in changed_paths(comparison.previous.fields(key)[0], wanted.fields(key)[0]):
        is_incidental = path[0] == "status" or (key, path) in actual.masks.values
        if not is_incidental and actual.value(key, path) == wanted.value(key, path):
            return True
    return False


def chosen_name(comparison: Comparison, neighbor: Neighbor) -> str:
    """Return a string in the spec of a neighbor after which a shared child with a difference is named, or ""."""
    kinds = {key_of(obj).group_kind for obj in neighbor.custom_resources}
    alone = comparison.states.steps[neighbor.step]
    shared = [found.key for found in comparison.differences if found.key and found.key in alone.objects]
    names = [key.name for key in shared if key.group_kind not in kinds]
    for obj in neighbor.custom_resources:
        for _, value in paths.scalars(obj.get("spec")):
            is_prefix = any(f"{name}-".startswith(f"{value}-") for name in names)
            if isinstance(value, str) and value != name_of(obj) and is_prefix:
                return value
    return ""


def why_incomparable(context: Context) -> str:
    """Return why the remaining differences of a step may be due to what the history has asked for, or ""."""
    comparison = context.comparison
    if context.has(Rule.CRASH, Rule.WEBHOOK_FAILED, Rule.UNHANDLED_VALUE):
        return ""
    if comparison.step.phase not in (Phase.EDIT, Phase.UNDO):
        return unsound_copy(comparison.states, comparison.reference)
    is_damaged = comparison.step.phase is Phase.UNDO and context.has(Rule.MISSING, Rule.RECREATED, Rule.REGENERATED)
    if not is_damaged and (problem := _unsound_fresh_create(comparison)):
        return f"the edit may be invalid, since in a fresh create {problem}"
    if problem := _blocked_rollout(context):
        return f"the edit keeps pods from becoming ready: {problem}"
    return _rejected_resize(comparison)


def unsound_copy(states: TraceStates, reference: Reference) -> str:
    """Return why a neighbor does not work even while it is alone, or "" if it does or the history has none."""
    history = states.trace.history
    if not isinstance(history, Neighbor) or len(states.steps) <= history.step + 1:
        return ""
    if _lacks_most_children(states.steps[history.step], states.trace.steps[1 : history.step + 1], reference):
        return "the copy of the samples lacks most children even while it is alone"
    return ""


def _unsound_fresh_create(comparison: Comparison) -> str:
    """Return how the fresh create of the edited sample is less sound than that of the sample, or ""."""
    reference = comparison.reference
    fresh = comparison.states.fresh
    steps = comparison.trace.fresh[1:]
    for request in rejections(request for step in steps for request in step.requests):
        if request.is_write and request.target not in reference.rejected and request.key not in fresh.objects:
            return f'the server rejects "{request.target}": {request.message}'
    for place, line in activity.exceptions(steps, reference.ignore).items():
        if place not in reference.exceptions and not is_api_race(line.exception):
            return f"the operator throws {activity.describe_exception(line)}"
    for _, handler in fresh.unfinished_handlers():
        return f"the kopf handler {handler} fails"
    before = comparison.states.steps[min(comparison.step.index, comparison.position)]
    return "" if before.keys <= fresh.keys else _sign_of_failure(comparison, before)


def _sign_of_failure(comparison: Comparison, before: State) -> str:
    """Return why the objects that a fresh create lacks are not just those of a feature that is turned off, or ""."""
    reference = comparison.reference
    fresh = comparison.states.fresh
    steps = comparison.trace.fresh[1:]
    has_created = any(request.is_create for step in steps for request in step.requests)
    if not has_created or _lacks_most_children(fresh, steps, reference):
        return "most children are missing"
    was_ready = before.value(comparison.sample, READY_STATUS) == '"True"'
    if was_ready and fresh.value(comparison.sample, READY_STATUS) == '"False"':
        return "objects are missing, and the condition Ready is False"
    for message in steps[-1].messages:
        if message.is_event and signature_of_message(message) not in reference.messages:
            return f'objects are missing, and an Event says "{message.text}"'
    if comparison.step.index in reference.timeout_steps:  # Otherwise it may log an error in time anyway.
        for error in activity.persistent_errors(steps[-1], reference.errors):
            return f"the operator keeps logging {describe_line(error)}"
    return ""


def _lacks_most_children(state: State, steps: Sequence[StepTrace], reference: Reference) -> bool:
    """Return whether some steps have created less than half of the kinds that the same steps of a reference have."""
    usual = reference.states[len(steps)].created_by(reference.traces[0].steps[1 : len(steps) + 1])
    kinds = {key.group_kind for key in usual}
    return 2 * len(kinds & {key.group_kind for key in state.created_by(steps)}) < len(kinds)


def _rejected_resize(comparison: Comparison) -> str:
    """Return the rejection of a write that gives a claim the size which the edit asks for, or ""."""
    for request in rejections(comparison.step.requests):
        has_other_size = any(found.place[1:] == (request.key, REQUESTED_SIZE) for found in comparison.differences)
        if not has_other_size:
            continue
        is_unbound = string_at(comparison.actual.first(request.key), "status", "phase") == "Pending"
        if is_unbound or any(text in request.message for text in _RESIZE_ERRORS):
            return f"the cluster cannot resize {describe(request.key)} as the edit asks: {request.message}"
    return ""


def _blocked_rollout(context: Context) -> str:
    """Return the pod that cannot start because of the edit, and so holds up the operator or a rolling update."""
    comparison = context.comparison
    if context.has(Rule.REJECTED_WRITE):
        return ""
    usual = len(_stuck_pods(comparison.reference.states[comparison.step.index]))
    in_fresh = _stuck_pods(comparison.states.fresh)
    if len(in_fresh) <= usual:
        return ""
    if comparison.step.phase is Phase.UNDO:
        for pod in comparison.actual.pending_pods():
            if _awaits_manual_deletion(pod, context):
                return f"Kubernetes does not replace {describe(key_of(pod))}, which never started"
        return ""
    in_run = _stuck_pods(comparison.actual)
    if len(in_run) > usual:
        return in_run[0]
    # The edit has not reached a pod. That counts, unless only the fresh create is held up.
    if all(difference.rule is Rule.EXTRA or difference.is_in_status for difference in context.remaining):
        return f"in the fresh create, {in_fresh[0]}"
    return ""


def _stuck_pods(state: State) -> list[str]:
    """Describe the pods that have not started or are not ready, and the workloads that lack some of theirs."""
    descriptions = [f"{describe(key_of(pod))} cannot start" for pod in state.pending_pods()]
    for pod in state.of_kind(keys.POD):
        if pod["status"].get("phase") == "Running" and not (is_ready(pod) or is_deleted(pod)):
            descriptions.append(f"{describe(key_of(pod))} does not become ready")
    return descriptions + [f"{describe(key)} lacks pods" for key in state.workloads_without_pods()]


def _awaits_manual_deletion(pod: JsonObject, context: Context) -> bool:
    """Return whether a pod has an old revision of a StatefulSet whose template has been restored.

    See "Forced rollback" on the page "StatefulSets" of the Kubernetes documentation.
    """
    key = ObjectKey(keys.STATEFUL_SET, key_of(pod).namespace, controller_of(pod).get("name", ""))
    stateful_set = context.comparison.actual.first(key)
    if string_at(stateful_set, "spec", "updateStrategy", "type") != "RollingUpdate":
        return False
    is_restored = not any(difference.key == key and "template" in difference.path for difference in context.remaining)
    revision = labels_of(pod).get("controller-revision-hash")
    return is_restored and revision != string_at(stateful_set, "status", "updateRevision")
