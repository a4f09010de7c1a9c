"""Builds the first pod that the controller of a workload would create.

See https://kubernetes.io/docs/concepts/workloads/controllers/.
"""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, items_at, value_at
from crdkit.checkers.manifests.parse.identity import GroupKind

CONTROLLERS: Final = {
    GroupKind("", "ReplicationController"): "replication-controller",
    GroupKind("apps", "DaemonSet"): "daemon-set-controller",
    GroupKind("apps", "Deployment"): "replicaset-controller",
    GroupKind("apps", "ReplicaSet"): "replicaset-controller",
    GroupKind("apps", "StatefulSet"): "statefulset-controller",
    GroupKind("batch", "CronJob"): "job-controller",
    GroupKind("batch", "Job"): "job-controller",
}
"""The kinds of workloads, each with the ServiceAccount in ``kube-system`` that creates its pods."""
USUAL_HASH: Final = "5d4f8b7c96"
"""A stand-in for the hash of a template, which has ten characters in three cases out of four."""
SHORT_HASH: Final = USUAL_HASH[:8]
"""Only one hash in 400 is shorter than this.

`pods` tries a rejected pod again with it. If that helps, the rejection depends on chance and is only a warning.
"""

# Fixed values take the place of random ones, so that messages are the same in every run.
_UID: Final = "00000000-0000-4000-8000-000000000000"
_NAME_SUFFIX: Final = "xxxxx"
_SCHEDULED_MINUTE: Final = 30_000_000
"""The minutes since 1970 that a CronJob appends to the name of a Job. Only its eight digits matter."""
_MAX_PREFIX_LENGTH: Final = 58
"""How many characters of a generateName the server uses."""
_MAX_NAME_LENGTH: Final = 253
_JOB_CONTROLLER: Final = "kubernetes.io/job-controller"
_JOB_INDEX: Final = "batch.kubernetes.io/job-completion-index"
_REVISION_LABEL: Final = "controller-revision-hash"
_DAEMON_TOLERATIONS: Final = {
    "not-ready": "NoExecute",
    "unreachable": "NoExecute",
    "disk-pressure": "NoSchedule",
    "memory-pressure": "NoSchedule",
    "pid-pressure": "NoSchedule",
    "unschedulable": "NoSchedule",
}
"""The tolerations that the DaemonSet controller adds to every pod, which a policy may reject."""


def template_path(kind: str) -> FieldPath:
    """Return the path of the pod template in a kind of workload."""
    if kind == "CronJob":
        return SPEC / "jobTemplate" / "spec" / "template"
    return SPEC / "template"


def is_idle(workload: JsonObject) -> bool:
    """Return whether a workload asks for no pods at present, or ``managedBy`` gives it to another controller.

    A rejected pod is then only a warning, since nothing would create that pod now.
    """
    spec = workload["spec"]
    if spec.get("suspend") or spec.get("paused") or spec.get("managedBy", _JOB_CONTROLLER) != _JOB_CONTROLLER:
        return True
    if workload["kind"] == "CronJob":
        return is_idle({"kind": "Job", "spec": spec["jobTemplate"]["spec"]})
    return 0 in (spec.get("replicas"), spec.get("parallelism"), spec.get("completions"))


def generated_name(prefix: str) -> str:
    """Return a name like those that the server generates for a ``generateName``, but always the same."""
    return prefix[:_MAX_PREFIX_LENGTH] + _NAME_SUFFIX


def first_pod(workload: JsonObject, template_hash: str = USUAL_HASH) -> JsonObject:
    """Return the first pod of a valid and defaulted workload. The pod is a copy, so the caller may change it."""
    kind = workload["kind"]
    name = workload["metadata"]["name"]
    pod: JsonObject = deep_copy(paths.get(workload, template_path(kind)))
    template_metadata = pod.get("metadata", {})
    pod["metadata"] = {
        "namespace": workload["metadata"]["namespace"],
        "labels": template_metadata.get("labels", {}),
        "annotations": template_metadata.get("annotations", {}),
        "finalizers": template_metadata.get("finalizers", []),
    }
    if kind == "Deployment":
        suffix = f"-{template_hash}"
        _set_owner(pod, "apps/v1", "ReplicaSet", name[: _MAX_NAME_LENGTH - len(suffix)] + suffix)
        pod["metadata"]["labels"]["pod-template-hash"] = template_hash
    elif kind == "CronJob":
        job_name = f"{name}-{_SCHEDULED_MINUTE}"
        _set_owner(pod, "batch/v1", "Job", job_name)
        _add_job_labels(pod, job_name)
        _add_job_fields(pod, job_name, workload["spec"]["jobTemplate"]["spec"])
    else:
        _set_owner(pod, workload["apiVersion"], kind, name)
    if kind == "Job":
        _add_job_fields(pod, name, workload["spec"])
    elif kind == "StatefulSet":
        _add_stateful_set_fields(pod, workload, template_hash)
    elif kind == "DaemonSet":
        _add_daemon_set_fields(pod, template_hash)
    pod["metadata"].setdefault("name", generated_name(pod["metadata"]["generateName"]))
    return {"apiVersion": "v1", "kind": "Pod"} | pod


