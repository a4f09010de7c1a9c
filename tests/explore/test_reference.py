"""The explanations of an unsound reference."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from crdkit.explore.reference import failure, logged_errors
from tests.explore.conftest import run_explore

EXEC = """
from kubernetes import client, config, stream, watch

config.load_kube_config()
api = client.CoreV1Api()
for event in watch.Watch().stream(api.list_namespaced_pod, "default"):
    if event["object"].status.phase == "Running" and not event["object"].metadata.labels:
        reply = stream.stream(api.connect_get_namespaced_pod_exec, "a", "default", command=["greet"], stdout=True)
        api.patch_namespaced_pod("a", "default", {"metadata": {"labels": {"reply": reply}}})
"""
VERBOSE = """
import time
from kubernetes import client, config, watch

config.load_kube_config()
print("noise\\n" * 200_000)
for _ in watch.Watch().stream(client.CoreV1Api().list_namespaced_pod, "default"):
    while True:
        print(time.time(), "ERROR no database")
        time.sleep(0.05)
"""
STEPS = """
steps:
- apply: {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}
- {wait: pod/a, for: metadata.labels.reply=hello}
"""


def test_the_most_frequent_error_comes_first_and_conflicts_are_left_out() -> None:
    lines = ["12:00 ERROR no license", "12:01 ERROR no database 1f", "12:02 ERROR no database 2e", "12:03 INFO done"]
    lines += ["12:04 ERROR the object has been modified"] * 3
    assert logged_errors("\n".join(lines)) == [("12:02 ERROR no database 2e", 2), ("12:00 ERROR no license", 1)]


def test_an_error_about_the_namespace_file_suggests_in_cluster() -> None:
    output = "open /var/run/secrets/kubernetes.io/serviceaccount/namespace: no such file or directory"
    assert "set inCluster: true" in str(failure("the operator exited with status 1", output))


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans")
def test_a_repeated_error_is_noticed_in_a_long_output(kites: Path) -> None:
    kites.write_text(STEPS.partition("- {wait")[0])
    result = run_explore(str(kites), "--only=reference", "--", sys.executable, "-uc", VERBOSE)
    assert "the operator keeps failing" in result.stderr


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans")
def test_an_exec_needs_a_rule(kites: Path) -> None:
    arguments = str(kites), "--only=reference", "--", sys.executable, "-c", EXEC
    kites.write_text(STEPS)
    result = run_explore(*arguments)
    assert result.returncode == 2
    assert "Add a rule with the command's output" in result.stderr
    kites.write_text(f"rules: [{{command: [greet], stdout: hello}}]{STEPS}")
    result = run_explore(*arguments)
    assert result.returncode == 0, result.stderr
