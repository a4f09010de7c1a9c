"""The exemptions for whole objects that may stay, go or be replaced."""

from __future__ import annotations

from typing import Final

from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.quantity import parse_quantity
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.identity import GroupKind
from crdkit.explore.traces import keys
from crdkit.explore.traces.histories import Deletion
from crdkit.explore.traces.output import signature_of
from crdkit.explore.traces.trace import Phase
from crdkit.explore.verdicts.differences import Difference, Rule, has_copy
from crdkit.explore.verdicts.exemptions.context import Context
from crdkit.simulation.objects import is_deleted, labels_of, uid_of

WITH_DATA: Final = (keys.CLAIM, keys.VOLUME, keys.NAMESPACE)
"""The kinds whose deletion loses data. That of a Secret shows in its values."""
_KEPT: Final = (
    keys.CLAIM,
    keys.VOLUME,
    keys.SECRET,
    GroupKind("cert-manager.io", "Certificate"),
    GroupKind("cert-manager.io", "CertificateRequest"),
    GroupKind("cert-manager.io", "Issuer"),
)
_NEVER_DUE_TO_JOBS: Final = (
    Rule.CRASH,
    Rule.WEBHOOK_FAILED,
    Rule.STEP_FAILED,
    Rule.STEP_REJECTED,
    Rule.REJECTED_WRITE,
)
REQUESTED_SIZE: Final = ("spec", "resources", "requests", "storage")
_CAPACITIES: Final = (("status", "capacity", "storage"), ("spec", "capacity", "storage"))


def is_exit_to_retry(difference: Difference, context: Context) -> bool:
    """Return whether the operator has exited, without a panic, in the step in which it has met the fault."""
    comparison = context.comparison
    earlier = comparison.trace.steps[: comparison.position]
    return difference.rule is Rule.EXITED and not any(step.phase is Phase.FAULT for step in earlier)


def is_finding_of_reference(difference: Difference, context: Context) -> bool:
    """Return whether a reference has the same panic, or violates the same invariant with the same kind of object."""
    comparison = context.comparison
    if comparison.trace.history.check == "reference":
        return False
    if difference.key is None:
        return difference.rule is Rule.CRASH and signature_of(difference.detail) in comparison.reference.panics
    return (difference.rule, difference.key.group_kind) in comparison.reference.violations


def is_revision_history(difference: Difference, context: Context) -> bool:
    """Return whether ControllerRevisions differ, while the run has at least one."""
    return difference.is_about(keys.REVISION) and bool(context.comparison.actual.of_kind(keys.REVISION))


def is_kept_data(difference: Difference, context: Context) -> bool:
    """Return whether an object with data is left, or one with credentials that may still be needed."""
    comparison = context.comparison
    if difference.rule is Rule.LEFTOVER:
        has_data = bool(comparison.actual.of_kind(keys.CLAIM))
        return difference.is_about(keys.CLAIM, keys.VOLUME) or (has_data and difference.is_about(keys.SECRET))
    if difference.rule is not Rule.EXTRA or difference.key is None:
        return False
    is_duplicate = difference.key in comparison.expected.objects and not difference.is_about(keys.CLAIM, keys.VOLUME)
    return comparison.is_change and difference.is_about(*_KEPT) and not is_duplicate


def is_finished_job(difference: Difference, context: Context) -> bool:
    """Return whether a Job that has finished is left, or has not been run again, after a change."""
    comparison = context.comparison
    if not (comparison.is_change and difference.is_about(keys.JOB)) or difference.key is None:
        return False
    if difference.rule not in (Rule.EXTRA, Rule.DIFFERENT):
        return False
    return all(map(_has_finished, comparison.actual.objects.get(difference.key, ())))


def is_due_to_running_job(difference: Difference, context: Context) -> bool:
    """Return whether a difference could go away once the Jobs that are kept running have finished."""
    comparison = context.comparison
    key = difference.key
    if not comparison.running_jobs or difference.rule in _NEVER_DUE_TO_JOBS:
        return False
    if key is None:
        return True
    if key not in comparison.running_jobs:
        return not (_is_lost(difference, context) or _is_orphaned_pod(difference, context))
    if difference.rule is Rule.DIFFERENT:  # With random names, the old Job may be running beside the right one.
        jobs = comparison.actual.fields(key)
        has_old_job = len(jobs) > len(comparison.expected.fields(key))
        return has_old_job and any(job.get(difference.path) == difference.expected for job in jobs)
    return difference.rule is Rule.EXTRA  # The Job is deleted when it finishes.


def _is_lost(difference: Difference, context: Context) -> bool:
    """Return whether a step has replaced an object or a value, or deleted wanted data, that would outlive the Jobs."""
    comparison = context.comparison
    remaining = {uid_of(obj) for obj in comparison.actual.snapshot.objects if not is_deleted(obj)}
    before = comparison.previous.objects.get(difference.key, []) if difference.key else []
    lasting = [obj for obj in before if not is_deleted(obj) and not _is_collected_with_jobs(obj, remaining)]
    if difference.rule in (Rule.MISSING, Rule.TERMINATING):
        is_wanted_data = difference.is_about(*WITH_DATA) and difference.key in comparison.expected.objects
        return is_wanted_data and any(uid_of(obj) not in remaining for obj in lasting)
    return bool(lasting) and difference.rule in (Rule.RECREATED, Rule.REGENERATED)


