"""Finds the objects that waited for a finalizer at the end, and the workloads with a pod that was not ready."""

import math
from collections.abc import Iterator
from functools import partial
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at, value_at
from crdkit.apiserver.trace.lines import ChangeLine
from crdkit.testing.traces.facts import Finding, Name, action_of, describe_subjects, program_of, without_values
from crdkit.testing.traces.index import Index

_STARTING_SECONDS: Final = 3.0
"""How long a pod may be starting without any fault, before it is listed."""
_CLEANUP_SECONDS: Final = 0.5
"""How long the deletions take with which a test cleans up, such as those of the pods of one workload."""
_STARTING: Final = ("ContainerCreating", "PodInitializing")
_CONTAINERS: Final = ("initContainerStatuses", "containerStatuses")


class PodFault(NamedTuple):
    """Something that a pod's status says is wrong. The ``reason`` of any exit with a failure is ``Error``."""

    reason: str
    text: str
    container: str = ""
    restarts: int = 0


def _is_terminating(obj: JsonObject) -> bool:
    return bool(string_at(obj, "metadata", "deletionTimestamp"))


def _finalizers(obj: JsonObject) -> list[str]:
    return list(map(str, items_at(obj, "metadata", "finalizers")))


def terminating(index: Index) -> Iterator[Finding]:
    """Yield each finalizer that a deleted object still has at the end of a section."""
    end = index.section.end
    for last in index.last_states():
        if not last.object_json.has(b'"deletionTimestamp"') or not _is_terminating(last.object):
            continue
        latest_first = index.histories.get(last.object_id, [])[::-1]
        deletion = next((change for change in latest_first if not _is_terminating(change.previous)), None)
        line = deletion or last
        duration = f" {end - deletion.time:.1f}s" if deletion else ""
        for finalizer in _finalizers(last.object):
            text = f"at {index.section.ending}, its deletion had waited{duration} for the finalizer {finalizer}"
            additions = (change for change in latest_first if finalizer not in _finalizers(change.previous))
            if addition := next(additions, None):
                text += f", added {_how_added(finalizer, addition)}"
            elif manager := _manager_of(finalizer, last.object):
                text += f", whose field manager is {manager}"
            describe = partial(describe_subjects, text)
            is_recent = end - line.time < _CLEANUP_SECONDS
            cause = last.kind, finalizer
            yield Finding(line, index.name_of(last), "finalizer", cause, describe, is_routine=is_recent, until=end)


def _how_added(finalizer: str, addition: ChangeLine) -> str:
    """Name the write that added a finalizer. One without a field manager may come from admission or the server."""
    program, action = program_of(addition), action_of(addition) or "write"
    if _manager_of(finalizer, addition.object):
        return f"by {program} ({action})"
    # An object with a hidden value has no field managers in a trace, so this must be true of the client's own too.
    return f"during the {action} by {program}"


def _manager_of(finalizer: str, obj: JsonObject) -> str:
    """Return the field manager of a finalizer, or the empty string."""
    for entry in items_at(obj, "metadata", "managedFields"):
        if f'v:"{finalizer}"' in mapping_at(entry, "fieldsV1", "f:metadata", "f:finalizers"):
            return string_at(entry, "manager")
    return ""


def unready(index: Index) -> Iterator[Finding]:
    """Yield each workload with a pod that was not ready at the end of a section, or when it was deleted."""
    return _Pods(index).unready()


