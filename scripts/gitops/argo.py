"""Deploy a repository with Argo CD's repository server, application controller and ApplicationSet controller."""

import json
import os
import shutil
import socket
from pathlib import Path
from typing import Any

from scripts.gitops import git_server
from scripts.gitops.cluster import Cluster
from scripts.gitops.repositories import git
from scripts.gitops.results import Rejected, Result
from scripts.support.etcd import free_ports
from scripts.support.waiting import wait_until

API = "/apis/argoproj.io/v1alpha1/namespaces/argocd"
MERGE_PATCH = "application/merge-patch+json"
REFRESH = "argocd.argoproj.io/refresh"
DEFAULT_PROJECT = {
    "apiVersion": "argoproj.io/v1alpha1",
    "kind": "AppProject",
    "metadata": {"name": "default", "namespace": "argocd"},
    "spec": {
        "sourceRepos": ["*"],
        "destinations": [{"server": "*", "namespace": "*"}],
        "clusterResourceWhitelist": [{"group": "*", "kind": "*"}],
    },
}


def _crd(kind: str, **subresources: object) -> dict[str, Any]:
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": "v1alpha1", "served": True, "storage": True, "schema": schema, "subresources": subresources}
    names = {"kind": kind, "plural": plural}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.argoproj.io"},
        "spec": {"group": "argoproj.io", "scope": "Namespaced", "names": names, "versions": [version]},
    }


def _settings(kind: str, name: str, **fields: object) -> dict[str, Any]:
    metadata = {"name": name, "namespace": "argocd", "labels": {"app.kubernetes.io/part-of": "argocd"}}
    return {"apiVersion": "v1", "kind": kind, "metadata": metadata, **fields}


def _is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Argo:
    """Applies the directory ``argocd`` with kubectl, and syncs every Application that results."""

    def __init__(self, cluster: Cluster, repository: Path) -> None:
        self._cluster = cluster
        self._repository = repository
        self._redis_port, repo_port, *metrics_ports = free_ports(4)
        cluster.run("kubectl", "create", "namespace", "argocd")
        cluster.apply([_crd("Application"), _crd("AppProject"), _crd("ApplicationSet", status={})])
        secret = _settings("Secret", "argocd-secret", stringData={"server.secretkey": "unused"})
        cluster.apply([_settings("ConfigMap", "argocd-cm"), secret, DEFAULT_PROJECT])
        cluster.start("redis", "redis-server", "--bind", "127.0.0.1", "--port", str(self._redis_port), "--save", "")
        wait_until(lambda: _is_listening(self._redis_port))
        redis = f"--redis=127.0.0.1:{self._redis_port} --redis-compress=none"
        self._start_repo_server(f"{redis} --port={repo_port} --metrics-port={metrics_ports[0]}")
        wait_until(lambda: _is_listening(repo_port))
        client = "--namespace=argocd --repo-server-plaintext"
        self._start(
            "application-controller",
            f"{client} {redis} --repo-server=127.0.0.1:{repo_port} --metrics-port={metrics_ports[1]}",
        )
        self._start(
            "applicationset-controller",
            f"{client} --argocd-repo-server=127.0.0.1:{repo_port} --metrics-addr=0 --probe-addr=0"
            " --webhook-addr=127.0.0.1:0",
        )

    def _start_repo_server(self, options: str) -> None:
        directory = self._cluster.directory
        proxy = self._cluster.stack.enter_context(git_server.serving(self._repository, directory))
        programs = directory / "bin"
        programs.mkdir()
        (programs / "helm").symlink_to(shutil.which("helm-3"))  # Argo CD's image has Helm 3.
        self._start(
            "repo-server",
            f"{options} --disable-tls --address=127.0.0.1 --metrics-address=127.0.0.1 --revision-cache-expiration=1ms",
            PATH=f"{programs}{os.pathsep}{os.environ['PATH']}",
            TMPDIR=str(directory),
            **proxy,
        )

    def _start(self, name: str, options: str, **environment: str) -> None:
        environment["ARGOCD_BINARY_NAME"] = f"argocd-{name}"
        environment["ARGOCD_GPG_ENABLED"] = "false"
        environment["ARGOCD_FAKE_IN_CLUSTER"] = "true"
        self._cluster.start(name, "argocd", *options.split(), **environment)

    def deploy(self, result: Result) -> None:
        self._redis("flushall")  # Cases with the same commit must not share renderings.
        revision = git(self._repository, "rev-parse", "HEAD").strip()
        self._cluster.run("kubectl", "apply", "--filename", self._repository / "argocd")
        synced = set()
        while True:
            for application_set in self._cluster.get(f"{API}/applicationsets")["items"]:
                self._wait_for_applications(application_set["metadata"]["name"])
            names = {item["metadata"]["name"] for item in self._cluster.get(f"{API}/applications")["items"]}
            if names <= synced:
                return
            name = min(names - synced)
            application = self._refresh(name)
            self._sync(application, revision)
            for manifest in self._cached_manifests(name, revision):
                result.add(manifest, application["spec"]["destination"].get("namespace", ""))
            synced.add(name)

    def _wait_for_applications(self, name: str) -> None:
        def error_condition() -> dict[str, str] | None:
            conditions = self._cluster.get(f"{API}/applicationsets/{name}").get("status", {}).get("conditions", [])
            return next((condition for condition in conditions if condition["type"] == "ErrorOccurred"), None)

        condition = wait_until(error_condition)
        if condition["status"] == "True":
            raise Rejected(f"{condition['reason']}: {condition['message']}")

    def _refresh(self, name: str) -> dict[str, Any]:
        path = f"{API}/applications/{name}"
        self._cluster.send("PATCH", path, {"metadata": {"annotations": {REFRESH: "normal"}}}, MERGE_PATCH)
        wait_until(lambda: REFRESH not in self._cluster.get(path)["metadata"].get("annotations", {}))
        application = self._cluster.get(path)
        for condition in application["status"].get("conditions", []):
            if condition["type"].endswith("Error"):
                raise Rejected(f"{condition['type']}: {condition['message']}")
        return application

    def _sync(self, application: dict[str, Any], revision: str) -> None:
        """Request the operation that an automated sync would, but without retries."""
        path = f"{API}/applications/{application['metadata']['name']}"
        options = application["spec"].get("syncPolicy", {}).get("syncOptions", [])
        patch = {"operation": {"sync": {"syncOptions": options}}, "status": {"operationState": None}}
        self._cluster.send("PATCH", path, patch, MERGE_PATCH)
        wait_until(lambda: "operation" not in self._cluster.get(path))
        state = self._cluster.get(path)["status"]["operationState"]
        outcome = state["syncResult"]
        assert revision in outcome.get("revisions", [outcome["revision"]]), f"another commit was synced: {state}"
        if state["phase"] != "Succeeded":
            resources = outcome.get("resources", [])
            messages = [resource["message"] for resource in resources if resource.get("status") == "SyncFailed"]
            raise Rejected("; ".join(messages) or state["message"])

    def _cached_manifests(self, name: str, revision: str) -> list[dict[str, Any]]:
        """Return what the repository server rendered for an Application."""
        manifests = []
        for key in sorted(self._redis("keys", f"mfst|*|{name}|{revision}|*").split()):
            response = json.loads(self._redis("get", key))["manifestResponse"]
            manifests += [json.loads(text) for text in response.get("manifests") or []]
        return manifests

    def _redis(self, *command: str) -> str:
        return self._cluster.run("redis-cli", "-p", str(self._redis_port), "--raw", *command)
