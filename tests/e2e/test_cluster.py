"""The kubectl commands that span many built-in kinds."""

import base64
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from scripts.support.shared_data import SHARED
from tests.support.e2e.kubectl import NEWEST, Kubectl
from tests.support.requirements import Requirement

INSTALLS = SHARED / "installs"
NO_INSTALLS = pytest.param(None, marks=pytest.mark.skip(reason=Requirement.SHARED_DATA.reason))

pytestmark = [pytest.mark.slow, pytest.mark.parametrize("kubectl", NEWEST, indirect=True)]


@pytest.mark.parametrize("name", sorted(path.name for path in INSTALLS.glob("*.yaml")) or [NO_INSTALLS])
def test_public_operators_install_without_warnings(kubectl: Kubectl, name: str) -> None:
    result = kubectl.run("apply", "--server-side", "-f", str(INSTALLS / name))
    assert (result.returncode, result.stderr) == (0, "")


def test_get_all_describe_and_cluster_info(kubectl: Kubectl) -> None:
    kubectl("create", "deployment", "web", "--image=nginx", "--port=80")
    kubectl("expose", "deployment", "web")
    kubectl("create", "job", "once", "--image=busybox")
    assert {"deployment.apps/web", "service/web", "job.batch/once"} <= set(kubectl("get", "all").split())
    assert "25% max unavailable, 25% max surge" in kubectl("describe", "all")
    assert "is running at" in kubectl("cluster-info")


def test_exec_and_logs_explain_that_nothing_runs(kubectl: Kubectl) -> None:
    kubectl("run", "a", "--image=busybox", '--overrides={"spec":{"nodeName":"n"}}')
    assert "crdkit runs no nodes or containers" in kubectl.fails("exec", "a", "--", "ls")
    assert "crdkit runs no nodes or containers" in kubectl.fails("logs", "a")


def test_the_log_of_an_unscheduled_pod_is_empty(kubectl: Kubectl) -> None:
    for name in "abc":  # Stray bytes after one response would show when the connection is reused.
        kubectl("run", name, "--image=busybox")
    result = kubectl.run("logs", "--selector=run")
    assert (result.returncode, result.stdout, result.stderr) == (0, "", "")


def test_a_token_has_the_permissions_of_its_service_account(kubectl: Kubectl) -> None:
    kubectl("create", "serviceaccount", "operator")
    kubectl("create", "rolebinding", "operator", "--clusterrole=view", "--serviceaccount=default:operator")
    token = "--token=" + kubectl("create", "token", "operator").strip()
    kubectl(token, "get", "deployments")
    assert "Forbidden" in kubectl.fails(token, "get", "secrets")
    kubectl("delete", "serviceaccount", "operator")
    assert "Unauthorized" in kubectl.fails(token, "get", "deployments")


def signing_request() -> Any:
    builder = x509.CertificateSigningRequestBuilder().subject_name(x509.Name.from_rfc4514_string("CN=a"))
    pem = builder.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256()).public_bytes(
        serialization.Encoding.PEM
    )
    return {
        "apiVersion": "certificates.k8s.io/v1",
        "kind": "CertificateSigningRequest",
        "metadata": {"name": "a"},
        "spec": {"request": base64.b64encode(pem).decode(), "signerName": "example.com/ca", "usages": ["any"]},
    }


def test_approving_and_signing_need_permissions_on_the_signer(kubectl: Kubectl) -> None:
    def grant(name: str, **rule: list[str]) -> None:
        role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": name}}
        kubectl("create", "-f-", stdin=role | {"rules": [{"apiGroups": ["certificates.k8s.io"], **rule}]})
        kubectl("create", "clusterrolebinding", name, f"--clusterrole={name}", "--user=ann")

    def set_condition(name: str) -> str:
        patch = f'--patch={{"status":{{"conditions":[{{"type":"{name}","status":"True"}}]}}}}'
        return kubectl.fails("--as=ann", "patch", "csr/a", "--subresource=status", patch)

    grant("requests", verbs=["create", "get", "patch", "update"], resources=["*"])
    kubectl("--as=ann", "create", "-f-", stdin=signing_request())
    assert "user not permitted to sign" in set_condition("Failed")
    assert 'may not add a condition of type "Approved"' in set_condition("Approved")
    assert "user not permitted to approve" in kubectl.fails("--as=ann", "certificate", "approve", "a")
    grant("approver", verbs=["approve"], resources=["signers"], resourceNames=["example.com/*"])
    kubectl("--as=ann", "certificate", "approve", "a")
    assert kubectl("get", "csr/a").split()[-4:] == ["example.com/ca", "ann", "<none>", "Approved"]
