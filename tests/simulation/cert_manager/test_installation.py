"""cert-manager's CRDs, and installing the real cert-manager over them."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.testing import Rejected, Server
from tests.support.programs import HELM_4, needs_kubectl
from tests.support.simulation.cert_manager import SELF_SIGNED, Object, certificate, settle
from tests.support.simulation.cluster import conditions

pytestmark = pytest.mark.slow

NAME = "certificates.cert-manager.io"
PATH = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{NAME}"
SCHEMA = {"type": "object", "description": "Theirs", "x-kubernetes-preserve-unknown-fields": True}
VERSION = {"name": "v1", "served": True, "storage": True, "subresources": {"status": {}}}
THEIR_CRD = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": NAME, "labels": {"app": "cert-manager"}},
    "spec": {
        "group": "cert-manager.io",
        "scope": "Namespaced",
        "names": {"kind": "Certificate", "plural": "certificates", "shortNames": ["cert"]},
        "versions": [VERSION | {"schema": {"openAPIV3Schema": SCHEMA}}],
    },
}
WEB = certificate(privateKey={"algorithm": "ECDSA"})


def webhooks(service: str, group: str = "cert-manager.io") -> Object:
    webhook = {
        "name": "webhook.example.com",
        "clientConfig": {"service": {"name": service, "namespace": "cert-manager"}},
        "rules": [{"apiGroups": [group], "apiVersions": ["v1"], "operations": ["*"], "resources": ["*/*"]}],
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
    }
    type_meta = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration"}
    return type_meta | {"metadata": {"name": "hooks"}, "webhooks": [webhook]}


def is_replaced(cluster: Server) -> bool:
    return bool(cluster.get("crd", NAME)["spec"]["versions"] == THEIR_CRD["spec"]["versions"])  # type: ignore[index]


@pytest.mark.parametrize("method", ["apply", "server-side", "create"])
def test_the_real_crds_replace_ours_until_they_are_deleted(cluster: Server, method: str) -> None:
    settle(cluster, WEB)
    if method == "create":
        assert cluster.request("POST", f"{PATH.rpartition('/')[0]}?dryRun=All", THEIR_CRD).code == 409
        assert not is_replaced(cluster)
        assert [cluster.request("POST", PATH.rpartition("/")[0], THEIR_CRD).code for _ in range(2)] == [201, 409]
    elif method == "server-side":
        response = cluster.request(
            "PATCH", f"{PATH}?fieldManager=a", THEIR_CRD, content_type="application/apply-patch+yaml"
        )
        assert response.code == 200
    else:
        cluster.apply(THEIR_CRD)
    settle(cluster, webhooks("release-cert-manager-webhook"), SELF_SIGNED)
    assert is_replaced(cluster)
    assert conditions(cluster, "cert/web") == {"Ready": "True/Ready"}

    uid = cluster.get("crd", NAME)["metadata"]["uid"]
    cluster.delete("crd", NAME)
    cluster.wait_for("crd", NAME, lambda crd: crd["metadata"]["uid"] != uid)
    settle(cluster, WEB)
    assert not is_replaced(cluster)
    assert conditions(cluster, "certs/web") == {"Ready": "True/Ready"}


@pytest.mark.parametrize(("service", "group"), [("policy", "cert-manager.io"), ("cert-manager-webhook", "")])
def test_other_webhooks_are_still_called(cluster: Server, service: str, group: str) -> None:
    cluster.apply(webhooks(service, group))
    with pytest.raises(Rejected, match="failed calling webhook"):
        cluster.apply(SELF_SIGNED if group else {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}})


@pytest.mark.parametrize("helm", [HELM_4])
def test_helm_finds_our_kinds_and_replaces_their_crds(cluster: Server, helm: str, tmp_path: Path) -> None:
    (tmp_path / "templates").mkdir()
    (tmp_path / "Chart.yaml").write_text("{apiVersion: v2, name: theirs, version: 1.0.0}")
    template = '{{ if .Capabilities.APIVersions.Has "cert-manager.io/v1/Certificate" }}%s{{ end }}'
    (tmp_path / "templates/crd.yaml").write_text(template % json.dumps(THEIR_CRD))
    with cluster.redirect_clients():
        subprocess.run([helm, "install", "any", tmp_path, "-n", "cert-manager", "--create-namespace"], check=True)
    assert is_replaced(cluster)


@needs_kubectl
def test_run_applies_certificates_and_keeps_them_across_restarts(tmp_path: Path) -> None:
    (tmp_path / "in.yaml").write_text("\n---\n".join(map(json.dumps, (WEB, SELF_SIGNED))))
    run = [sys.executable, "-m", "crdkit", "run", "--simulate", "--data-dir", "data"]
    script = "kubectl wait --for=condition=Ready cert/web && kubectl get secret web -o jsonpath={.data}"
    first, second = (
        subprocess.check_output([*run, *paths, "--", "sh", "-c", script], cwd=tmp_path) for paths in (["in.yaml"], [])
    )
    assert b"tls.crt" in first
    assert first == second


@needs_kubectl
def test_a_webhook_that_has_an_address_is_called(tmp_path: Path) -> None:
    for name, obj in (("hooks.json", webhooks("cert-manager-webhook")), ("issuer.json", SELF_SIGNED)):
        (tmp_path / name).write_text(json.dumps(obj))
    options = ["--simulate", "--service-resolver", "cert-manager-webhook.cert-manager=127.0.0.1:1", "hooks.json"]
    command = [sys.executable, "-m", "crdkit", "run", *options, "--", "kubectl", "apply", "-f", "issuer.json"]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert "failed calling webhook" in result.stderr
