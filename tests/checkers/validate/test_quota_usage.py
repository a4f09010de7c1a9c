"""The manifests that are applied together use up the ResourceQuotas of a live cluster, in their order."""

import json

import pytest

from crdkit.testing import Server
from tests.support.checkers.repository import deployment, obj, project, write  # noqa: F401
from tests.support.cli.commands import validate
from tests.support.programs import needs_helm, needs_kustomize

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("project")]

NO_RECORD = "Helm cannot store the Secret of the release"
OWNED = {
    "labels": {"app.kubernetes.io/managed-by": "Helm"},
    "annotations": {"meta.helm.sh/release-name": "r", "meta.helm.sh/release-namespace": "default"},
}


def quota(**hard: object) -> dict[str, object]:
    return obj("ResourceQuota", "q", spec={"hard": hard})


def secret(name: str) -> dict[str, object]:
    return obj("Secret", name)


def service(name: str, kind: str = "ClusterIP") -> dict[str, object]:
    return obj("Service", name, spec={"type": kind, "ports": [{"port": 1}]})


def pod(name: str) -> dict[str, object]:
    return obj("Pod", name, spec={"containers": [{"name": "a", "image": "a"}]})


def hook(manifest, event: str, policy: str = "before-hook-creation") -> dict[str, object]:
    annotations = {"helm.sh/hook": event, "helm.sh/hook-delete-policy": policy}
    return manifest | {"metadata": manifest["metadata"] | {"annotations": annotations}}


def owned(manifest) -> dict[str, object]:
    return manifest | {"metadata": manifest["metadata"] | OWNED}


def enforce(apiserver: Server, manifest) -> None:
    apiserver.request("POST", "/api/v1/namespaces/default/resourcequotas?fieldManager=helm", manifest)
    apiserver.wait_for("ResourceQuota", "q", lambda live: live.get("status", {}).get("used"))


def stream(*manifests: object) -> str:
    return "".join(f"---\n{json.dumps(manifest)}\n" for manifest in manifests)


def rejected(*arguments: str) -> list[str]:
    """Return the names of the objects that a quota rejects, or NO_RECORD."""
    report = validate(*arguments, "--against=cluster:")
    errors = [finding for finding in report["findings"] if finding["severity"] == "error"]
    assert all(" quota: q" in error["message"] for error in errors), errors
    return [NO_RECORD if NO_RECORD in e["message"] else e["object"].split()[1].removeprefix("default/") for e in errors]


def in_file(*manifests: object) -> list[str]:
    write({"a.yaml": stream(*manifests)})
    return rejected("a.yaml")


def in_chart(*manifests: object) -> list[str]:
    chart = {"apiVersion": "v2", "name": "c", "version": "1.0.0"}
    write({"c/Chart.yaml": chart, "c/templates/a.yaml": stream(*manifests)})
    return rejected("c", "--helm-option=--name-template=r")


def test_each_object_gets_what_the_earlier_ones_have_left(apiserver: Server) -> None:
    apiserver.apply(secret("old"))
    enforce(apiserver, quota(secrets=2, pods=0))
    assert in_file(secret("old"), secret("a"), secret("a"), deployment()) == []
    assert in_file(secret("a"), secret("old"), secret("b")) == ["b"]
    generated = {"apiVersion": "v1", "kind": "Secret", "metadata": {"generateName": "a"}}
    assert len(in_file(generated, generated)) == 1


def test_an_update_is_charged_only_the_difference(apiserver: Server) -> None:
    apiserver.apply([service("a", "LoadBalancer"), service("b")])
    enforce(apiserver, quota(**{"services.loadbalancers": 1}))
    assert in_file(service("a", "LoadBalancer"), service("b", "LoadBalancer")) == ["b"]
    assert in_file(service("a"), service("b", "LoadBalancer")) == []


def test_all_plain_files_share_their_usage_in_any_number_of_processes(apiserver: Server) -> None:
    enforce(apiserver, quota(secrets=500))
    write({"a/a.yaml": stream(*(secret(f"s{number}") for number in range(500))), "test/a.yaml": secret("other")})
    assert rejected("a", "test", "--jobs=2") == ["other"]


