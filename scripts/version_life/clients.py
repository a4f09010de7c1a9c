"""The usual clients of a CRD. Each serves all histories at once, which shares the waits and the programs."""

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Final, override

from crdkit.apimachinery.meta.values import value_at
from scripts.control_plane.processes import ADMIN_TOKEN, ControlPlane
from scripts.support.client import Client
from scripts.support.crds import MERGE
from scripts.version_life.histories import NEW, OLD, History, Json

_SECONDS: Final = 100
"""The controllers look for changed resources every 30 seconds, and then retry with a delay."""
_ADMISSION: Final = "admissionregistration.k8s.io/v1"


class Cluster:
    """A control plane with the CRDs of some histories."""

    def __init__(self, plane: ControlPlane, histories: Sequence[History], client_config: Json) -> None:
        self.histories = histories
        self.client_config = client_config
        self.directory = plane.directory
        self.version = OLD
        """The version of the users' manifests."""
        self.environment = os.environ | {"KUBECONFIG": str(plane.kubeconfig), "HOME": str(plane.directory)}
        self.environment = {name: value for name, value in self.environment.items() if not name.startswith("XDG_")}
        self._client = Client(plane.url, ADMIN_TOKEN)

    def close(self) -> None:
        """Close the connection."""
        self._client.close()

    def request(self, method: str, path: str, body: Json = None, content_type: str = MERGE) -> Json:
        """Return the body of a response, which is a Status for an error."""
        headers = {"Content-Type": "application/json" if method == "POST" else content_type}
        return self._client.request(method, path, body and json.dumps(body).encode(), headers).body

    def path(self, history: History, name: str = "") -> str:
        """Return the URL path of a Pool, or of all."""
        return f"/apis/{history.group}/{self.version}/namespaces/default/pools/{name}".removesuffix("/")

    def pool(self, history: History, name: str, spec: Json, **metadata: Json) -> Json:
        """Return the manifest of a Pool with a spec of the old version."""
        spec = history.convert(spec, NEW) if self.version == NEW else spec
        api_version = f"{history.group}/{self.version}"
        return {"apiVersion": api_version, "kind": "Pool", "metadata": {"name": name, **metadata}, "spec": spec}

    def run(self, *command: str, objects: Sequence[Json] = ()) -> subprocess.CompletedProcess[str]:
        """Run a program with some objects as its input, and capture its output and its errors together."""
        text = "\n".join(map(json.dumps, objects))
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        return subprocess.run(command, input=text, text=True, env=self.environment, check=False, **pipes)

    def apply(self, objects: Sequence[Json], *options: str) -> None:
        """Apply objects with kubectl. Raises `RuntimeError` if that fails."""
        result = self.run("kubectl", "apply", "--validate=false", "-f", "-", *options, objects=objects)
        if result.returncode:
            raise RuntimeError(result.stdout)

    def failing(self, works: Callable[[History], object], seconds: float = _SECONDS) -> list[History]:
        """Return the histories for which a condition does not become true."""
        deadline = time.monotonic() + seconds
        pending = list(self.histories)
        while (pending := [history for history in pending if not works(history)]) and time.monotonic() < deadline:
            time.sleep(0.5)
        return pending


class User:
    """Something that uses the CRDs, and starts on the old version."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.name = type(self).__name__

    def install(self) -> None:
        """Create its objects."""

    def follow(self, reports: dict[History, str]) -> None:
        """Move to the new version, as far as the guide or a history's report from ``migrate-storage`` asks for it."""

    def failing(self, release: int) -> list[History]:
        """Use it once more, and return the histories for which that does not work."""
        raise NotImplementedError