def _is_collected_with_jobs(obj: JsonObject, remaining: set[str]) -> bool:
    """Return whether an object has only Jobs as its owners, none of which has one of the ``remaining`` UIDs."""
    owners = obj["metadata"].get("ownerReferences", ())
    return bool(owners) and all(owner["kind"] == "Job" and owner["uid"] not in remaining for owner in owners)


def _is_orphaned_pod(difference: Difference, context: Context) -> bool:
    """Return whether a difference is about a pod that has stayed after the deletion of its Job."""
    if difference.rule is not Rule.EXTRA or not difference.is_about(keys.POD):
        return False
    return keys.JOB_NAME_LABEL in labels_of(context.comparison.actual.first(difference.key))


def _has_finished(job: JsonObject) -> bool:
    return is_true(job, "Complete") or is_true(job, "Failed")


def is_replaced_object(difference: Difference, context: Context) -> bool:
    """Return whether an object without data has been replaced after a change."""
    return difference.rule is Rule.RECREATED and context.comparison.is_change and not difference.is_about(*WITH_DATA)


def is_immutable_claim_template(difference: Difference, context: Context) -> bool:
    """Return whether the size in a claim template differs, while claims exist and none of them is too small."""
    if "volumeClaimTemplates" not in difference.path or difference.path[-4:] != REQUESTED_SIZE:
        return False
    comparison = context.comparison
    if not (comparison.is_change and difference.expected and difference.actual):
        return False
    for other in comparison.differences:
        if other.is_about(keys.CLAIM) and other.path == REQUESTED_SIZE and not _is_larger(other):
            return False
    return bool(comparison.actual.of_kind(keys.CLAIM))


def is_claim_that_cannot_shrink(difference: Difference, context: Context) -> bool:
    """Return whether a difference is due to a claim that has kept a size which is larger than the expected one."""
    comparison = context.comparison
    if not (comparison.is_change and difference.is_about(keys.CLAIM, keys.VOLUME)):
        return False
    if difference.rule is Rule.REJECTED_WRITE:
        sizes = [other for other in comparison.differences if other.key == difference.key]
        return any(other.path == REQUESTED_SIZE and _is_larger(other) for other in sizes)
    is_kept = comparison.previous.value(difference.key, difference.path) == difference.actual
    return difference.path in (REQUESTED_SIZE, *_CAPACITIES) and is_kept and _is_larger(difference)


def _is_larger(difference: Difference) -> bool:
    if difference.actual is None or difference.expected is None:
        return False
    actual, expected = (parse_quantity(value.strip('"')) for value in (difference.actual, difference.expected))
    return actual.compare(expected) > 0


def is_after_deleted_secret(difference: Difference, context: Context) -> bool:
    """Return whether a random value of a deleted Secret, or a copy of it, is new or disagrees with its copies."""
    comparison = context.comparison
    history = comparison.trace.history
    if not isinstance(history, Deletion) or difference.rule not in (Rule.REGENERATED, Rule.INCONSISTENT):
        return False
    if history.key.group_kind != keys.SECRET:
        return False
    value = comparison.previous.value(difference.key, difference.path) or ""
    lost = [comparison.previous.value(key, path) for key, path in comparison.actual.masks.values if key == history.key]
    return difference.key == history.key or any(has_copy(value, original) for original in lost if original)


def is_skipped_work(difference: Difference, context: Context) -> bool:
    """Return whether a missing object is only a leftover of work that the operator has skipped while it was down.

    That is a claim, or an object that the reference keeps after the deletion of a sample and that no sample owns.
    """
    comparison = context.comparison
    skipped = next((step.index for step in comparison.trace.steps if step.phase is Phase.DOWN), 0)
    if difference.rule is not Rule.MISSING or not skipped:
        return False
    earlier, before, after = comparison.reference.states[skipped - 1 : skipped + 2]
    if difference.key not in before.keys - earlier.keys:
        return False
    if difference.is_about(keys.CLAIM):
        return True
    deleted = [before.first(key) for key in before.keys if key not in after.objects]
    obj = after.first(difference.key)
    owners = after.owners(obj) if obj else []
    if any(keys.is_custom(keys.key_of(owner)) for owner in owners):
        return False
    return not _has_owner([obj, *owners][-1]) and not all(map(_has_owner, deleted))


def _has_owner(obj: JsonObject) -> bool:
    return "ownerReferences" in obj.get("metadata", ())


def is_installed_manifest(difference: Difference, context: Context) -> bool:
    """Return whether, after an upgrade, an object from the manifests differs that the operator has not written."""
    comparison = context.comparison
    if comparison.step.phase is not Phase.UPGRADE or difference.key is None or difference.rule is Rule.UNUSABLE:
        return False
    if difference.key._replace(namespace="") not in context.installed:
        return False
    requests = [request for step in comparison.trace.steps for request in step.requests]
    is_written = any(request.key == difference.key and (request.changed or request.is_rejected) for request in requests)
    return difference.rule is Rule.RESTARTED or not is_written