@needs_kustomize
def test_each_overlay_begins_with_the_usage_of_the_cluster(apiserver: Server) -> None:
    enforce(apiserver, quota(secrets=1))
    for name in ("prod", "staging"):
        write({f"{name}/kustomization.yaml": {"resources": ["a.yaml"]}, f"{name}/a.yaml": secret(name)})
    assert rejected("prod", "staging") == []


def test_new_limits_apply_to_the_objects_that_follow_them(apiserver: Server) -> None:
    enforce(apiserver, quota(secrets=0))
    assert in_file(quota(secrets=0, pods=0), secret("a")) == ["a"]
    assert in_file(quota(pods=0), secret("a")) == ["a"]  # The update keeps a limit that it does not name.
    assert in_file(quota(secrets=1, configmaps=0), secret("a"), obj("ConfigMap", "c")) == []
    assert in_file(secret("a"), quota(secrets=1)) == ["a"]


def test_only_a_workload_that_changes_needs_room_for_a_pod(apiserver: Server) -> None:
    apiserver.apply(unchanged := deployment())
    enforce(apiserver, quota(pods=0))
    write({"same.yaml": unchanged, "more.yaml": unchanged | {"spec": unchanged["spec"] | {"replicas": 2}}})
    assert len(validate("same.yaml", "--against=cluster:")["findings"]) == 1
    path = "/apis/apps/v1/namespaces/default/deployments/a/status"
    apiserver.request("PUT", path, apiserver.get("Deployment", "a") | {"status": {"replicas": 1}})
    assert validate("same.yaml", "--against=cluster:")["findings"] == []
    assert [finding["severity"] for finding in validate("more.yaml", "--against=cluster:")["findings"]] == ["warning"]


@needs_helm
def test_an_install_has_no_objects_of_an_upgrade(apiserver: Server) -> None:
    enforce(apiserver, quota(services=3))
    name = "r{{ .Release.Revision }}"
    assert in_chart(service(f"a{name}"), hook(service(f"b{name}"), "pre-install,pre-upgrade")) == []


@needs_helm
def test_another_driver_of_helm_needs_no_secret(apiserver: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    enforce(apiserver, quota(secrets=0))
    monkeypatch.setenv("HELM_DRIVER", "configmap")
    assert in_chart(service("a")) == []


@needs_helm
def test_the_record_of_a_release_comes_before_its_objects_and_its_limits(apiserver: Server) -> None:
    enforce(apiserver, owned(quota(secrets=1)))
    assert in_chart(quota(secrets=1), secret("a")) == ["a"]
    assert in_chart(quota(secrets=2), secret("a")) == []
    assert in_chart(quota(secrets=2), hook(secret("a"), "pre-upgrade")) == ["a"]
    assert in_chart(quota(secrets=0)) == []
    apiserver.apply(secret("other"))
    assert in_chart(quota(secrets=9)) == [NO_RECORD]


@needs_helm
def test_only_the_hooks_that_run_are_charged(apiserver: Server) -> None:
    enforce(apiserver, quota(**{"requests.cpu": 1}))
    events = ["test", "pre-delete", "post-rollback", "pre-install", "post-upgrade"]
    manifests = [obj("ConfigMap", "c"), *(hook(pod(event), event) for event in events)]
    assert in_chart(*manifests) == ["pre-install"]
    apiserver.apply(owned(manifests[0]))
    assert in_chart(*manifests) == ["post-upgrade"]


@needs_helm
def test_a_hook_keeps_its_share_until_it_is_deleted(apiserver: Server) -> None:
    enforce(apiserver, quota(services=2))  # The other Service is the API server's.
    assert in_chart(service("a"), hook(service("b"), "pre-install")) == ["a"]
    assert in_chart(service("a"), hook(service("b"), "pre-install", "hook-succeeded")) == []
    assert in_chart(service("a"), hook(service("b"), "post-install", "hook-succeeded")) == ["b"]
    temporary = [hook(service(name), "pre-install", "hook-succeeded") for name in "ba"]
    assert in_chart(*temporary) == ["b"]  # Helm sorts hooks by their names.
    apiserver.request("POST", "/api/v1/namespaces/default/services", hook(service("b"), "pre-install"))
    assert in_chart(hook(service("b"), "pre-install")) == []
