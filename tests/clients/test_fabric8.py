"""Run the Java example, which uses fabric8 in its default configuration, as a subprocess."""

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import pytest

from crdkit.testing import Rejected, Server
from scripts.support import ROOT
from scripts.support.waiting import TIMEOUT
from tests.support import examples

EXAMPLE: Final = ROOT / "examples/java-operator"
JVM_FLAGS: Final = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")  # for a quick start-up
WATCHED_KINDS: Final = ("Website", "Deployment", "Service", "ConfigMap")
FINALIZER: Final = "web.example.com/listing"
BLOG: Final = {
    "apiVersion": "web.example.com/v1",
    "kind": "Website",
    "metadata": {"name": "blog"},
    "spec": {"image": "nginx:1.29"},
}

# The time limit does not cover the fixtures, which download the libraries.
pytestmark = [examples.needs("mvn"), pytest.mark.timeout(600, func_only=True)]


@pytest.fixture(scope="module")
def class_path(tmp_path_factory: pytest.TempPathFactory) -> str:
    """Compile the operator, and return the class path that runs it."""
    target = examples.build("mvn", tmp_path_factory.mktemp("java")) / "target"
    return f"{target}/classes{os.pathsep}{target}/dependency/*"


@pytest.fixture
def server(class_path: str, tmp_path: Path) -> Iterator[Server]:
    """Provide a simulated cluster that the operator is watching. The operator's log is shown if the test fails."""
    command = ["java", *JVM_FLAGS, f"-Djava.io.tmpdir={tmp_path}", "-cp", class_path]
    with Server(simulate=True, timeout=TIMEOUT) as server:
        server.apply(EXAMPLE / "crd.yaml")
        with server.redirect_clients(), subprocess.Popen([*command, "com.example.web.WebsiteOperator"]) as process:
            try:
                for kind in WATCHED_KINDS:
                    server.wait_for_request(verb="watch", kind=kind)
                yield server
            finally:
                process.kill()
                print(server.request_log())


def wait_for_replicas(server: Server, replicas: int) -> None:
    server.wait_for("Website", "blog", lambda site: site["status"]["readyReplicas"] == replicas)


def test_operator_handles_the_life_of_a_website(server: Server) -> None:
    server.apply(BLOG)
    wait_for_replicas(server, 2)
    assert server.get("Website", "blog")["metadata"]["finalizers"] == [FINALIZER]
    assert server.get("ConfigMap", "blog.default", namespace="kube-public")["data"] == {
        "url": "http://blog.default.svc"
    }
    managers = server.get("Service", "blog")["metadata"]["managedFields"]
    assert [(entry["manager"], entry["operation"]) for entry in managers] == [("website-operator", "Apply")]

    server.patch("Website", "blog", {"spec": {"replicas": 3}})
    wait_for_replicas(server, 3)

    server.patch("Deployment", "blog", {"spec": {"replicas": 9}})
    server.wait_for("Deployment", "blog", lambda deployment: deployment["spec"]["replicas"] == 3)
    server.delete("ConfigMap", "blog.default", namespace="kube-public")
    server.wait_for("ConfigMap", "blog.default", namespace="kube-public")

    conflict = server.faults.fail(409, verb="delete", kind="ConfigMap")
    server.delete("Website", "blog")
    server.wait_for_deletion("Website", "blog")
    assert conflict.hits == 1
    with pytest.raises(Rejected, match="not found"):
        server.get("ConfigMap", "blog.default", namespace="kube-public")
    server.wait_for_deletion("Deployment", "blog")

    assert {request.code for request in server.requests(verb="watch")} == {101}


def test_informer_resumes_a_closed_watch_and_lists_after_an_expired_one(server: Server) -> None:
    server.apply(BLOG)
    wait_for_replicas(server, 2)
    server.clear_requests()

    assert server.faults.close_watches(kind="Website") == 1
    server.apply({**BLOG, "metadata": {"name": "shop"}})  # Only the watch of Websites can report a new one.
    server.wait_for("Deployment", "shop")
    assert server.requests(verb="list", kind="Website") == []

    assert server.faults.expire_watches(kind="Website") == 1
    server.wait_for_request(verb="list", kind="Website")
    server.wait_for_request(verb="watch", kind="Website", count=2)
    server.apply({**BLOG, "metadata": {"name": "wiki"}})
    server.wait_for("Deployment", "wiki")

    assert {request.code for request in server.requests(verb="watch")} == {101}
