"""Finds what is stuck: objects that wait for a finalizer, and workloads whose pods are not ready."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at, value_at
from crdkit.testing.traces.facts import Fact, described, histories, with_others, writer_of
from crdkit.testing.traces.reading import Change, Section

_STARTING_SECONDS: Final = 3.0
"""How long a pod may be starting without any fault, before it counts as stuck."""
_CLEANUP_SECONDS: Final = 0.5
"""Pods that are deleted within this time of each other have gone with their workload."""
_STARTING: Final = ("ContainerCreating", "PodInitializing")
_CONTAINERS: Final = ("initContainerStatuses", "containerStatuses")


class PodFault(NamedTuple):
    """Something that a pod's status says is wrong. The ``reason`` of any exit with a failure is ``Error``."""

    reason: str
    text: str
    container: str = ""
    restarts: int = 0


class _Finding(NamedTuple):
    """An object that is stuck. Those with the same ``cause`` share a fact, which has the ``text`` of the first."""

    subject: str
    cause: str
    text: str
    change: Change


def find(sections: Sequence[Section]) -> list[Fact]:
    """Return the facts about finalizers, and then those about workloads."""
    findings = [finding for section in sections for finding in _terminating(section)]
    findings += [finding for section in sections for finding in _Pods(section).unready()]
    result = []
    for group in grouped(findings, lambda finding: (finding.change.kind, finding.cause)).values():
        subject = with_others(group[0].subject, (finding.subject for finding in group))
        result.append(Fact(f"{subject}: {group[0].text}", group[0].change))
    return result


def _is_terminating(obj: JsonObject) -> bool:
    return bool(string_at(obj, "metadata", "deletionTimestamp"))


def _finalizers(obj: JsonObject) -> list[str]:
    return list(map(str, items_at(obj, "metadata", "finalizers")))


def _terminating(section: Section) -> Iterator[_Finding]:
    """Yield each finalizer that a deleted object still has at the end of a section, the oldest first."""
    waiting = []
    for history in histories(section):
        if _is_terminating(history[-1].object):
            deletions = [change for change in history if not _is_terminating(change.previous)]
            waiting.append((deletions[-1] if deletions else history[0], history))
    for deletion, history in sorted(waiting, key=lambda pair: pair[0].time):
        for finalizer in _finalizers(history[-1].object):
            text = f"the deletion has waited {section.end - deletion.time:.1f}s for the finalizer {finalizer}"
            additions = [change for change in history if finalizer in _finalizers(change.object)]
            additions = [change for change in additions if finalizer not in _finalizers(change.previous)]
            if author := writer_of(additions[-1]) if additions else _manager_of(finalizer, history[-1].object):
                text += f", added by {author}"
            yield _Finding(described(deletion), finalizer, text, deletion)


def _manager_of(finalizer: str, obj: JsonObject) -> str:
    """Return the field manager of a finalizer that is older than the trace, or the empty string."""
    for entry in items_at(obj, "metadata", "managedFields"):
        if f'v:"{finalizer}"' in mapping_at(entry, "fieldsV1", "f:metadata", "f:finalizers"):
            return string_at(entry, "manager")
    return ""


class _Pods:
    """The pods of a section, each as it was at the end or before its deletion. Tests clean up before they fail."""

    def __init__(self, section: Section) -> None:
        self._last: dict[str, Change] = {}
        """The last change of each pod before its deletion, by UID, in the order of their creation."""
        self._ends: dict[str, float] = {}
        self._end = section.end
        self._warnings: dict[str, str] = {}
        """The message of the last Warning Event about each UID."""
        self._owners: dict[str, JsonObject] = {}
        """The reference to the controller of each ReplicaSet, by UID."""
        for change in section.of_type(Change):
            self._add(change)

    def _add(self, change: Change) -> None:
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

    def unready(self) -> Iterator[_Finding]:
        """Yield each workload of which a pod was not ready, unless a later pod has replaced it and become ready."""
        findings: dict[str, dict[str, _Finding]] = {}
        for uid, change in self._last.items():
            workload = self._workload(change)
            earlier = findings.setdefault(workload, {})
            pod = change.object
            seconds = self._ends.get(uid, self._end) - change.time
            fault = next((fault.text for fault in faults_of(pod)), "")
            if _is_ready(pod):
                findings[workload] = {other: earlier[other] for other in earlier if not self._is_replaced(other, uid)}
            elif cause := fault or (seconds >= _STARTING_SECONDS and self._delay(uid, pod)):
                state = "a pod was not ready when it was deleted" if uid in self._ends else "a pod is not ready"
                earlier[uid] = _Finding(workload, cause, f"{state}: {cause}", change)
        return (list(by_pod.values())[-1] for by_pod in findings.values() if by_pod)

    def _is_replaced(self, uid: str, later_uid: str) -> bool:
        """Return whether a pod has failed, or was deleted well before a later pod of its workload."""
        if string_at(self._last[uid].object, "status", "phase") == "Failed":
            return True
        return self._ends.get(uid, math.inf) + _CLEANUP_SECONDS < self._ends.get(later_uid, math.inf)

    def _workload(self, change: Change) -> str:
        owner = _controller(change.object)
        owner = self._owners.get(string_at(owner, "uid")) or owner
        if not owner:
            return described(change)
        return f"{string_at(owner, 'kind')} {change.namespace}/{string_at(owner, 'name')}"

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
