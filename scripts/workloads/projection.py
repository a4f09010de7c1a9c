"""Describes the state of a namespace as lines of text that are the same on every run."""

import json
import re
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

from scripts.workloads.client import Object, ObjectClient, dig, url

UID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
TIME = r"\d{4}-\d\d-\d\dT[\d:.]+Z"
SCHEDULED_MINUTE = r"(?<=-)\d{8}\b"  # in the name of a CronJob's Job
VARYING = re.compile(f"{UID}|{TIME}|{SCHEDULED_MINUTE}")
HASH_LABELS = ("pod-template-hash", "controller-revision-hash", "controller.kubernetes.io/hash")
REVISION = "deployment.kubernetes.io/revision"
# Which of these reasons an unfinished rollout is left with depends on a race.
SYNONYMS = {"NewReplicaSetCreated": "ReplicaSetUpdated", "FoundNewReplicaSet": "ReplicaSetUpdated"}


def words(fields: Object) -> str:
    """Format fields as ``key=value``, or ``key`` if true. Zero, false and empty count as absent."""

    def text(value: Any) -> str:
        return value if isinstance(value, str) else json.dumps(value, sort_keys=True, separators=(",", ":"))

    return " ".join(key if value is True else f"{key}={text(value)}" for key, value in fields.items() if value)


def conditions(item: Object) -> dict[str, str]:
    """Return the status and reason of each condition."""
    found = sorted(dig(item, "status.conditions", []), key=lambda condition: condition["type"])
    reasons = {c["type"]: SYNONYMS.get(c.get("reason"), c.get("reason")) for c in found}
    return {c["type"]: "/".join(filter(None, [c["status"], reasons[c["type"]]])) for c in found}


def owners(item: Object) -> str:
    """Return the kinds and names of an object's owners."""
    return ",".join(sorted(f"{o['kind']}/{o['name']}" for o in dig(item, "metadata.ownerReferences", [])))


def image(item: Object, prefix: str = "spec.template.spec") -> str:
    """Return the image of the first container."""
    return dig(item, f"{prefix}.containers.0.image")


def pod_fields(pod: Object) -> Object:
    """Describe a pod."""
    container = dig(pod, "status.containerStatuses.0", {})
    found = conditions(pod)
    return {
        "image": image(pod, "spec"),
        "node": dig(pod, "spec.nodeName"),
        "phase": dig(pod, "status.phase"),
        "ready": found.get("Ready", "").startswith("True"),
        "PodScheduled": found.get("PodScheduled", "").startswith("False") and found["PodScheduled"],
        "waiting": dig(container, "state.waiting.reason"),
        "exitCode": dig(container, "state.terminated.exitCode"),
        "restarted": dig(container, "restartCount", 0) > 0,
    }


def status_fields(item: Object) -> Object:
    """Describe the counters and conditions of a workload or a budget."""
    status = item.get("status", {})
    counters = {key: value for key, value in sorted(status.items()) if type(value) is int}
    return counters | {"observedGeneration": None} | conditions(item)


def stale(item: Object) -> Object:
    """Mark an object whose controller has not seen its latest spec."""
    return {"stale": dig(item, "status.observedGeneration") != item["metadata"].get("generation")}


def ports(entries: Iterable[Object] | None) -> str:
    """Format the ports of an EndpointSlice or an Endpoints subset."""
    return ",".join(sorted(f"{p.get('name', '')}:{p.get('port')}/{p.get('protocol')}" for p in entries or []))


def transitions(change: str, pod: Object) -> Iterator[str]:
    """Yield the milestones that a watch event shows a pod to have reached."""
    if change == "ADDED":
        yield "created"
    yield dig(pod, "status.phase")
    if pod_fields(pod)["ready"]:
        yield "ready"
    if change == "DELETED" or "deletionTimestamp" in pod["metadata"]:
        yield "deleted"