class _Pods:
    """The pods of a section, each as it was at the end or before its deletion. Tests clean up before they fail."""

    def __init__(self, index: Index) -> None:
        self._last: dict[str, ChangeLine] = {}
        """The last change of each pod before its deletion, by UID, in the order of their creation."""
        self._ends: dict[str, float] = {}
        self._end = index.section.end
        self._ending = index.section.ending
        self._start = index.section.time
        self._warnings: dict[str, str] = {}
        """The message of the last Warning Event about each UID."""
        self._owners: dict[str, JsonObject] = {}
        """The reference to the controller of each ReplicaSet, by UID."""
        for change in (*index.section.unchanged, *index.changes):
            self._add(change)

    def _add(self, change: ChangeLine) -> None:
        if change.resource not in ("pods", "events", "replicasets"):
            return
        obj = change.object or change.previous
        uid = string_at(obj, "metadata", "uid")
        if change.resource == "pods" and not change.group:
            if change.object_json and not _is_terminating(obj):
                self._last[uid] = change
            else:
                self._ends.setdefault(uid, change.time)
        elif change.resource == "events" and obj.get("type") == "Warning" and obj.get("reason") != "NotSimulated":
            self._warnings[string_at(obj, "involvedObject", "uid")] = string_at(obj, "message")
        elif change.kind == "ReplicaSet":
            self._owners[uid] = _controller(obj)

    def unready(self) -> Iterator[Finding]:
        """Yield each pod that was not ready, and whether another one of its workload was ready after it."""
        ready_until: dict[Name, float] = {}
        ready_since: dict[Name, float] = {}
        others = []
        for uid, change in self._last.items():
            pod = change.object
            workload = self._workload(change, pod)
            if _is_ready(pod):
                ready_until[workload] = max(ready_until.get(workload, 0), self._ends.get(uid, math.inf))
                ready_since[workload] = max(ready_since.get(workload, 0), change.time)
            else:
                others.append((uid, change, pod, workload))
        for uid, change, pod, workload in others:
            until = self._ends.get(uid, self._end)
            has_lasted = until - max(change.time, self._start) >= _STARTING_SECONDS
            fault = next((fault.text for fault in faults_of(pod)), "")
            if not (cause := fault or (has_lasted and self._delay(uid, pod))):
                continue
            is_replaced = self._ends.get(uid, math.inf) + _CLEANUP_SECONDS < ready_until.get(workload, 0)
            if string_at(pod, "status", "phase") == "Failed":
                is_replaced |= change.time < ready_since.get(workload, 0)
            moment = "when it was deleted" if uid in self._ends else f"at {self._ending}"
            success = " (another was ready later)" if is_replaced else ""
            describe = partial(describe_subjects, f"a pod was not ready {moment}{success}: {cause}")
            key = workload.kind, moment, is_replaced, without_values(cause, workload.name)
            yield Finding(change, workload, "pod", key, describe, is_superseded=is_replaced, until=until)

    def _workload(self, change: ChangeLine, pod: JsonObject) -> Name:
        owner = _controller(pod)
        owner = self._owners.get(string_at(owner, "uid")) or owner
        if not owner:
            return Name(change.kind, change.namespace, change.name)
        return Name(string_at(owner, "kind"), change.namespace, string_at(owner, "name"))

    def _delay(self, uid: str, pod: JsonObject) -> str:
        """Return what a pod without a fault in its status waits for. One that nothing runs has no conditions."""
        conditions = items_at(pod, "status", "conditions")
        messages = [string_at(condition, "message") for condition in conditions if _has_status(condition, "False")]
        return self._warnings.get(uid) or next(filter(None, messages), "")


def _controller(obj: JsonObject) -> JsonObject:
    references = items_at(obj, "metadata", "ownerReferences")
    return next((reference for reference in references if value_at(reference, "controller") is True), {})


def _has_status(condition: JsonObject, status: str) -> bool:
    return string_at(condition, "status") == status


def _is_ready(pod: JsonObject) -> bool:
    conditions = items_at(pod, "status", "conditions")
    is_ready = any(string_at(item, "type") == "Ready" and _has_status(item, "True") for item in conditions)
    return is_ready or string_at(pod, "status", "phase") == "Succeeded"


def faults_of(pod: JsonObject) -> Iterator[PodFault]:
    """Yield the faults in the status of a pod: that of its scheduling, those of its containers, and its own."""
    for condition in items_at(pod, "status", "conditions"):
        if string_at(condition, "type") == "PodScheduled" and _has_status(condition, "False"):
            yield PodFault(string_at(condition, "reason"), _reason_and_message(condition))
    for container in (container for name in _CONTAINERS for container in items_at(pod, "status", name)):
        name = string_at(container, "name")
        restarts = value_at(container, "restartCount") or 0
        waiting = mapping_at(container, "state", "waiting")
        if string_at(waiting, "reason") not in ("", *_STARTING):
            yield PodFault(waiting["reason"], f"container {name}: {_reason_and_message(waiting)}", name, restarts)
        if code := mapping_at(container, "state", "terminated").get("exitCode"):
            yield PodFault("Error", f"container {name} exited with {code}", name, restarts)
    if text := _reason_and_message(mapping_at(pod, "status")):
        yield PodFault(string_at(pod, "status", "reason"), text)


def _reason_and_message(fields: JsonObject) -> str:
    return ": ".join(filter(None, (string_at(fields, "reason"), string_at(fields, "message"))))
