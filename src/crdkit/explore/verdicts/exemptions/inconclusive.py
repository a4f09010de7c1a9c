"""The exemptions that make a step inconclusive, since something keeps it from being compared.

Each function returns the evidence, or an empty string if the exemption does not apply.
"""

from __future__ import annotations

import json
from datetime import UTC, datetime
from typing import Final

from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.traces import keys
from crdkit.explore.traces.fields import READY_STATUS
from crdkit.explore.traces.keys import describe, key_of
from crdkit.explore.traces.output import logged_errors, summarize
from crdkit.explore.traces.requests import rejections
from crdkit.explore.traces.trace import Phase
from crdkit.explore.verdicts.activity import persistent_errors
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.exemptions.context import Context
from crdkit.explore.verdicts.state import State
from crdkit.simulation.objects import annotations_of, controller_of, is_deleted, is_ready, labels_of

_STREAMS: Final = ("exec", "portforward", "proxy")
_NETWORK_ERRORS: Final = (
    "dial tcp",
    "dial udp",
    "failure in name resolution",
    "Name or service not known",
    "Cannot connect to",
    "Connection refused",
    "Server disconnected",
)
"""How Go, the C library and aiohttp say that a connection could not be made, or was closed at once."""
_ALWAYS_COUNTED: Final = (Rule.CRASH, Rule.WEBHOOK_FAILED)


def failing_fresh_create(context: Context) -> str:
    """Return why the operator cannot create the edited sample even from scratch."""
    comparison = context.comparison
    if comparison.step.phase is not Phase.EDIT or _has(context, *_ALWAYS_COUNTED):
        return ""
    fresh = comparison.states.fresh
    requests = [request for step in comparison.trace.fresh[1:] for request in step.requests]
    for request in rejections(requests):
        is_new = request.target not in comparison.reference.rejected
        if request.is_write and is_new and request.key not in fresh.objects:
            return f'the server rejects "{request.target}": {request.message}'
    for _, handler in fresh.unfinished_handlers():
        return f"the kopf handler {handler} fails"
    if comparison.previous.keys <= fresh.keys:
        return ""
    # The fresh create lacks objects. That is right if the edit turns a feature off, so more evidence is needed.
    if not any(request.code == 201 for request in requests):
        return "it creates nothing"
    was_ready = comparison.previous.value(comparison.sample, READY_STATUS) == '"True"'
    if was_ready and fresh.value(comparison.sample, READY_STATUS) == '"False"':
        return "it lacks objects, and its condition Ready is False"
    if _has_timeout_reference(comparison):
        for error in persistent_errors(comparison.trace.fresh[-1], comparison.reference.errors):
            return f"it keeps logging {summarize(error)}"
    return ""


def blocked_rollout(context: Context) -> str:
    """Return the pod that cannot start because of the edit, and so holds up the operator or a rolling update."""
    comparison = context.comparison
    if comparison.step.phase not in (Phase.EDIT, Phase.UNDO) or _has(context, *_ALWAYS_COUNTED, Rule.REJECTED_WRITE):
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


def needed_application(context: Context) -> str:
    """Return the operator's failure to reach a pod, of a sort that no fresh install has in the same time."""
    comparison = context.comparison
    if not comparison.is_change or _has(context, *_ALWAYS_COUNTED, Rule.REJECTED_WRITE, Rule.NOT_RESTORED):
        return ""
    for request in rejections(comparison.step.requests):
        if request.target.subresource in _STREAMS and request.target not in comparison.reference.rejected:
            return f'"{request.target}" fails: {request.message}'
    if not _has_timeout_reference(comparison):
        return ""
    usual = set(comparison.reference.errors)
    for step in comparison.trace.fresh:
        usual.update(logged_errors(step.output))
    errors = persistent_errors(comparison.step, usual)
    if _has(context, Rule.UNFINISHED):  # kopf retries only once a minute, but its record shows that the error lasts.
        logged = logged_errors(comparison.step.output)
        errors = [lines[-1].text for signature, lines in logged.items() if signature not in usual]
    for error in errors:
        if any(text in error for text in _NETWORK_ERRORS):
            return summarize(error)
    return ""


def pending_retry(context: Context) -> str:
    """Return a kopf handler that has failed after a fault, and whose first retry is due after the recovery timeout."""
    comparison = context.comparison
    step = comparison.step
    if step.phase is not Phase.FAULT or not step.timed_out:
        return ""
    has_duplicate = any(
        found.rule is Rule.EXTRA and found.key in comparison.expected.objects for found in context.remaining
    )
    if has_duplicate or _has(context, *_ALWAYS_COUNTED, Rule.RECREATED, Rule.REGENERATED):
        return ""  # A retry would not undo these.
    for key, handler in comparison.actual.unfinished_handlers():
        due = _first_retry_time(annotations_of(comparison.actual.first(key))[handler])
        if due > comparison.trace.start_time + step.ended:
            return f"the kopf handler {handler} has not been retried yet; raise --recovery-timeout"
    return ""


def _first_retry_time(progress: str) -> float:
    """Return the Unix time in kopf's record of a handler that has failed once, or 0 for any other annotation."""
    try:
        record = json.loads(progress)
        due = datetime.fromisoformat(record["delayed"])
        has_failed_once = record["retries"] == 1
    except (ValueError, LookupError, TypeError):  # Without a time that can be read, the differences count.
        return 0
    if not has_failed_once:
        return 0
    return due.replace(tzinfo=due.tzinfo or UTC).timestamp()


def declined_in_status(context: Context) -> str:
    """Return the field in which the operator reports on an edit that it leaves undone, until the edit is undone."""
    comparison = context.comparison
    if comparison.step.phase is not Phase.EDIT or comparison.trace.steps[-1].phase is not Phase.UNDO:
        return ""
    if _has(context, *_ALWAYS_COUNTED):
        return ""
    writes = [request for request in comparison.step.requests if request.is_write and request.key != comparison.sample]
    wrong = {difference.key for difference in context.remaining} - {comparison.sample}
    if not wrong or any(request.changed or request.is_rejected for request in writes):
        return ""
    for difference in comparison.differences:
        if difference.key == comparison.sample and _is_report(difference, comparison):
            return f"{format_path(difference.path)} is {difference.actual}"
    return ""


def _is_report(difference: Difference, comparison: Comparison) -> bool:
    """Return whether a text in the status is unlike any fresh install's, and goes away when the edit is undone."""
    is_text = (difference.actual or "").startswith('"') and difference.path[-1:] != ("observedGeneration",)
    if not (difference.is_in_status and is_text and comparison.is_new_value(difference)):
        return False
    before = comparison.previous.value(difference.key, difference.path)
    return comparison.states.steps[-1].value(difference.key, difference.path) == before


def rewritten_spec(context: Context) -> str:
    """Return a field of the sample's spec that the operator or a webhook has written differently in the two runs."""
    if _has(context, *_ALWAYS_COUNTED, Rule.REJECTED_WRITE):
        return ""
    for difference in context.remaining:
        if difference.key == context.comparison.sample and difference.path[:1] == ("spec",):
            return f"{format_path(difference.path)}: {difference.detail}"
    return ""


def _has(context: Context, *rules: Rule) -> bool:
    return any(difference.rule in rules for difference in context.remaining)


def _has_timeout_reference(comparison: Comparison) -> bool:
    """Return whether it is known which errors the operator logs in time even without a change."""
    return comparison.step.index in comparison.reference.timeout_steps
