"""Takes pods through their lives on a cluster, and compares what a client sees with a real kubelet's recording."""

import argparse
import difflib
import json
import sys
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from scripts.node.projection import masked, project_events, project_status
from scripts.support import ROOT
from scripts.workloads.client import API_VERSIONS, ApiError, Object, ObjectClient, dig, url

DIRECTORY = ROOT / "tests/node/scenarios"
SLACK_SECONDS = 20
"""How much longer than the real kubelet a cluster may take to reach a recorded state."""
_TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
_FINALIZER = "example.com/keep"


class Scenario(NamedTuple):
    """One entry of a topic's ``file``, and what its checks saw on the real node."""

    file: Path
    document: Object
    recording: list[Object] | None

    @property
    def name(self) -> str:
        """The topic and the name."""
        return f"{self.file.stem}/{self.document['name']}"


def load() -> Iterator[Scenario]:
    """Yield all scenarios."""
    for file in sorted(DIRECTORY.glob("*.yaml")):
        if not file.name.endswith(".expect.yaml"):
            recordings = _recordings_of(file)
            for document in yaml.safe_load(file.read_text()):
                yield Scenario(file, document, recordings.get(document["name"]))


def _recordings_of(file: Path) -> dict[str, list[Object]]:
    path = file.with_suffix(".expect.yaml")
    return yaml.safe_load(path.read_text()) if path.exists() else {}


def _save(scenario: Scenario, seen: list[Object]) -> None:
    recordings = _recordings_of(scenario.file) | {scenario.document["name"]: seen}
    text = "# Written by run.py --record.\n" + yaml.safe_dump(recordings, width=1000)
    scenario.file.with_suffix(".expect.yaml").write_text(text)


def pod_spec(spec: Object) -> Object:
    """Return the spec of a pod for its shorthand, in which ``sh`` is a container's script and the image is busybox."""
    spec = {"terminationGracePeriodSeconds": 2} | spec
    for field in spec.keys() & {"initContainers", "containers"}:
        spec[field] = [_container(f"{field[0]}{index}", given) for index, given in enumerate(spec[field])]
    return spec


def _container(name: str, given: Object) -> Object:
    container = {"name": name, "image": "busybox:1"} | given
    if "sh" in container:
        container["command"] = ["sh", "-c", container.pop("sh")]
    return container


class Stage:
    """The namespace in which one scenario runs. Its subject is the pod ``p``, or the workload ``w`` with its pods."""

    def __init__(self, client: ObjectClient, document: Object) -> None:
        self._client = client
        self._document = document
        self._kind = document.get("workload", {}).get("kind", "Pod")
        self.namespace = f"node-{uuid.uuid4().hex[:8]}"

    def open(self) -> None:
        """Create the namespace, the scenario's ``objects`` and its subject."""
        self._client.request("POST", url("Namespace"), {"metadata": {"name": self.namespace}})
        for kind, name in (("ServiceAccount", "default"), ("ConfigMap", "kube-root-ca.crt")):
            while self._client.find(url(kind, self.namespace, name)) is None:
                time.sleep(0.2)
        for obj in (*self._document.get("objects", ()), self._subject()):
            self._create(obj)

    def close(self) -> None:
        """Delete the namespace."""
        if self._kind == "Pod" and self._client.find(url("Pod", self.namespace, "p")):
            self._client.patch(url("Pod", self.namespace, "p"), {"metadata": {"finalizers": None}})
        self._client.request("DELETE", url("Namespace", name=self.namespace))

    def _subject(self) -> Object:
        spec = pod_spec(self._document["pod"])
        if "nodeName" in spec:
            spec["nodeName"] = self._client.request("GET", url("Node"))["items"][0]["metadata"]["name"]
        metadata = self._document.get("metadata", {})
        if self._kind == "Pod":
            return {"kind": "Pod", "metadata": {"name": "p", "finalizers": [_FINALIZER]} | metadata, "spec": spec}
        labels = {"app": "w"}
        fields = {"template": {"metadata": {"labels": labels} | metadata, "spec": spec}}
        if self._kind != "Job":
            fields["selector"] = {"matchLabels": labels}
        workload = self._document["workload"]
        return {"kind": self._kind, "metadata": {"name": "w"}, "spec": fields | workload.get("spec", {})}

    def _create(self, obj: Object) -> None:
        self._client.request("POST", url(obj["kind"], self.namespace), {"apiVersion": API_VERSIONS[obj["kind"]]} | obj)

    def perform(self, step: Object) -> None:
        """Carry out a step other than a check."""
        subject = url(self._kind, self.namespace, "p" if self._kind == "Pod" else "w", step.get("subresource", ""))
        if "create" in step:
            self._create(step["create"])
        elif "patch" in step:
            self._client.patch(subject, step["patch"])
        elif "delete" in step:
            self._client.request("DELETE", subject, step["delete"])
        elif "evict" in step:
            name = self._pods()[0]["metadata"]["name"]
            eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
            self._client.request("POST", url("Pod", self.namespace, name, "eviction"), eviction)
        else:
            time.sleep(step["sleep"])

    def _pods(self) -> list[Object]:
        return self._client.request("GET", url("Pod", self.namespace))["items"]

    def observe(self, check: Object) -> Object:
        """Return what a check sees now."""
        pods = self._observe_pods()
        if "only" in check:
            pods = [{path: dig(pod, path) for path in check["only"]} for pod in pods]
        seen: Object = {"pods": sorted(masked(pods, self.namespace), key=lambda pod: json.dumps(pod, sort_keys=True))}
        if self._kind != "Pod":
            workload = self._client.request("GET", url(self._kind, self.namespace, "w"))
            seen["workload"] = project_status(workload["status"])
        if "log" in check:
            code, text = self._get(f"{url('Pod', self.namespace, 'p', 'log')}?{check['log']}", "*/*")
            seen["log"] = text if code == 200 else f"{code} {json.loads(text)['message']}"
        if check.get("events", True):
            events = project_events(self._client.request("GET", url("Event", self.namespace))["items"])
            seen["events"] = sorted(set(masked(events, self.namespace)))
        return masked(seen, self.namespace)

    def _observe_pods(self) -> list[Object]:
        """Return the status of each pod, and its columns Ready and Status in kubectl."""
        _, text = self._get(url("Pod", self.namespace, includeObject="Object"), _TABLE)
        return [
            {"kubectl": " ".join(row["cells"][1:3]), "status": project_status(row["object"]["status"])}
            for row in json.loads(text)["rows"]
        ]

    def _get(self, path: str, accept: str) -> tuple[int, str]:
        with self._client.http.stream(path, {"Accept": accept}) as response:
            return response.status, response.read().decode()


