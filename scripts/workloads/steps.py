"""Carries out the steps of a scenario, other than its checkpoints."""

import contextlib
import time
import uuid
from collections.abc import Callable
from typing import Any

from scripts.workloads.client import API_VERSIONS, CLUSTER_SCOPED, ApiError, Object, ObjectClient, dig, url
from scripts.workloads.projection import REVISION, owners, pod_fields, words

FATE = "crdkit/simulate"
WORKLOADS = ("DaemonSet", "Deployment", "Job", "ReplicaSet", "ReplicationController", "StatefulSet")
TEMPLATE_PATHS = {"Pod": [], "CronJob": ["spec", "jobTemplate", "spec", "template"]}
TEMPLATE_PATHS |= {kind: ["spec", "template"] for kind in WORKLOADS}
ACTIONS = ("create", "apply", "patch", "fate", "delete", "evict", "rollback", "sleep")
OPTIONS = {"pod", "subresource", "refused"}
PATIENCE = 6  # seconds to wait for something that should happen at once


class Failure(Exception):
    """The server did not do what the scenario expects."""


def merged(base: Any, override: Any) -> Any:
    """Merge two values recursively. Anything but a mapping is replaced."""
    if not (isinstance(base, dict) and isinstance(override, dict)):
        return override
    return base | {key: merged(base.get(key), value) for key, value in override.items()}


def template(kind: str, pod: Object) -> Object:
    """Expand the ``pod`` shorthand into the part of an object that holds its pod template."""
    spec = dict(pod)
    metadata = {key: spec.pop(key) for key in ("labels", "annotations", "finalizers") if key in spec}
    if "fate" in spec:
        metadata = merged(metadata, {"annotations": {FATE: spec.pop("fate")}})
    container = spec.pop("container", {}) | ({"image": spec.pop("image")} if "image" in spec else {})
    if container:
        spec["containers"] = [{"name": "main"} | container]
    body = {"metadata": metadata, "spec": spec}
    for key in reversed(TEMPLATE_PATHS[kind]):
        body = {key: body}
    return body


