"""Reduces what a client sees of pods, workloads and Events to what does not vary between runs and nodes."""

import json
import re
from typing import Any

from scripts.workloads.client import Object

_ONLY_PRESENCE = {
    *("containerID", "imageID", "podIP", "hostIP", "observedGeneration"),
    *("startedAt", "finishedAt", "startTime", "completionTime"),
}
# The real node has one image under three names, and no cgroups.
_LEFT_OUT = {"podIPs", "hostIPs", "image", "resources", "allocatedResources", "user"}
_RUNTIME_REASONS = ("StartError", "RunContainerError")
"""The messages with these reasons are those of the container runtime."""
_IGNORED_EVENTS = {"MissingClusterDNS", "NotSimulated"}
_SUFFIX = "[bcdfghjklmnpqrstvwxz24-9]"
_MASKS = {
    r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}": "UID",
    r"\b(?!127\.)\d+\.\d+\.\d+\.\d+\b": "IP",
    rf"\bw(-{_SUFFIX}{{6,10}})?(-\d+)?-{_SUFFIX}{{5}}(?![a-z0-9])": "w-POD",
    rf"\bw-{_SUFFIX}{{6,10}}\b": "w-HASH",
    rf"kube-api-access-{_SUFFIX}{{5}}": "kube-api-access",
    r"(assigned \S+ to) [\w.-]+": r"\1 NODE",
    r"used: \d+, capacity: \d+": "used: N, capacity: N",
    r"back-off \w+ restarting": "back-off DELAY restarting",
}


def project_status(value: Any, key: str = "") -> Any:
    """Return a status, or its part at ``key``, without the values that vary."""
    if key in _ONLY_PRESENCE:
        return "set" if value else None
    if key == "restartCount":
        return "some" if value else None
    if key == "conditions":
        return {condition["type"]: _describe_condition(condition) for condition in value}
    if key == "volumeMounts":
        return [" ".join(f"{name}={field}" for name, field in sorted(mount.items())) for mount in value]
    if isinstance(value, list):
        return [project_status(item) for item in value]
    if not isinstance(value, dict):
        return value
    if value.get("reason") in _RUNTIME_REASONS:
        value = value | {"message": "set"}
    fields = {name: project_status(item, name) for name, item in value.items() if name not in _LEFT_OUT}
    return {name: item for name, item in fields.items() if item not in (None, {}, "")}


def _describe_condition(condition: Object) -> str:
    return " ".join(condition[field] for field in ("status", "reason", "message") if condition.get(field))


def project_events(events: list[Object]) -> list[str]:
    """Return a line for each Event about a pod."""
    lines = []
    for event in events:
        # The kubelet may try once more to mount a volume after it has stopped watching the volume's source.
        is_race = event["message"].endswith(" not registered")
        if event["involvedObject"]["kind"] == "Pod" and event["reason"] not in _IGNORED_EVENTS and not is_race:
            words = (event["type"], event["reason"], event["involvedObject"].get("fieldPath"), event["message"])
            lines.append(" ".join(filter(None, words)))
    return lines


def masked(value: Any, namespace: str) -> Any:
    """Return a JSON value with placeholders for the namespace, UIDs, addresses and generated names in its strings."""
    text = json.dumps(value).replace(namespace, "NS")
    for pattern, placeholder in _MASKS.items():
        text = re.sub(pattern, placeholder, text)
    return json.loads(text)