class ClientSideApply(User):
    """It must remove a renamed field that the manifest leaves out, and add it again."""

    @override
    def install(self) -> None:
        self.deploy({"note": "n"})

    def manifests(self, more: Json) -> list[Json]:
        """Return the manifest for each history, with further fields."""
        return [self.cluster.pool(each, self.name.lower(), each.working | more) for each in self.cluster.histories]

    def deploy(self, more: Json) -> None:
        """Deploy the manifests. A failure shows in the objects."""
        self.cluster.run("kubectl", "apply", "--validate=false", "-f", "-", objects=self.manifests(more))

    @override
    def failing(self, release: int) -> list[History]:
        failed = []
        for more in ({}, {"note": "n"}):
            self.deploy(more)
            failed += [history for history in self.cluster.histories if self._note(history) != more.get("note")]
        return failed

    def _note(self, history: History) -> Json:
        obj = self.cluster.request("GET", self.cluster.path(history, self.name.lower()))
        return obj["spec"].get(history.note.new if self.cluster.version == NEW else history.note.old)


class ServerSideApply(ClientSideApply):
    """``kubectl apply --server-side`` must remove a renamed field, and add it again."""

    @override
    def deploy(self, more: Json) -> None:
        self.cluster.run("kubectl", "apply", "--server-side", "-f", "-", objects=self.manifests(more))


class HelmRelease(ClientSideApply):
    """``helm upgrade`` must remove a renamed field, and add it again. One chart has the Pools of all histories."""

    @override
    def deploy(self, more: Json) -> None:
        chart = self.cluster.directory / "chart"
        (chart / "templates").mkdir(parents=True, exist_ok=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: pools, version: 1.0.0}")
        (chart / "templates/pools.yaml").write_text("\n---\n".join(map(json.dumps, self.manifests(more))))
        self.cluster.run("helm", "upgrade", "--install", "--qps=500", "pools", str(chart))

    @override
    def follow(self, reports: dict[History, str]) -> None:
        if any("Release default/pools" in report for report in reports.values()):
            self.deploy({"note": "n"})


class Children(User):
    """Each release deletes an owner. Its children must go, and those of the other owners must stay."""

    @override
    def install(self) -> None:
        cluster = self.cluster
        children: list[Json] = []
        for history in cluster.histories:
            for release in range(1, 6):
                owner = cluster.request("POST", cluster.path(history), cluster.pool(history, f"owner{release}", {}))
                reference = {key: owner[key] for key in ("apiVersion", "kind")}
                reference |= {key: owner["metadata"][key] for key in ("name", "uid")}
                metadata = {"name": f"h{history.seed}-{release}", "ownerReferences": [reference]}
                children.append({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata})
        cluster.apply(children[::2], "--server-side")
        for child in children[1::2]:
            cluster.request("POST", "/api/v1/namespaces/default/configmaps", child)

    @override
    def failing(self, release: int) -> list[History]:
        for history in self.cluster.histories:
            self.cluster.request("DELETE", self.cluster.path(history, f"owner{release}"))
        return self.cluster.failing(lambda each: not self._exists(each, release) and self._exists(each, release + 1))

    def _exists(self, history: History, release: int) -> bool:
        child = self.cluster.request("GET", f"/api/v1/namespaces/default/configmaps/h{history.seed}-{release}")
        return bool(child["kind"] == "ConfigMap")


class Autoscaler(User):
    """It must raise the size of a Pool to its minimum, which needs no metrics."""

    @override
    def install(self) -> None:
        cluster = self.cluster
        cluster.apply([cluster.pool(history, "scaled", history.working | {"size": 1}) for history in cluster.histories])
        for history in cluster.histories:
            target = {"apiVersion": f"{history.group}/{OLD}", "kind": "Pool", "name": "scaled"}
            body = {"metadata": {"name": history.group}, "spec": {"scaleTargetRef": target, "maxReplicas": 9}}
            cluster.request("POST", self._path(), body)

    @override
    def failing(self, release: int) -> list[History]:
        cluster = self.cluster
        for history in cluster.histories:
            cluster.request("PATCH", f"{self._path()}/{history.group}", {"spec": {"minReplicas": release + 1}})
        return cluster.failing(lambda history: self._size(history) == release + 1)

    def _size(self, history: History) -> Json:
        return value_at(self.cluster.request("GET", self.cluster.path(history, "scaled/scale")), "spec", "replicas")

    @staticmethod
    def _path() -> str:
        return "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers"


