"""Restarts, Event expiry and recovery from corruption, through the command line."""

import json
import subprocess
import sys
import urllib.request

import pytest

from scripts.support.server_process import server_process
from scripts.support.waiting import TIMEOUT, wait_until
from tests.support.apiserver.client import KITES, kite, kite_crd

pytestmark = pytest.mark.slow

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
EVENTS = "/api/v1/namespaces/default/events"


def call(server, path, body=None):
    """Send a GET, or a POST with a body, and return the first line of the response as JSON."""
    headers = {"Authorization": f"Bearer {server.token}", "Content-Type": "application/json"}
    request = urllib.request.Request(server.url + path, body and json.dumps(body).encode(), headers)
    with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
        return json.loads(response.readline())


def run(directory, *arguments):
    command = [sys.executable, "-m", "crdkit", *arguments, "--data-dir", str(directory)]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=TIMEOUT)


def test_watch_from_before_a_memory_restart_is_expired(tmp_path):
    with server_process(tmp_path, "--http", "--memory") as server:
        version = call(server, CRDS, kite_crd())["metadata"]["resourceVersion"]
        server.process.kill()
    with server_process(tmp_path, "--http", "--memory") as server:
        event = call(server, f"{CRDS}?watch=1&resourceVersion={version}")
    assert (event["type"], event["object"]["code"]) == ("ERROR", 410)


@pytest.mark.parametrize("store", ["memory", "sqlite", "etcd"])
def test_events_expire_without_controllers(tmp_path, store, request):
    options = ["--memory"] if store == "memory" else []
    if store == "etcd":
        options = ["--etcd-endpoints", request.getfixturevalue("etcd").endpoint, "--etcd-prefix", "/event-ttl"]
    with server_process(tmp_path, "--http", "--no-controllers", "--event-ttl", "100ms", *options) as server:
        created = call(server, EVENTS, {"metadata": {"name": "a"}, "involvedObject": {"namespace": "default"}})
        event = call(server, f"{EVENTS}?watch=1&resourceVersion={created['metadata']['resourceVersion']}")
    assert (event["type"], event["object"]["metadata"]["name"]) == ("DELETED", "a")


@pytest.mark.parametrize("ttl", ["60", "-1h"])
def test_invalid_event_ttl(tmp_path, ttl):
    result = run(tmp_path, "serve", "--http", "--port", "0", f"--event-ttl={ttl}")
    assert result.returncode == 2
    assert "expected a duration" in result.stderr


def test_repair_keeps_the_dependents_of_a_corrupt_object(tmp_path):
    path = "/api/v1/namespaces/default/configmaps"

    def create(server, name, *owners):
        references = [{"apiVersion": "v1", "kind": "ConfigMap", **owner} for owner in owners]
        created = call(server, path, {"metadata": {"name": name, "ownerReferences": references}, "data": {name: "a"}})
        return {"name": name, "uid": created["metadata"]["uid"]}

    with server_process(tmp_path, "--http", "--no-controllers") as server:
        lost, intact = create(server, "lost"), create(server, "intact")
        create(server, "only", lost)
        create(server, "shared", lost, intact)
        create(server, "garbage", {"name": "deleted", "uid": "deleted"})
    database = tmp_path / "store" / "state.db"
    database.write_bytes(database.read_bytes().replace(b'{"lost":"a"}', b'{"lost":"b"}'))
    keys = [f"/registry/configmaps/default/{name}" for name in ("only", "shared")]

    dry_run = run(tmp_path, "storage", "repair", "--dry-run").stdout.splitlines()
    assert dry_run[1:] == [f"Depends on a corrupt object: {key}" for key in keys]
    repair = run(tmp_path, "storage", "repair").stdout.splitlines()
    assert repair[1:] == [f"Kept {key} without its lost owner" for key in keys]

    with server_process(tmp_path, "--http") as server:
        wait_until(lambda: "garbage" not in [item["metadata"]["name"] for item in call(server, path)["items"]])
        assert "ownerReferences" not in call(server, f"{path}/only")["metadata"]
        assert [owner["name"] for owner in call(server, f"{path}/shared")["metadata"]["ownerReferences"]] == ["intact"]


def test_recovery_from_a_corrupt_crd_keeps_its_custom_resources(tmp_path):
    with server_process(tmp_path, "--http") as server:
        call(server, CRDS, kite_crd())
        call(server, KITES, kite("a"))
    database = tmp_path / "store" / "state.db"
    database.write_bytes(database.read_bytes().replace(b'"KiteList"', b"\"KiteList'"))
    key = "/registry/apiextensions.k8s.io/customresourcedefinitions/kites.example.com"

    failed = run(tmp_path, "serve", "--http", "--port", "0")
    assert failed.returncode == 1
    assert failed.stderr.startswith(f"Error: the stored value of {key} is corrupt")
    assert run(tmp_path, "storage", "repair", "--dry-run").returncode == 1
    assert run(tmp_path, "storage", "repair").stdout.startswith(f"Removed {key};")

    with server_process(tmp_path, "--http") as server:
        call(server, CRDS, kite_crd())
        assert call(server, f"{KITES}/a")["spec"] == {"lines": 2}
