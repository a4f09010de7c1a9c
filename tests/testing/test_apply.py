"""Reading manifests and applying them."""

import json
from pathlib import Path

import pytest

from crdkit.testing import ManifestError, Rejected, Server
from tests.support.testing.kites import CRD, KITE, kite

pytestmark = pytest.mark.slow


def kinds(objects: list[dict]) -> list[str]:
    return [obj["kind"] for obj in objects]


def deployment(containers: list[dict], **spec: object) -> dict:
    template = {"metadata": {"labels": {"app": "a"}}, "spec": {"containers": containers}}
    spec = {"selector": {"matchLabels": {"app": "a"}}, "template": template, **spec}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "a"}, "spec": spec}


def test_applies_every_document_of_a_crlf_file(apiserver: Server, tmp_path: Path) -> None:
    (tmp_path / "all.yaml").write_bytes(f"{CRD}---\n# empty\n---{KITE}".replace("\n", "\r\n").encode())
    assert kinds(apiserver.apply(tmp_path / "all.yaml")) == ["CustomResourceDefinition", "Kite"]


def test_searches_subdirectories_and_applies_dependencies_first(apiserver: Server, tmp_path: Path) -> None:
    (tmp_path / "bases").mkdir()
    (tmp_path / "a.yaml").write_text(KITE)
    (tmp_path / "b.yaml").write_text("{apiVersion: v1, kind: Namespace, metadata: {name: sky}}")
    (tmp_path / "bases/c.yaml").write_text(CRD)
    (tmp_path / "kustomization.yaml").write_text("resources: [a.yaml]")
    assert kinds(apiserver.apply(str(tmp_path), namespace="sky")) == ["CustomResourceDefinition", "Namespace", "Kite"]
    assert apiserver.get("Kite", "a", namespace="sky")["spec"] == {"lines": 2}


def test_accepts_strings_bytes_and_lists(server: Server) -> None:
    indented = f"{KITE}---{KITE}".replace("\n", "\n    ")
    applied = server.apply([indented, json.dumps(kite("b")), KITE.encode(), {"kind": "List", "items": [kite("c")]}])
    assert [obj["metadata"]["name"] for obj in applied] == ["a", "a", "b", "a", "c"]


@pytest.mark.parametrize(
    ("name", "content", "message"),
    [
        ("notes.txt", "", "no objects to apply in"),
        ("empty.yaml", "# nothing", "no objects to apply in"),
        ("kustomization.yaml", "resources: []", "no objects to apply in"),
        ("values.yaml", "{apiVersion: v1, metadata: {}}", "values.yaml:1: kind is missing"),
        ("broken.yaml", "kind: [", r"broken.yaml:\d"),
        ("twice.yaml", f"{KITE}spec: {{}}", 'twice.yaml:6: .*"spec"'),
    ],
)
def test_bad_input_applies_nothing(server: Server, tmp_path: Path, name: str, content: str, message: str) -> None:
    (tmp_path / name).write_text(content)
    with pytest.raises(ManifestError, match=message):
        server.apply([kite(), tmp_path])
    assert server.list("Kite") == []


def test_keeps_the_fields_of_others_and_removes_its_own(server: Server) -> None:
    server.apply({**kite(lines=1, color="red"), "metadata": {"name": "a", "annotations": {"mine": "1"}}})
    server.patch("Kite", "a", {"metadata": {"finalizers": ["example.com/x"], "annotations": {"theirs": "1"}}})
    (applied,) = server.apply(kite(lines=3))
    assert applied["spec"] == {"lines": 3}
    assert applied["metadata"]["finalizers"] == ["example.com/x"]
    assert applied["metadata"]["annotations"] == {"theirs": "1"}
    assert server.apply(kite(lines=3)) == [applied]


def test_merges_builtin_lists_by_key(apiserver: Server) -> None:
    ports = [{"containerPort": 53, "protocol": protocol} for protocol in ("TCP", "UDP")]
    apiserver.apply(deployment([{"name": "dns", "image": "1", "ports": ports}, {"name": "old", "image": "old"}]))
    apiserver.patch("deploy", "a", deployment([{"name": "sidecar", "image": "s"}], replicas=5), patch_type="strategic")
    (applied,) = apiserver.apply(
        deployment([{"name": "dns", "image": "2", "ports": ports}], strategy={"type": "Recreate"})
    )
    containers = applied["spec"]["template"]["spec"]["containers"]
    assert [(item["image"], item.get("ports")) for item in containers] == [("2", ports), ("s", None)]
    assert (applied["spec"]["replicas"], applied["spec"]["strategy"]) == (5, {"type": "Recreate"})


def test_rejects_unknown_fields_by_default(server: Server) -> None:
    for _ in ("create", "update"):
        with pytest.raises(Rejected, match=r'unknown field "spec\.lnes"'):
            server.apply(kite(lnes=1))
        assert server.apply(kite(lnes=1), strict=False)[0]["spec"] == {}


def test_rejection_has_code_reason_causes_and_file(server: Server, tmp_path: Path) -> None:
    (tmp_path / "a.yaml").write_text(KITE.replace("2", "many"))
    with pytest.raises(Rejected, match=r'^Kite.example.com "a" is invalid: .*\nwhile applying .*a.yaml:1') as raised:
        server.apply(tmp_path)
    assert (raised.value.code, raised.value.reason) == (422, "Invalid")
    assert [cause[:2] for cause in raised.value.causes] == [("spec.lines", "FieldValueTypeInvalid")]


def test_rejects_kinds_that_are_not_served(server: Server) -> None:
    with pytest.raises(Rejected, match=r'no matches for kind "Balloon" .*: apply its CRD first'):
        server.apply({**kite(), "kind": "Balloon"})
    with pytest.raises(Rejected, match="its API is off"):
        server.apply({"apiVersion": "coordination.k8s.io/v1beta1", "kind": "LeaseCandidate", "metadata": {"name": "a"}})
    with pytest.raises(Rejected, match="it is served as apps/v1"):
        server.apply({**kite(), "kind": "Deployment"})


def test_rejects_a_crd_whose_names_conflict(server: Server) -> None:
    with pytest.raises(Rejected, match=r'CRD gliders.example.com: "KiteList" is already in use'):
        server.apply(CRD.replace("kites", "gliders"))


def test_a_test_hook_is_left_out_of_a_file_but_not_of_a_dictionary(apiserver: Server, tmp_path: Path) -> None:
    hook = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "annotations": {"helm.sh/hook": "test"}}}
    (tmp_path / "all.yaml").write_text(json.dumps(hook) + json.dumps(hook | {"metadata": {"name": "b"}}))
    assert [obj["metadata"]["name"] for obj in apiserver.apply([tmp_path / "all.yaml", hook])] == ["b", "a"]
