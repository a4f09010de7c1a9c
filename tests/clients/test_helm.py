"""Helm 3, which uses a client-side three-way merge, and Helm 4, which uses server-side apply."""

import json
from pathlib import Path
from typing import Any, Final

import pytest

from crdkit.testing import Server
from tests.support.clients.helm import Helm
from tests.support.programs import HELM_3, HELM_4

pytestmark = pytest.mark.slow

CHART: Final = str(Path(__file__).with_name("chart"))
KITE: Final = "/apis/example.com/v1/namespaces/default/kites/red"
MERGE: Final = "application/merge-patch+json"


@pytest.fixture(params=[HELM_3, HELM_4])
def helm(apiserver: Server, tmp_path: Path, request: pytest.FixtureRequest) -> Helm:
    return Helm(request.param, apiserver.kubeconfig, tmp_path)


def spec(server: Server) -> Any:
    return server.request("GET", KITE).body["spec"]


def test_a_release_is_installed_upgraded_rolled_back_and_uninstalled(helm: Helm, apiserver: Server) -> None:
    assert "STATUS: deployed" in helm("install", "red", CHART)
    created = apiserver.request("GET", KITE).body
    assert (created["spec"], created["metadata"]["labels"]) == (
        {"lines": 1, "color": "red"},
        {"app.kubernetes.io/managed-by": "Helm"},
    )
    assert created["metadata"]["annotations"]["meta.helm.sh/release-name"] == "red"

    apiserver.request("PATCH", KITE, {"spec": {"owner": "ann"}}, content_type=MERGE)
    helm("upgrade", "red", CHART, "--set", "lines=2,color=")
    assert spec(apiserver) == {"lines": 2, "owner": "ann"}
    helm("rollback", "red", "1")
    assert spec(apiserver) == {"lines": 1, "color": "red", "owner": "ann"}

    history = json.loads(helm("history", "red", "-o", "json"))
    assert [item["status"] for item in history] == ["superseded", "superseded", "deployed"]
    assert [item["name"] for item in json.loads(helm("list", "-o", "json"))] == ["red"]
    secrets = apiserver.request(
        "GET", "/api/v1/namespaces/default/secrets?labelSelector=owner=helm,status=deployed"
    ).body["items"]
    assert [(item["metadata"]["name"], item["type"]) for item in secrets] == [
        ("sh.helm.release.v1.red.v3", "helm.sh/release.v1")
    ]

    helm("uninstall", "red")
    assert apiserver.request("GET", KITE).code == 404
    assert apiserver.request("GET", "/api/v1/namespaces/default/secrets?labelSelector=owner=helm").body["items"] == []
    assert (
        apiserver.request("GET", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/kites.example.com").code
        == 200
    )


def test_rejected_object_fails_the_release(helm: Helm, apiserver: Server) -> None:
    stderr = helm.fails("install", "red", CHART, "--set", "lines=0")
    assert "spec.lines in body should be greater than or equal to 1" in stderr
    (release,) = json.loads(
        helm("list", "--all", "-o", "json") if major_version(helm) == 3 else helm("list", "-o", "json")
    )
    assert release["status"] == "failed"
    assert "STATUS: deployed" in helm("upgrade", "--install", "red", CHART, "--set", "lines=1")
    assert spec(apiserver) == {"lines": 1, "color": "red"}


def major_version(helm: Helm) -> int:
    return int(helm("version", "--template", "{{.Version}}").removeprefix("v").partition(".")[0])


def test_install_into_a_new_namespace(helm: Helm, apiserver: Server) -> None:
    helm("install", "red", CHART, "--namespace", "sky", "--create-namespace", "--wait", "--timeout", "10s")
    assert apiserver.request("GET", "/apis/example.com/v1/namespaces/sky/kites/red").code == 200
    assert json.loads(helm("list", "-o", "json")) == []
    assert len(json.loads(helm("list", "-A", "-o", "json"))) == 1
    assert "kind: Kite" in helm("get", "manifest", "red", "-n", "sky")


def test_dry_run_changes_nothing(helm: Helm, apiserver: Server) -> None:
    assert "kind: Kite" in helm("template", "red", CHART)
    helm("install", "red", CHART)
    assert "lines: 2" in helm("upgrade", "red", CHART, "--set", "lines=2", "--dry-run=server")
    assert spec(apiserver)["lines"] == 1


@pytest.mark.parametrize("helm", [HELM_4], indirect=True)
def test_helm_4_needs_force_to_resolve_a_conflict(helm: Helm, apiserver: Server) -> None:
    helm("install", "red", CHART)
    apiserver.request("PATCH", f"{KITE}?fieldManager=ann", {"spec": {"lines": 7}}, content_type=MERGE)
    assert 'conflict with "ann" using example.com/v1: .spec.lines' in helm.fails(
        "upgrade", "red", CHART, "--set", "lines=2"
    )
    helm("upgrade", "red", CHART, "--set", "lines=2", "--force-conflicts")
    assert spec(apiserver) == {"lines": 2, "color": "red"}


@pytest.mark.parametrize("helm", [HELM_4], indirect=True)
def test_helm_4_client_side_merge(helm: Helm, apiserver: Server) -> None:
    helm("install", "red", CHART, "--server-side=false")
    apiserver.request("PATCH", KITE, {"spec": {"owner": "ann"}}, content_type=MERGE)
    helm("upgrade", "red", CHART, "--set", "lines=2,color=")
    assert spec(apiserver) == {"lines": 2, "owner": "ann"}
    assert {entry["operation"] for entry in apiserver.request("GET", KITE).body["metadata"]["managedFields"]} == {
        "Update"
    }


def test_the_starter_chart_is_installed_upgraded_and_uninstalled(helm: Helm, apiserver: Server, tmp_path: Path) -> None:
    chart, deployments = str(tmp_path / "web"), "/apis/apps/v1/namespaces/default/deployments"
    helm("create", chart)
    helm("install", "web", chart)
    helm("upgrade", "web", chart, "--set", "image.tag=next,ingress.enabled=true,autoscaling.enabled=true")
    [deployment] = apiserver.request("GET", deployments).body["items"]
    assert deployment["spec"]["template"]["spec"]["containers"][0]["image"] == "nginx:next"
    helm("uninstall", "web")
    assert apiserver.request("GET", deployments).body["items"] == []
