"""The in-process test server."""

from __future__ import annotations

from pathlib import Path

import pytest

from crdkit.testing import Server
from crdkit.testing.server import Rejected

MANIFEST = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: kites.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: kites, kind: Kite}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {lines: {type: integer}}}}}}
---
# between two documents
---
apiVersion: example.com/v1
kind: Kite
metadata: {name: a}
spec: {lines: 2}
"""
KITE = "/apis/example.com/v1/namespaces/default/kites/a"


@pytest.fixture
def manifest(tmp_path: Path) -> Path:
    path = tmp_path / "kites.yaml"
    path.write_text(MANIFEST)
    return path


def test_applied_crd_is_served_immediately(crdkit: Server, manifest: Path) -> None:
    assert [obj["kind"] for obj in crdkit.apply(manifest)] == ["CustomResourceDefinition", "Kite"]
    assert crdkit.request("GET", KITE).body["spec"] == {"lines": 2}


def test_applying_again_replaces(crdkit: Server, manifest: Path) -> None:
    crdkit.apply(manifest)
    crdkit.apply({"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": "a"}, "spec": {"lines": 3}})
    assert crdkit.request("GET", KITE).body["spec"] == {"lines": 3}


def test_crds_and_namespaces_are_applied_first(crdkit: Server, tmp_path: Path) -> None:
    crd, _, kite = MANIFEST.split("---")
    (tmp_path / "a.yaml").write_text(kite.replace("name: a", "name: a, namespace: sky"))
    (tmp_path / "b.yaml").write_text("{apiVersion: v1, kind: Namespace, metadata: {name: sky}}")
    (tmp_path / "c.yaml").write_text(crd)
    assert [obj["kind"] for obj in crdkit.apply(tmp_path)] == ["CustomResourceDefinition", "Namespace", "Kite"]


def test_expands_directories_and_lists(crdkit: Server, manifest: Path) -> None:
    kites = [{"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": name}} for name in "bc"]
    applied = crdkit.apply([manifest.parent, {"apiVersion": "v1", "kind": "List", "items": kites}])
    assert [obj["metadata"]["name"] for obj in applied] == ["kites.example.com", "a", "b", "c"]


def test_each_test_starts_empty(crdkit: Server) -> None:
    assert crdkit.request("GET", KITE).code == 404


def test_rejection_has_the_server_message(crdkit: Server, manifest: Path) -> None:
    crdkit.apply(manifest)
    with pytest.raises(Rejected) as raised:
        crdkit.apply(
            {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": "b"}, "spec": {"lines": "many"}}
        )
    assert str(raised.value) == (
        'Kite.example.com "b" is invalid: spec.lines: Invalid value: "string": spec.lines in body must be of type integer: "string"'
    )


def test_rejects_a_kind_without_a_crd(crdkit: Server) -> None:
    with pytest.raises(Rejected) as raised:
        crdkit.apply({"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": "b"}})
    assert str(raised.value) == 'no matches for kind "Kite" in version "example.com/v1": apply its CRD first'
    with pytest.raises(Rejected, match=r"^Object 'Kind' is missing$"):
        crdkit.apply({"apiVersion": "example.com/v1", "metadata": {"name": "b"}})


def test_applies_every_document_of_a_crlf_file(crdkit: Server, manifest: Path) -> None:
    manifest.write_bytes(MANIFEST.replace("\n", "\r\n").encode())
    assert [obj["kind"] for obj in crdkit.apply(manifest)] == ["CustomResourceDefinition", "Kite"]


def test_kube_version_is_configurable() -> None:
    with Server(tls=False, kube_version="1.33") as server:
        assert server.request("GET", "/version").body["minor"] == "33"
    with pytest.raises(ValueError, match=r"unsupported Kubernetes version '1\.2'"):
        Server(kube_version="1.2")
