"""The status transitions of a CRD, from creation to deletion.

Each function computes one write of kube-apiserver's CRD controllers, so that watchers see the same events. It returns
a shallow copy of the CRD, or None if there is nothing to write. ``now`` is an RFC 3339 timestamp.
"""

from collections.abc import Iterable
from typing import Final

from crdkit.apiextensions.crd.approval import approval_condition
from crdkit.apiextensions.crd.ca_bundle import has_valid_ca_bundle
from crdkit.apiextensions.crd.conditions import Condition, has_condition, with_conditions
from crdkit.apiextensions.crd.names import accept_names
from crdkit.apimachinery.meta.conditions import find_condition, is_true
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

CLEANUP_FINALIZER: Final = "customresourcecleanup.apiextensions.k8s.io"
"""The finalizer that keeps a deleted CRD until its custom resources are gone."""

_COMPLETED: Final = Condition("Terminating", "False", "InstanceDeletionCompleted", "removed all instances")
_NEVER_ESTABLISHED: Final = Condition("Terminating", "False", "NeverEstablished", "resource was never established")


def next_status(crd: JsonObject, group: Iterable[JsonObject], now: str, kube: KubeVersion) -> JsonObject | None:
    """Return a copy of the CRD with its next status change, such as names accepted or established.

    Store the result and call this again, until it returns None because the status is up to date. ``group`` holds the
    stored CRDs of the same API group, including this one.
    """
    return (
        accept_names(crd, group, now, kube)
        or _set_condition(crd, _established_condition(crd), now)
        or _set_condition(crd, approval_condition(crd), now)
        or _update_non_structural(crd, now, kube)
    )


def _set_condition(crd: JsonObject, condition: Condition | None, now: str) -> JsonObject | None:
    return None if condition is None or has_condition(crd, condition) else with_conditions(crd, condition, now=now)


def _established_condition(crd: JsonObject) -> Condition | None:
    if not is_true(crd, "NamesAccepted") or is_true(crd, "Established"):
        return None
    if not has_valid_ca_bundle(crd["spec"].get("conversion")):
        return Condition("Established", "False", "InvalidCABundle", "The conversion webhook CABundle is invalid")
    return Condition("Established", "True", "InitialNamesAccepted", "the initial names have been accepted")


def _update_non_structural(crd: JsonObject, now: str, kube: KubeVersion) -> JsonObject | None:
    from crdkit.apiextensions.crd.non_structural import NON_STRUCTURAL, non_structural_condition  # noqa: PLC0415 (start-up time)

    condition = non_structural_condition(crd, kube)
    if condition is None and find_condition(crd, NON_STRUCTURAL):
        remaining = [entry for entry in crd["status"]["conditions"] if entry["type"] != NON_STRUCTURAL]
        return {**crd, "status": {**crd["status"], "conditions": remaining}}
    return _set_condition(crd, condition, now)


def _terminating(reason: str, message: str) -> Condition:
    return Condition("Terminating", "True", reason, message)


def mark_for_deletion(crd: JsonObject, now: str) -> JsonObject:
    """Handle the first DELETE of a CRD: set its deletionTimestamp, cleanup finalizer and Terminating condition."""
    metadata = {**crd["metadata"], "deletionTimestamp": now}
    finalizers = metadata.get("finalizers") or []
    if CLEANUP_FINALIZER not in finalizers:
        metadata["finalizers"] = [*finalizers, CLEANUP_FINALIZER]
    message = "CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon"
    return with_conditions({**crd, "metadata": metadata}, _terminating("InstanceDeletionPending", message), now=now)


def needs_cleanup(crd: JsonObject) -> bool:
    """Return whether a CRD is being deleted and still waits for the deletion of its custom resources."""
    metadata = crd["metadata"]
    return bool(metadata.get("deletionTimestamp")) and CLEANUP_FINALIZER in (metadata.get("finalizers") or ())


def begin_cleanup(crd: JsonObject, now: str) -> JsonObject | None:
    """Return a copy of a deleted CRD whose status says that its custom resources are being deleted.

    Returns None if the status already says so.
    """
    condition = _terminating("InstanceDeletionInProgress", "CustomResource deletion is in progress")
    return _set_condition(crd, condition, now)


def fail_cleanup(crd: JsonObject, now: str, message: str) -> JsonObject | None:
    """Return a copy of a deleted CRD whose status says that deleting its custom resources failed.

    Returns None if the status already says so.
    """
    return _set_condition(crd, _terminating("InstanceDeletionFailed", message), now)


def await_cleanup(crd: JsonObject, now: str, cause: str) -> JsonObject | None:
    """Return a copy of a deleted CRD whose status says that custom resources remain, typically due to finalizers.

    Returns None if the status already says so.
    """
    message = f"could not confirm zero CustomResources remaining: {cause}"
    return _set_condition(crd, _terminating("InstanceDeletionCheck", message), now)


def finish_cleanup(crd: JsonObject, now: str) -> JsonObject:
    """Return a copy of a deleted CRD without its cleanup finalizer, marked as having no custom resources left."""
    condition = _COMPLETED if is_true(crd, "Established") else _NEVER_ESTABLISHED
    metadata = dict(crd["metadata"])
    if finalizers := [name for name in metadata.pop("finalizers", None) or () if name != CLEANUP_FINALIZER]:
        metadata["finalizers"] = finalizers
    return with_conditions({**crd, "metadata": metadata}, condition, now=now)
