"""A real kube-apiserver that is emptied between cases, and the programs that run against it."""

import base64
import json
import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any

from scripts.differential.servers import Server, kube_apiserver
from scripts.gitops.repositories import to_yaml
from scripts.gitops.results import Rejected
from scripts.support import etcd
from scripts.support.client import Client

NAMESPACES = ("shop", "blog")
"""The namespaces that exist before a case is deployed."""


def _encode(key: str) -> str:
    return base64.b64encode(key.encode()).decode()


class Cluster:
    def __init__(self, server: Server, store: etcd.Etcd, directory: Path, stack: ExitStack) -> None:
        self.directory = directory
        self.stack = stack
        self.client = stack.enter_context(closing(server.connect()))
        self.environment = os.environ | {"KUBECONFIG": str(directory / "kubeconfig"), "HOME": str(directory)}
        self._store = store
        self._permanent_keys: set[str] = set()
        self._processes: list[subprocess.Popen[bytes]] = []
        self.run("kubectl", "config", "set-cluster", "real", f"--server={server.url}", "--insecure-skip-tls-verify")
        self.run("kubectl", "config", "set-credentials", "admin", "--token=admintoken")
        self.run("kubectl", "config", "set-context", "real", "--cluster=real", "--user=admin")
        self.run("kubectl", "config", "use-context", "real")

    def run(self, *command: str | Path, stdin: str = "", success: tuple[int, ...] = (0,)) -> str:
        """Run a program and return its output. Raise `Rejected` if it fails."""
        process = subprocess.run(
            command, input=stdin, env=self.environment, capture_output=True, text=True, timeout=120, check=False
        )
        if process.returncode not in success:
            raise Rejected(process.stderr or process.stdout)
        return process.stdout

    def start(self, name: str, *command: str, **environment: str) -> None:
        """Run a program until the cluster stops."""
        with (self.directory / f"{name}.log").open("w") as log:
            process = subprocess.Popen(
                command, env=self.environment | environment, stdout=log, stderr=log, cwd=self.directory
            )
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        self._processes.append(process)

    def apply(self, objects: list[Any], *options: str) -> None:
        """Apply objects on the server side, and wait for the CRDs among them."""
        if not objects:
            return
        self.run("kubectl", "apply", "--server-side", "--filename=-", *options, stdin=to_yaml(objects))
        crds = [item["metadata"]["name"] for item in objects if item["kind"] == "CustomResourceDefinition"]
        if crds:
            self.run("kubectl", "wait", "--for=condition=Established", "crd", *crds)

    def get(self, path: str) -> Any:
        for process in self._processes:
            assert process.poll() is None, f"{process.args} has exited"
        response = self.client.request("GET", path)
        assert response.status == 200, response.body
        return response.body

    def send(self, method: str, path: str, body: Any, content_type: str = "application/json") -> None:
        response = self.client.request(method, path, json.dumps(body).encode(), {"Content-Type": content_type})
        assert response.status in {200, 201}, response.body

    def keep_current_objects(self) -> None:
        """Exempt the objects that exist now from `reset`."""
        self._permanent_keys = self._keys()

    def reset(self) -> None:
        """Remove the objects of the last case from etcd, which takes less time than finalizing its namespaces."""
        while keys := self._keys() - self._permanent_keys:
            for key in sorted(keys):
                self._call_etcd("deleterange", key=key)
            time.sleep(0.3)  # A controller may create more objects before it sees the deletions.
        for name in NAMESPACES:
            self.send("POST", "/api/v1/namespaces", {"metadata": {"name": name}})

    def _keys(self) -> set[str]:
        response = self._call_etcd("range", key=_encode("/registry/"), range_end=_encode("/registry0"), keys_only=True)
        return {item["key"] for item in response["kvs"]}

    def _call_etcd(self, method: str, **body: object) -> Any:
        with closing(Client(self._store.endpoint)) as client:
            response = client.request("POST", f"/v3/kv/{method}", json.dumps(body).encode())
        assert response.status == 200, response.body
        return response.body


@contextmanager
def running(directory: Path) -> Iterator[Cluster]:
    """Run a cluster whose kubeconfig and logs are in a directory."""
    with etcd.running() as store, kube_apiserver(store=store) as server, ExitStack() as stack:
        yield Cluster(server, store, directory, stack)
