"""The stand-in for kind that ``crdkit run --fake-kind`` provides."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.programs import needs_kubectl

pytestmark = [pytest.mark.slow, pytest.mark.skipif(os.name != "posix", reason="crdkit run needs Linux or macOS")]


@pytest.fixture(autouse=True)
def isolated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("KIND_CLUSTER_NAME", raising=False)


def run(*commands: str) -> tuple[list[str], list[str]]:
    """Run shell commands that must all succeed, and return the lines of their standard output and error."""
    arguments = [sys.executable, "-m", "crdkit", "run", "--fake-kind", "--", "sh", "-c", " && ".join(commands)]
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
    assert output == ["e2e", "kind-e2e", "4", "3", "node/crdkit", "e2e"]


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
    assert [each["name"] for each in json.loads(Path("other").read_bytes())["contexts"]] == ["production", "kind-kind"]
