"""The stand-in for kind that ``crdkit run --fake-kind`` provides."""

import base64
import json
import os
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.support.programs import needs_kubectl

pytestmark = [pytest.mark.slow, pytest.mark.skipif(os.name != "posix", reason="crdkit run needs Linux or macOS")]


@pytest.fixture(autouse=True)
def isolated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("KIND_CLUSTER_NAME", raising=False)


def run(*commands: str, options: Sequence[str] = ()) -> tuple[list[str], list[str]]:
    """Run shell commands that must all succeed, and return the lines of their standard output and error."""
    arguments = [
        sys.executable,
        "-m",
        "crdkit",
        "run",
        "--fake-kind",
        *options,
        "--",
        "sh",
        "-c",
        " && ".join(commands),
    ]
    result = subprocess.run(arguments, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr
    return result.stdout.splitlines(), result.stderr.splitlines()


@needs_kubectl
def test_a_suite_creates_uses_and_deletes_a_cluster() -> None:
    pods = "kubectl --kubeconfig own --context kind-e2e -n kube-system wait pods --for condition=Ready"
    output, _ = run(
        "kind get clusters",
        "kind create cluster --retain --name e2e --wait 5m",
        "kind get clusters",
        "kubectl config current-context",
        "kind get kubeconfig --name e2e > own",
        f"{pods} -l 'component in (etcd,kube-apiserver,kube-controller-manager,kube-scheduler)' | grep -c .",
        f"{pods} -l 'k8s-app in (kindnet,kube-dns,kube-proxy)' | grep -c .",
        "kubectl get node $(kind get nodes -n e2e) -o name",
        "kind load docker-image example.com/operator --name e2e",
        "kind export logs logs --name e2e",
        "kind delete cluster --name other",
        "kind get clusters",
        "kind delete clusters --all",
        "kind get clusters",
    )
    assert output == ["e2e", "kind-e2e", "4", "3", "node/e2e-control-plane", "e2e"]


def test_differences_from_kind_are_reported() -> None:
    Path("kind.yaml").write_text("{kind: Cluster, name: a, nodes: [{role: worker}]}")
    _, errors = run(
        "kind load docker-image assumed-to-exist",
        "kind create cluster --config - --image kindest/node < kind.yaml",
        "! kind create cluster --name a",
        "! kind create cluster --name b",
        "! kind get kubeconfig --name b",
        "! kind build node-image",
        "kind delete cluster --name a",
        "! kind load docker-image image --name a",
        "kind create cluster",
    )
    assert [line.partition("kind: ")[2] for line in errors] == [
        "load docker-image does nothing: there are no containers",
        "warning: these have no effect: nodes, --image",
        *['node(s) already exist for a cluster with the name "a"; only one is supported'] * 2,
        'no nodes found for cluster "b"',
        '"build node-image" is not supported',
        'no nodes found for cluster "a"',
        "warning: this cluster still has the objects of the deleted one",
    ]


def test_other_kubeconfigs_are_merged_but_the_users_own_is_not_touched() -> None:
    Path(".kube").mkdir()
    for name in (".kube/config", "other"):
        Path(name).write_text("contexts: [{name: production}]")
    Path("link").symlink_to(".kube/config")
    run(
        "! KUBECONFIG= kind create cluster",
        "! kind create cluster --kubeconfig link",
        "kind create cluster --kubeconfig other",
        "KUBECONFIG=other kind export kubeconfig",
    )
    assert Path(".kube/config").read_text() == "contexts: [{name: production}]"
    assert [each["name"] for each in json.loads(Path("other").read_bytes())["contexts"]] == ["kind-kind", "production"]


@needs_kubectl
def test_the_administrator_has_a_client_certificate() -> None:
    whoami = "kubectl auth whoami -o jsonpath='{.status.userInfo.username} {.status.userInfo.groups}{\"\\n\"}'"
    output, _ = run(
        whoami,
        "kind create cluster --name e2e --kubeconfig own",
        f"{whoami} --kubeconfig own",
        "kubectl --kubeconfig own auth can-i -A '*' '*'",
        "kubectl --kubeconfig own get --raw /crdkit/clock | grep -o now",
    )
    admin = 'kubernetes-admin ["kubeadm:cluster-admins","system:authenticated"]'
    assert output == [admin, admin, "yes", "now"]
    config = json.loads(Path("own").read_bytes())
    assert config["contexts"] == [{"name": "kind-e2e", "context": {"cluster": "kind-e2e", "user": "kind-e2e"}}]
    (user,) = config["users"]
    assert {key: base64.b64decode(value).splitlines()[0] for key, value in user["user"].items()} == {
        "client-certificate-data": b"-----BEGIN CERTIFICATE-----",
        "client-key-data": b"-----BEGIN RSA PRIVATE KEY-----",
    }


@needs_kubectl
def test_the_only_node_is_named_after_the_cluster() -> None:
    output, errors = run(
        "kubectl get nodes -o name",
        "kind create cluster --name e2e",
        "kubectl run web --image nginx > /dev/null",
        "kubectl wait pod/web --for condition=Ready > /dev/null",
        "kubectl get pods -A --no-headers -o custom-columns=:spec.nodeName | uniq",
        "kubectl get nodes -o json > nodes",
    )
    assert (output, errors) == (["node/kind-control-plane", "e2e-control-plane"], [])
    (node,) = json.loads(Path("nodes").read_bytes())["items"]
    assert node["metadata"]["labels"] == {
        "beta.kubernetes.io/arch": "amd64",
        "beta.kubernetes.io/os": "linux",
        "kubernetes.io/arch": "amd64",
        "kubernetes.io/hostname": "e2e-control-plane",
        "kubernetes.io/os": "linux",
        "node-role.kubernetes.io/control-plane": "",
    }
    assert node["spec"] == {"providerID": "kind://docker/e2e/e2e-control-plane"}


@needs_kubectl
def test_a_node_with_pods_keeps_its_name_also_after_a_restart(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KIND_CLUSTER_NAME", "first")
    run("kubectl run web --image nginx", "kubectl wait pod/web --for condition=Ready", options=["--data-dir", "data"])
    output, errors = run("kind create cluster --name e2e", "kubectl get nodes -o name", options=["--data-dir", "data"])
    assert output == ["node/first-control-plane"]
    assert errors == [
        (
            "crdkit's kind: warning: the Node keeps the name first-control-plane, because it already has pods. "
            "To name it e2e-control-plane from the start, set KIND_CLUSTER_NAME=e2e for crdkit run"
        )
    ]


@needs_kubectl
def test_pytest_kind_uses_the_stand_in_and_the_installed_kubectl(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)  # Those of this suite are unknown to the other.
    Path("pytest_kind").mkdir()
    Path("pytest_kind/cluster.py").write_text(
        "from pathlib import Path\n"
        "class KindCluster:\n"
        "    def __init__(self, name, kubectl_path=Path('not-downloaded')):\n"
        "        self.kind_path, self.kubectl_path = Path('downloaded'), kubectl_path\n"
    )
    Path("test_suite.py").write_text(
        "from pathlib import Path\n"
        "from shutil import which\n"
        "from pytest_kind.cluster import KindCluster\n"
        "def test_paths():\n"
        "    assert vars(KindCluster('a')) == {f'{name}_path': Path(which(name)) for name in ('kind', 'kubectl')}\n"
        "    assert KindCluster('a', kubectl_path=Path(__file__)).kubectl_path == Path(__file__)\n"
    )
    Path("test_other.py").write_text("def test_without_pytest_kind(): assert True")
    output, _ = run(
        f"{sys.executable} -m pytest -q -p pytest_kind.cluster test_suite.py | grep -o '1 passed'",
        f"{sys.executable} -m pytest -q test_other.py | grep -o '1 passed'",
    )
    assert output == ["1 passed", "1 passed"]