def play(client: ObjectClient, scenario: Scenario, *, record: bool = False) -> list[Object]:
    """Run a scenario, and return what each of its checks has seen.

    A check comes no earlier than on the real node, so that it cannot match a state that does not last.
    """
    stage = Stage(client, scenario.document)
    seen: list[Object] = []
    with closing(client), closing(stage):
        stage.open()
        for step in scenario.document["steps"]:
            if "after" not in step:
                stage.perform(step)
                continue
            time.sleep(step["after"])
            deadline = time.monotonic() + SLACK_SECONDS
            actual = stage.observe(step)
            while not record and actual != dig(scenario.recording, str(len(seen))) and time.monotonic() < deadline:
                time.sleep(0.5)
                actual = stage.observe(step)
            seen.append(actual)
    return seen


def difference(recorded: Any, seen: Any) -> str:
    """Return the lines in which what a scenario has seen (+) differs from its recording (-)."""
    texts = [yaml.safe_dump(checks, width=1000).splitlines() for checks in (recorded, seen)]
    return "\n".join(list(difflib.unified_diff(*texts, lineterm="", n=1))[2:])


def main() -> int:
    """Record or compare the chosen scenarios."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--kubeconfig", type=Path, required=True)
    parser.add_argument("--only", default="", help="comma-separated beginnings of TOPIC/NAME")
    parser.add_argument("--jobs", type=int, default=4, help="how many scenarios run at a time (default: 4)")
    parser.add_argument("--record", action="store_true", help="write the recordings instead of comparing")
    arguments = parser.parse_args()
    chosen = [scenario for scenario in load() if scenario.name.startswith(tuple(arguments.only.split(",")))]
    if not chosen:
        parser.error("no scenario matches")
    client = ObjectClient(arguments.kubeconfig)
    passed = 0
    with ThreadPoolExecutor(arguments.jobs) as pool:
        runs = [pool.submit(play, client, scenario, record=arguments.record) for scenario in chosen]
        for scenario, run in zip(chosen, runs, strict=True):
            try:
                seen = run.result()
            except ApiError as error:
                print(f"FAIL {scenario.name}: {error}")
                continue
            if arguments.record:
                _save(scenario, seen)
            elif seen != scenario.recording:
                print(f"FAIL {scenario.name}\n{difference(scenario.recording, seen)}")
                continue
            passed += 1
    print(f"{passed} of {len(chosen)} scenarios {'were recorded' if arguments.record else 'match'}")
    return 0 if passed == len(chosen) else 1


if __name__ == "__main__":
    sys.exit(main())
