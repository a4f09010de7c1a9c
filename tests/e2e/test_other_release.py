"""A store that is opened as another Kubernetes release, or with other feature gates, loses no field."""

import json
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import SUPPORTED
from scripts.support.client import Client
from scripts.support.crds import CRDS, MERGE, build_crd
from scripts.support.server_process import server_process
from tests.support.cli.commands import crdkit

pytestmark = pytest.mark.slow

PODS = "/api/v1/namespaces/default/pods"
NODES = "/api/v1/nodes"
SPEC = {"containers": [{"name": "c", "image": "i"}]}
POD = {"metadata": {"name": "a", "finalizers": ["example.com/a"]}, "spec": SPEC | {"hostnameOverride": "abc"}}
EVICTION = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "a"}}
LABEL = {"metadata": {"labels": {"a": "b"}}}
OLDEST = "--kube-version=1.33"


@contextmanager
def serving(directory: Path, *options: str) -> Iterator[Client]:
    options = ("--http", "--disable-admission-plugins=ServiceAccount", *options)
    with server_process(directory, *options) as server, closing(Client(server.url, server.token)) as client:
        yield client


def send(client: Client, method: str, path: str, body: Any = None) -> Any:
    content_type = MERGE if method == "PATCH" else "application/json"
    return client.request(method, path, body and json.dumps(body).encode(), {"Content-Type": content_type})


def assert_no_write_loses_the_field(client: Client) -> None:
    before = send(client, "GET", f"{PODS}/a").body
    assert before["spec"]["hostnameOverride"] == "abc"
    for method, suffix, body in (
        ("PATCH", "", LABEL),
        ("PUT", "", before),
        ("PATCH", "/status", {"status": {"message": "a"}}),
        ("POST", "/binding", {"metadata": {"name": "a"}, "target": {"name": "node"}}),
    ):
        response = send(client, method, f"{PODS}/a{suffix}", body)
        assert response.status == 500
        assert "has the field spec.hostnameOverride, which a write would lose" in response.body["message"]
    assert send(client, "GET", f"{PODS}/a").body == before


def test_store_and_its_backup_under_an_older_release(tmp_path: Path) -> None:
    with serving(tmp_path) as client:
        assert send(client, "POST", PODS, POD).status == 201
        assert send(client, "POST", PODS, {"metadata": {"name": "plain"}, "spec": SPEC}).status == 201
        node = {"metadata": {"name": "n"}, "status": {"declaredFeatures": ["A"]}}
        assert send(client, "POST", NODES, node).body["status"]["declaredFeatures"] == ["A"]
        assert send(client, "POST", CRDS, build_crd("kite", {})).status == 201
    assert crdkit("storage", "backup", tmp_path / "backup", "--data-dir", tmp_path).exit_code == 0
    assert crdkit("storage", "restore", tmp_path / "backup", "--data-dir", tmp_path / "copy").exit_code == 0
    deletions = {tmp_path: ("DELETE", f"{PODS}/a"), tmp_path / "copy": ("POST", f"{PODS}/a/eviction", EVICTION)}
    for directory, deletion in deletions.items():
        with serving(directory, OLDEST) as client:
            assert_no_write_loses_the_field(client)
            for path in (f"{PODS}/plain", f"{CRDS}/kites.example.com", f"{NODES}/n"):
                assert send(client, "PATCH", path, LABEL).status == 200
            assert send(client, *deletion).status in (200, 201)
            assert send(client, "PATCH", f"{PODS}/a", {"metadata": {"finalizers": None}}).status == 200
            assert send(client, "GET", f"{PODS}/a").status == 404


def test_older_server_on_the_same_etcd(tmp_path: Path, request: pytest.FixtureRequest) -> None:
    option = f"--etcd-endpoints={request.getfixturevalue('etcd').endpoint}"
    with serving(tmp_path / "old", option, OLDEST) as old, serving(tmp_path / "new", option) as new:
        assert send(new, "POST", PODS, POD).status == 201
        assert_no_write_loses_the_field(old)
        rule = {"metadata": {"name": "a"}, "spec": {"taint": {"key": "a", "effect": "None"}}}
        assert send(new, "POST", "/apis/resource.k8s.io/v1/devicetaintrules", rule).status == 201
    for name, release in (("old.db", OLDEST), ("new.db", f"--kube-version={SUPPORTED[-1]}")):
        assert crdkit("storage", "backup", tmp_path / name, option, release).exit_code == 0
        assert b"/registry/devicetaintrules/a" in (tmp_path / name).read_bytes()


def test_field_of_a_gate_that_is_off_is_kept(tmp_path: Path) -> None:
    with serving(tmp_path) as client:
        assert send(client, "POST", PODS, POD).status == 201
    with serving(tmp_path, "--kube-version=1.34.0", "--feature-gates=HostnameOverride=false") as client:
        assert send(client, "PATCH", f"{PODS}/a", LABEL).body["spec"]["hostnameOverride"] == "abc"
