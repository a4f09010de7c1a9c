"""The columns of ``kubectl get pods``, of which Ready, Status and Restarts summarize the container statuses."""

from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.conditions import find_condition, is_true
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.registry.strategy import FieldGetter
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, TableColumn, build_table, column
from crdkit.apiserver.registry.tables.durations import elapsed
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.core.pod.compute import is_sidecar
from crdkit.apiserver.resources.core.pod.conditions import is_finished

_NONE: Final = "<none>"
_COMPLETED: Final = {"Succeeded": "The pod has completed successfully.", "Failed": "The pod failed."}


def pod_table(kube: KubeVersion) -> Table:
    """Return the columns of ``kubectl get pods``."""
    table = build_table(
        NAME_COLUMN,
        column("Ready", "The number of ready containers and sidecars, and their total.", _ready),
        column("Status", "A summary of the pod's phase and the states of its containers.", partial(_status, kube)),
        column("Restarts", "The number of container restarts, and the time since the last one.", _restarts),
        AGE_COLUMN,
        _wide("IP", "The pod's primary IP address.", string_field("status.podIP")),
        _wide("Node", "The node that the pod is assigned to.", string_field("spec.nodeName")),
        _wide(
            "Nominated Node", "The node where the pod is preempting others.", string_field("status.nominatedNodeName")
        ),
        _wide("Readiness Gates", "The number of passing readiness gates, and their total.", _readiness_gates),
    )
    return replace(table, conditions=_row_conditions)


def _wide(name: str, description: str, cell: FieldGetter) -> TableColumn:
    return column(name, description, lambda pod: cell(pod) or _NONE, wide=True)


def _row_conditions(pod: JsonObject) -> list[JsonObject]:
    if (phase := pod["status"].get("phase")) not in _COMPLETED:
        return []
    return [{"type": "Completed", "status": "True", "reason": phase, "message": _COMPLETED[phase]}]


def _sidecar_names(pod: JsonObject) -> set[str]:
    return {container["name"] for container in pod["spec"].get("initContainers", ()) if is_sidecar(container)}


class _Progress(NamedTuple):
    """A pod's init, sidecar and regular container statuses, grouped for the columns of ``kubectl get pods``.

    ``blocked`` means that an init container has not succeeded yet, or a sidecar has not started. The list of
    ``regular`` containers is empty until the pod is initialized.
    """

    init: list[JsonObject]
    """The init containers up to and including the first unfinished one."""
    blocked: bool
    initialized: bool
    sidecars: list[JsonObject]
    regular: list[JsonObject]


def _progress(pod: JsonObject) -> _Progress:
    sidecars, init, blocked = _sidecar_names(pod), [], False
    for item in pod["status"].get("initContainerStatuses", ()):
        init.append(item)
        if blocked := _exit_code(item) != 0 and not (item["name"] in sidecars and item.get("started")):
            break
    initialized = not blocked or is_true(pod, "Initialized")
    regular = pod["status"].get("containerStatuses", []) if initialized else []
    return _Progress(init, blocked, initialized, [item for item in init if item["name"] in sidecars], regular)


def _exit_code(item: JsonObject) -> Json:
    return item["state"].get("terminated", {}).get("exitCode")


def _reason(item: JsonObject) -> str:
    """Return why a container is waiting or terminated, such as ``CrashLoopBackOff`` or ``ExitCode:1``, or else "".

    ``item`` is the container's status.
    """
    if terminated := item["state"].get("terminated"):
        code = f"Signal:{terminated['signal']}" if "signal" in terminated else f"ExitCode:{terminated['exitCode']}"
        return str(terminated.get("reason", code))
    return str(item["state"].get("waiting", {}).get("reason", ""))


def _is_serving(item: JsonObject) -> bool:
    return item["ready"] and "running" in item["state"] and not _reason(item)


def _ready(pod: JsonObject) -> str:
    progress = _progress(pod)
    sidecars = sum(1 for item in progress.sidecars if item["ready"] and item.get("started") and _exit_code(item) != 0)
    total = len(pod["spec"]["containers"]) + len(_sidecar_names(pod))
    return f"{sidecars + sum(map(_is_serving, progress.regular))}/{total}"


def _status(kube: KubeVersion, pod: JsonObject) -> str:
    status, progress = pod["status"], _progress(pod)
    if "deletionTimestamp" in pod["metadata"]:
        if status.get("reason") == "NodeLost":
            return "Unknown"
        if not is_finished(pod):
            return "Terminating"
    if reason := _container_summary(pod, progress.regular, kube):
        return reason
    if progress.blocked:
        if (reason := _reason(progress.init[-1])) in ("", "PodInitializing"):
            reason = f"{len(progress.init) - 1}/{len(pod['spec'].get('initContainers', ()))}"
        return f"Init:{reason}"
    if find_condition(pod, "PodScheduled").get("reason") == "SchedulingGated":
        return "SchedulingGated"
    return str(status.get("reason") or status.get("phase", ""))


def _container_summary(pod: JsonObject, statuses: list[JsonObject], kube: KubeVersion) -> str:
    """Summarize a pod's container ``statuses`` for the Status column of ``kubectl get pods``.

    The result is normally the reason of the first waiting or terminated container, such as ``CrashLoopBackOff``, or
    "" if there is none. ``Completed`` is not returned while another container is running and ready.
    """
    reason = next(filter(None, map(_reason, statuses)), "")
    if reason != "Completed":
        return reason
    serving = any(map(_is_serving, statuses))
    if serving and is_true(pod, "Ready"):
        return "Running"
    if (failed := list(filter(_exit_code, statuses))) and kube.has(Feature.FAILED_CONTAINER_STATUS):
        return _reason(failed[0])
    return "NotReady" if serving else reason


def _restarts(pod: JsonObject) -> str:
    progress = _progress(pod)
    statuses = progress.sidecars + progress.regular if progress.initialized else progress.init
    count = sum(item["restartCount"] for item in statuses)
    latest = max((item["lastState"].get("terminated", {}).get("finishedAt") or "" for item in statuses), default="")
    return f"{count} ({elapsed(latest)} ago)" if count and latest else str(count)


def _readiness_gates(pod: JsonObject) -> str:
    gates = pod["spec"].get("readinessGates", ())
    passing = {item["type"] for item in pod["status"].get("conditions", ()) if item["status"] == "True"}
    return f"{sum(gate['conditionType'] in passing for gate in gates)}/{len(gates)}" if gates else ""