class Snapshot:
    """The objects of one namespace at one moment. Each kind is read when it is first needed."""

    def __init__(self, client: ObjectClient, namespace: str, created: set[tuple[str, str]], before: set[str]) -> None:
        self.client = client
        self.namespace = namespace
        self.created = created  # the kind and name of every object that the scenario created
        self.before = before  # the UIDs at the previous checkpoint
        self.lists: dict[str, list[Object]] = {}
        self.watched: list[Object] = []
        pods = client.request("GET", url("Pod", namespace))
        self.lists["Pod"], self.resource_version = pods["items"], pods["metadata"]["resourceVersion"]

    def items(self, kind: str) -> list[Object]:
        """Return the scenario's objects of a kind."""
        if kind == "Namespace":
            return list(filter(None, [self.client.find(url(kind, name=self.namespace))]))
        if kind not in self.lists:
            listing = self.client.request("GET", url(kind, self.namespace))
            self.lists[kind] = [item for item in listing["items"] if self.belongs(kind, item)]
        return self.lists[kind]

    def belongs(self, kind: str, item: Object) -> bool:
        """Return whether an object is the scenario's doing, as opposed to a part of the cluster."""
        if kind not in {"ConfigMap", "Node", "PersistentVolume", "Secret"}:
            return True
        claimed = dig(item, "spec.claimRef.namespace") == self.namespace
        return claimed or (kind, item["metadata"]["name"]) in self.created

    def uids(self) -> set[str]:
        """Return the UIDs of the objects that have been read."""
        return {item["metadata"]["uid"] for items in self.lists.values() for item in items}

    def project(self, checkpoint: Object, since: str) -> list[str]:
        """Return the lines of a checkpoint. Equal lines are counted."""
        groups = [list(self.describe(kind, dig(checkpoint, f"fields.{kind}", []))) for kind in checkpoint["compare"]]
        if "events" in checkpoint:
            groups.append(list(self.events(checkpoint["events"])))
        if "history" in checkpoint:
            groups.append(list(self.history(checkpoint["history"], since)))
        counted = [pair for group in groups for pair in sorted(Counter(self.mask(group)).items())]
        return [line if count == 1 else f"{line} (x{count})" for line, count in counted]

    def mask(self, lines: list[str]) -> Iterator[str]:
        """Replace random suffixes, hashes, pod addresses, UIDs and times."""
        names, hashes = {self.namespace: "$NAMESPACE"}, {}
        for item in [*self.watched, *(item for items in self.lists.values() for item in items)]:
            metadata = item["metadata"]
            name, prefix = metadata["name"], metadata.get("generateName")
            if prefix and len(name) == len(prefix) + 5:
                names[name] = prefix + "*"
            if address := dig(item, "status.podIP"):
                names[address] = f"ip({names.get(name, name)})"
            for label in HASH_LABELS:
                if value := metadata.get("labels", {}).get(label):
                    hashes[value.rpartition("-")[2]] = "*"
        for line in lines:
            named = re.sub(r"[\w.-]+", lambda word: names.get(word[0], word[0]), line)
            yield VARYING.sub("*", re.sub(r"\w{5,}", lambda word: hashes.get(word[0], word[0]), named))

    def describe(self, kind: str, paths: list[str]) -> Iterator[str]:
        """Yield a line for each object of a kind, with the values at some further paths."""
        if kind in {"Endpoints", "EndpointSlice"}:
            yield from self.endpoints() if kind == "Endpoints" else self.slices()
            return
        for item in self.items(kind):
            metadata = item["metadata"]
            fields = {"owner": owners(item)} | self.fields(kind, item)
            fields |= {path: conditions(item) if path == "conditions" else dig(item, path) for path in paths}
            fields["deleting"] = "deletionTimestamp" in metadata
            fields["kept"] = kind in {"Pod", "PersistentVolumeClaim"} and metadata["uid"] in self.before
            yield f"{kind} {metadata['name']} {words(fields)}".strip()

    def fields(self, kind: str, item: Object) -> Object:
        """Return what is compared of an object."""
        spec, status = item.get("spec", {}), item.get("status", {})
        match kind:
            case "Pod":
                return pod_fields(item)
            case "Deployment" | "ReplicaSet" | "ReplicationController":
                revision = dig(item, "metadata.annotations", {}).get(REVISION)
                wanted = {"revision": revision, "image": image(item), "desired": spec["replicas"]}
                return wanted | status_fields(item) | stale(item)
            case "StatefulSet":
                differ = status.get("currentRevision") != status.get("updateRevision")
                return status_fields(item) | {"revisionsDiffer": differ} | stale(item)
            case "DaemonSet" | "PodDisruptionBudget":
                return status_fields(item) | stale(item)
            case "HorizontalPodAutoscaler":  # The rest of the status depends on metrics.
                replicas = {"currentReplicas": status.get("currentReplicas")}
                return replicas | {"AbleToScale": conditions(item).get("AbleToScale")}
            case "ControllerRevision":
                return self.revision_fields(item)
            case "Job":
                keys = ("completedIndexes", "failedIndexes", "startTime", "completionTime")
                return status_fields(item) | {key: status.get(key) for key in keys}
            case "CronJob":
                return {"active": len(status.get("active", [])), "lastSuccessfulTime": status.get("lastSuccessfulTime")}
            case "PersistentVolumeClaim":
                binding = {"volume": spec.get("volumeName"), "capacity": dig(status, "capacity.storage")}
                return {"phase": status.get("phase"), "class": spec.get("storageClassName")} | binding
            case "PersistentVolume":
                return {"phase": status.get("phase"), "claim": dig(spec, "claimRef.name")}
            case "ResourceQuota":
                return {"hard": status.get("hard"), "used": status.get("used")}
            case "Namespace":
                return {"phase": status.get("phase")}
            case "Node":
                taints = ",".join(sorted(f"{taint['key']}:{taint['effect']}" for taint in spec.get("taints", [])))
                return {"ready": conditions(item).get("Ready", "").startswith("True"), "taints": taints}
        return {}

    def revision_fields(self, revision: Object) -> Object:
        """Describe a ControllerRevision, and what refers to it."""
        name = revision["metadata"]["name"]
        labels = [dig(pod, "metadata.labels.controller-revision-hash") for pod in self.items("Pod")]
        fields = {
            "revision": revision["revision"],
            "image": image(revision, "data.spec.template.spec"),
            "pods": sum(label in {name, name.rpartition("-")[2]} for label in labels),
        }
        for key in ("currentRevision", "updateRevision"):
            fields[key] = any(dig(item, f"status.{key}") == name for item in self.items("StatefulSet"))
        return fields

    def slices(self) -> Iterator[str]:
        """Yield a line for each endpoint. How endpoints are divided among slices is not compared."""
        services = set()
        for item in self.items("EndpointSlice"):
            labels = dig(item, "metadata.labels", {})
            head = f"EndpointSlice {labels.get('kubernetes.io/service-name')}"
            fields = {
                "owner": owners(item),
                "managedBy": labels.get("endpointslice.kubernetes.io/managed-by"),
                "headless": "service.kubernetes.io/headless" in labels,
            }
            services.add(f"{head} {words(fields)}")
            for endpoint in item.get("endpoints") or []:
                fields = {
                    "address": ",".join(endpoint["addresses"]),
                    "ports": ports(item.get("ports")),
                    "target": dig(endpoint, "targetRef.name"),
                    "node": endpoint.get("nodeName"),
                    "hostname": endpoint.get("hostname"),
                    "zone": endpoint.get("zone"),
                }
                yield f"{head} {words(fields | dict(sorted(endpoint.get('conditions', {}).items())))}"
        yield from services

    def endpoints(self) -> Iterator[str]:
        """Yield a line for each Endpoints object and for each of its addresses."""
        for item in self.items("Endpoints"):
            head = f"Endpoints {item['metadata']['name']}"
            yield head
            for subset in item.get("subsets", []):
                for key in ("addresses", "notReadyAddresses"):
                    for address in subset.get(key, []):
                        fields = {"address": address["ip"], "ports": ports(subset.get("ports"))}
                        fields |= {"hostname": address.get("hostname"), "ready": key == "addresses"}
                        yield f"{head} {words(fields)}"

    def events(self, reasons: list[str]) -> set[str]:
        """Return the kinds of object that have had an Event with each of some reasons."""
        found = (event for event in self.items("Event") if event.get("reason") in reasons)
        return {f"Event {e['reason']} type={e.get('type')} on={e['involvedObject'].get('kind')}" for e in found}

    def history(self, milestones: list[str], since: str) -> Iterator[str]:
        """Yield the order in which pods have reached some milestones after a resource version."""
        seen = set()
        for change, pod in self.client.watch("Pod", self.namespace, since, 1):
            self.watched.append(pod)
            uid = pod["metadata"]["uid"]
            for milestone in transitions(change, pod):
                earlier = uid in self.before and milestone != "deleted"
                if milestone in milestones and (uid, milestone) not in seen and not earlier:
                    seen.add((uid, milestone))
                    yield f"History {len(seen):02} {pod['metadata']['name']} image={image(pod, 'spec')} {milestone}"