def _set_owner(pod: JsonObject, api_version: str, kind: str, name: str) -> None:
    reference = {"apiVersion": api_version, "kind": kind, "name": name, "uid": _UID}
    pod["metadata"]["ownerReferences"] = [reference | {"controller": True, "blockOwnerDeletion": True}]
    pod["metadata"]["generateName"] = f"{name}-"


def _add_job_labels(pod: JsonObject, job_name: str) -> None:
    """Add the labels that the server puts into the template of a new Job."""
    for prefix in ("", "batch.kubernetes.io/"):
        pod["metadata"]["labels"].setdefault(f"{prefix}job-name", job_name)
        pod["metadata"]["labels"].setdefault(f"{prefix}controller-uid", _UID)


def _add_job_fields(pod: JsonObject, job_name: str, job_spec: JsonObject) -> None:
    """Add the finalizer that the Job controller gives every pod, and for an indexed Job the fields of index 0."""
    metadata = pod["metadata"]
    if "batch.kubernetes.io/job-tracking" not in metadata["finalizers"]:
        metadata["finalizers"].append("batch.kubernetes.io/job-tracking")
    if job_spec.get("completionMode") != "Indexed":
        return
    suffix = "-0-"
    metadata["generateName"] = job_name[: _MAX_PREFIX_LENGTH - len(suffix)] + suffix
    metadata["labels"][_JOB_INDEX] = "0"
    metadata["annotations"][_JOB_INDEX] = "0"
    if "backoffLimitPerIndex" in job_spec:
        metadata["annotations"]["batch.kubernetes.io/job-index-failure-count"] = "0"
    pod["spec"]["hostname"] = f"{job_name}-0"
    source = {"fieldRef": {"fieldPath": f"metadata.labels['{_JOB_INDEX}']"}}
    for container in (*items_at(pod, "spec", "initContainers"), *items_at(pod, "spec", "containers")):
        environment = container.setdefault("env", [])
        if all(variable["name"] != "JOB_COMPLETION_INDEX" for variable in environment):
            environment.append({"name": "JOB_COMPLETION_INDEX", "valueFrom": source})


def _add_stateful_set_fields(pod: JsonObject, stateful_set: JsonObject, template_hash: str) -> None:
    """Add the name, the labels, the host name and the claims that the pod with the first ordinal gets."""
    set_name = stateful_set["metadata"]["name"]
    ordinal = value_at(stateful_set, "spec", "ordinals", "start") or 0
    name = f"{set_name}-{ordinal}"
    pod["metadata"]["name"] = name
    pod["metadata"]["labels"] |= {
        "statefulset.kubernetes.io/pod-name": name,
        "apps.kubernetes.io/pod-index": str(ordinal),
        _REVISION_LABEL: f"{set_name}-{template_hash}",
    }
    pod["spec"]["hostname"] = name
    pod["spec"]["subdomain"] = stateful_set["spec"].get("serviceName", "")
    claims = {}
    for template in items_at(stateful_set, "spec", "volumeClaimTemplates"):
        claim = value_at(template, "metadata", "name") or ""
        claims[claim] = {"name": claim, "persistentVolumeClaim": {"claimName": f"{claim}-{name}"}}
    # The controller puts the claims first. Here they come last, so that errors have the indexes of the template.
    volumes = [claims.pop(volume["name"], volume) for volume in items_at(pod, "spec", "volumes")]
    pod["spec"]["volumes"] = [*volumes, *claims.values()]


def _add_daemon_set_fields(pod: JsonObject, template_hash: str) -> None:
    """Add the labels and tolerations of a DaemonSet's pod, and the affinity that binds it to one made-up node."""
    pod["metadata"]["labels"] |= {_REVISION_LABEL: template_hash, "pod-template-generation": "1"}
    spec = pod["spec"]
    effects = dict(_DAEMON_TOLERATIONS)
    if spec.get("hostNetwork"):
        effects["network-unavailable"] = "NoSchedule"
    tolerations = spec.setdefault("tolerations", [])
    for condition, effect in effects.items():
        toleration = {"key": f"node.kubernetes.io/{condition}", "operator": "Exists", "effect": effect}
        if toleration not in tolerations:
            tolerations.append(toleration)
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["node"]}]}
    node_affinity = spec.setdefault("affinity", {}).setdefault("nodeAffinity", {})
    node_affinity["requiredDuringSchedulingIgnoredDuringExecution"] = {"nodeSelectorTerms": [term]}


def assumed_classes(spec: JsonObject) -> Iterator[JsonObject]:
    """Yield stand-ins for the PriorityClass and the RuntimeClass that a pod names. They agree with the pod's spec."""
    if name := spec.get("priorityClassName"):
        yield {
            "apiVersion": "scheduling.k8s.io/v1",
            "kind": "PriorityClass",
            "metadata": {"name": name},
            "value": spec.get("priority", 0),
            "preemptionPolicy": spec.get("preemptionPolicy"),
        }
    if name := spec.get("runtimeClassName"):
        runtime_class = {"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": name}}
        runtime_class["handler"] = "assumed"
        if "overhead" in spec:
            runtime_class["overhead"] = {"podFixed": spec["overhead"]}
        yield runtime_class