def manifest(kind: str, name: str, fields: Object, pod: Object) -> Object:
    """Complete an object with the defaults of a scenario."""
    body: Object = {"apiVersion": API_VERSIONS[kind], "kind": kind, "metadata": {"name": name}}
    labels = pod.get("labels", {"app": name})
    if kind in {"Job", "CronJob"}:
        pod = {"restartPolicy": "Never"} | pod
    elif kind in WORKLOADS:
        body["spec"] = {"selector": labels if kind == "ReplicationController" else {"matchLabels": labels}}
    elif kind == "PersistentVolumeClaim":
        body["spec"] = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    elif kind == "PersistentVolume":
        body["spec"] = {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/data"}}
    elif kind == "Node":
        body["metadata"]["labels"] = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux"}
    if kind in TEMPLATE_PATHS:
        body = merged(body, template(kind, {"image": "app:1", "labels": labels} | pod))
    return merged(body, fields)


def action(step: Object) -> str:
    """Return the key that says what a step does."""
    return next(iter(step))


def touches_cluster(step: Object) -> bool:
    """Return whether a step changes something that other scenarios could notice."""
    target = step[action(step)]
    return isinstance(target, str) and target.partition("/")[0] in CLUSTER_SCOPED - {"Namespace"}


def until(probe: Callable[[], Any], problem: str) -> Any:
    """Return the first true result of a function."""
    deadline = time.monotonic() + PATIENCE
    while not (result := probe()):
        if time.monotonic() > deadline:
            raise Failure(problem)
        time.sleep(0.1)
    return result


class Stage:
    """The namespace of one scenario, and the objects that the scenario has created."""

    def __init__(self, client: ObjectClient) -> None:
        self.client = client
        self.namespace = f"scenario-{uuid.uuid4().hex[:10]}"
        self.created: set[tuple[str, str]] = set()

    def open(self) -> None:
        """Create the namespace, and wait until pods can be created in it."""
        self.client.request("POST", url("Namespace"), manifest("Namespace", self.namespace, {}, {}))
        until(lambda: self.client.find(self.url("ServiceAccount", "default")), "no default ServiceAccount")

    def close(self) -> None:
        """Delete the namespace. What could affect a later scenario goes at once."""
        for kind in ("Namespace", "Pod", "PersistentVolumeClaim"):
            self.discard(self.url(kind))
        paths = [self.url(kind, name) for kind, name in self.created if kind in CLUSTER_SCOPED]
        if not paths:
            return
        volumes = self.client.request("GET", url("PersistentVolume"))["items"]
        claimed = [volume for volume in volumes if dig(volume, "spec.claimRef.namespace") == self.namespace]
        paths += [self.url("PersistentVolume", volume["metadata"]["name"]) for volume in claimed]
        for path in paths:
            self.discard(path)
            with contextlib.suppress(ApiError):
                self.client.patch(path, {"metadata": {"finalizers": None}}, "merge")
        until(lambda: not any(map(self.client.find, paths)), "cluster-scoped objects remain")

    def discard(self, path: str) -> None:
        """Delete an object or a collection, if it is still there."""
        with contextlib.suppress(ApiError):
            self.client.request("DELETE", path, {"gracePeriodSeconds": 0})

    def url(self, kind: str, name: str = "", subresource: str = "", **query: Any) -> str:
        """Return a path within the namespace. The kind Namespace stands for the namespace itself."""
        return url(kind, self.namespace, self.namespace if kind == "Namespace" else name, subresource, **query)

    def perform(self, step: Object) -> None:
        """Carry out a step on each of its targets."""
        verb = action(step)
        if verb not in ACTIONS:
            raise Failure(f"unknown step {verb}")
        if verb == "sleep":
            time.sleep(step[verb])
            return
        for kind, name in self.targets(step[verb]):
            try:
                getattr(self, verb)(kind, name, step)
            except ApiError as error:
                if error.code != step.get("refused"):
                    raise Failure(str(error)) from error
            else:
                if "refused" in step:
                    raise Failure(f"accepted, but should be rejected with {step['refused']}")

    def targets(self, target: str | Object) -> list[tuple[str, str]]:
        """Return the kind and name of the objects that ``Kind/name`` or a choice of pods stands for."""
        if isinstance(target, str):
            kind, _, name = target.partition("/")
            return [(kind, name)]
        wanted, count = set(target.get("where", "").split()), target.get("count")

        def pick() -> list[tuple[str, str]]:
            pods = self.client.request("GET", self.url("Pod", labelSelector=target["pods"]))["items"]
            pods = [pod for pod in pods if ("deletionTimestamp" in pod["metadata"]) == ("deleting" in wanted)]
            matching = [pod for pod in pods if wanted <= {"deleting", *words(pod_fields(pod)).split()}]
            found = [("Pod", pod["metadata"]["name"]) for pod in matching]
            return sorted(found)[:count] if len(found) >= (count or 1) else []

        return until(pick, "too few such pods")

    def create(self, kind: str, name: str, step: Object) -> None:
        """Create an object."""
        self.created.add((kind, name))
        self.client.request("POST", self.url(kind), manifest(kind, name, self.fields(step), step.get("pod", {})))

    def apply(self, kind: str, name: str, step: Object) -> None:
        """Create or update an object with server-side apply."""
        self.created.add((kind, name))
        body = manifest(kind, name, self.fields(step), step.get("pod", {}))
        self.client.patch(self.url(kind, name, fieldManager="scenario", force="true"), body, "apply")

    def patch(self, kind: str, name: str, step: Object) -> None:
        """Send a strategic merge patch."""
        body = merged(template(kind, step["pod"]) if "pod" in step else {}, self.fields(step))
        self.client.patch(self.url(kind, name, step.get("subresource", "")), body)

    def fate(self, kind: str, name: str, step: Object) -> None:
        """Set the annotation that chooses what becomes of a pod."""
        self.client.patch(self.url(kind, name), {"metadata": {"annotations": {FATE: step["to"]}}})

    def delete(self, kind: str, name: str, step: Object) -> None:
        """Delete an object, as kubectl does unless the step says otherwise."""
        options = {"propagationPolicy": step.get("propagation", "Background")}
        self.client.request("DELETE", self.url(kind, name), options)

    def evict(self, kind: str, name: str, _step: Object) -> None:
        """Ask for the eviction of a pod."""
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        self.client.request("POST", self.url(kind, name, "eviction"), eviction)

    def rollback(self, kind: str, name: str, step: Object) -> None:
        """Restore the template of an earlier revision, as ``kubectl rollout undo --to-revision`` does."""
        history = self.url("ReplicaSet" if kind == "Deployment" else "ControllerRevision")
        for item in self.client.request("GET", history)["items"]:
            revision = item.get("revision") or int(dig(item, "metadata.annotations", {}).get(REVISION, 0))
            if owners(item) != f"{kind}/{name}" or revision != step["to"]:
                continue
            if kind == "Deployment":
                restored = item["spec"]["template"]
                restored["metadata"]["labels"].pop("pod-template-hash", None)
                replace = {"op": "replace", "path": "/spec/template", "value": restored}
                self.client.patch(self.url(kind, name), [replace], "json")
            else:
                self.client.patch(self.url(kind, name), item["data"])
            return
        raise Failure(f"there is no revision {step['to']}")

    @staticmethod
    def fields(step: Object) -> Object:
        """Return the keys of a step that are fields of its object."""
        return {key: value for key, value in step.items() if key != action(step) and key not in OPTIONS}