class AdmissionWebhook(User):
    """It must reject a Pool with its label."""

    kind = "ValidatingWebhookConfiguration"
    label = "webhook"

    @override
    def install(self) -> None:
        self._configure(self.cluster.histories)

    @override
    def follow(self, reports: dict[History, str]) -> None:
        self._configure([history for history, report in reports.items() if self.kind in report])

    def _configure(self, histories: Sequence[History]) -> None:
        objects = []
        for history in histories:
            rule = {"apiGroups": [history.group], "apiVersions": [self.cluster.version], "resources": ["pools"]}
            common = {"apiVersion": _ADMISSION, "kind": self.kind, "metadata": {"name": history.group}}
            objects += [common | each for each in self.objects(history, rule | {"operations": ["CREATE", "UPDATE"]})]
        if objects:
            self.cluster.apply(objects, "--server-side")

    def objects(self, history: History, rule: Json) -> Iterator[Json]:
        """Yield the content of each object that configures it."""
        webhook = {"name": history.group, "rules": [rule], "clientConfig": self.cluster.client_config}
        yield {"webhooks": [webhook | {"sideEffects": "None", "admissionReviewVersions": ["v1"]}]}

    @override
    def failing(self, release: int) -> list[History]:
        return self.cluster.failing(self._rejects, seconds=15)

    def _rejects(self, history: History) -> bool:
        pool = self.cluster.pool(history, "rejected", {}, labels={"rejected-by": self.label})
        response = self.cluster.request("POST", f"{self.cluster.path(history)}?dryRun=All", pool)
        return f"rejected-by {self.label}" in response.get("message", "")


class AdmissionPolicy(AdmissionWebhook):
    """A ValidatingAdmissionPolicy must reject a Pool with its label."""

    kind = "ValidatingAdmissionPolicy"
    label = "policy"

    @override
    def objects(self, history: History, rule: Json) -> Iterator[Json]:
        expression = "object.metadata.?labels[?'rejected-by'].orValue('') != 'policy'"
        validation = {"expression": expression, "message": "rejected-by policy"}
        yield {"spec": {"matchConstraints": {"resourceRules": [rule]}, "validations": [validation]}}
        yield {"kind": f"{self.kind}Binding", "spec": {"policyName": history.group, "validationActions": ["Deny"]}}


class Kopf(User):
    """Its update handler must see a new image. The guide moves every operator to the new version."""

    _process: subprocess.Popen[bytes] | None = None

    @override
    def install(self) -> None:
        cluster = self.cluster
        for history in cluster.histories:
            spec = history.working | {"note": "n"}
            cluster.request(
                "POST", cluster.path(history), cluster.pool(history, "kopf", spec, labels={"operator": "kopf"})
            )
        self._start()

    @override
    def follow(self, reports: dict[History, str]) -> None:
        self.stop()
        self._start()
        self.failing(0)

    def _start(self) -> None:
        cluster = self.cluster
        versions = {"API_VERSIONS": " ".join(f"{history.group}/{cluster.version}" for history in cluster.histories)}
        operator = Path(__file__).with_name("kopf_operator.py")
        command = [sys.executable, "-m", "kopf", "run", "--standalone", "--all-namespaces", "--quiet", str(operator)]
        with (cluster.directory / "kopf.log").open("a") as log:
            self._process = subprocess.Popen(command, env=cluster.environment | versions, stdout=log, stderr=log)

    def stop(self) -> None:
        """Stop the operator."""
        if self._process:
            self._process.kill()
            self._process.wait()

    @override
    def failing(self, release: int) -> list[History]:
        cluster, image = self.cluster, f"web:{release}"
        for history in cluster.histories:
            cluster.request("PATCH", cluster.path(history, "kopf"), {"spec": {"image": image}})
        return cluster.failing(
            lambda each: value_at(cluster.request("GET", cluster.path(each, "kopf")), "status", "handled") == image
        )
