"""Controllers are API clients: their writes pass through admission, under their own users."""

import re
from pathlib import Path

import pytest

import crdkit
from crdkit.testing import AdmissionRequest, Denied, Server
from scripts.support.waiting import wait_until

pytestmark = pytest.mark.slow

CONTROLLER = "system:serviceaccount:kube-system:"
TEAM = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}}

DIRECT_WRITERS = {
    "apiserver/auth/service_accounts/key_source.py",
    "apiserver/controllers/crd_finalizer.py",
    "apiserver/controllers/crd_status.py",
    "checkers/dry_run/cluster.py",
    "apiserver/resources/bootstrap/seeding.py",
    "apiserver/resources/core/pod/subresources/actions.py",
    "apiserver/resources/core/pod/subresources/eviction.py",
    "apiserver/resources/core/service/allocator.py",
}
"""The modules that docs/architecture.md lists as writing without admission."""


def test_only_the_listed_modules_write_around_the_pipeline() -> None:
    source = Path(crdkit.__file__).parent
    write = re.compile(r"await .*(cache\.(put|delete)|store\.(put|remove)|delete_entry)\(")
    writers = {
        path.relative_to(source).as_posix() for path in source.rglob("*.py") if write.search(path.read_text("utf-8"))
    }
    assert {
        name for name in writers if not name.startswith(("apiserver/registry/", "apiserver/storage/"))
    } == DIRECT_WRITERS


def record_users(server: Server, kind: str, operation: str) -> list[str]:
    """Return a list that collects the user of each write with this operation to an object of this kind."""
    users: list[str] = []
    server.webhooks.validate(kind, lambda request: users.append(request.user), operations=[operation])
    return users


def test_namespace_defaults_and_their_deletion_are_admitted(apiserver: Server) -> None:
    accounts, config_maps = (record_users(apiserver, kind, "CREATE") for kind in ("ServiceAccount", "ConfigMap"))
    deletions = record_users(apiserver, "ConfigMap", "DELETE")
    apiserver.apply(TEAM)
    apiserver.wait_for("ConfigMap", "kube-root-ca.crt", namespace="team")
    apiserver.delete("Namespace", "team")
    apiserver.wait_for_deletion("Namespace", "team")
    assert accounts == [f"{CONTROLLER}service-account-controller"]
    assert config_maps == [f"{CONTROLLER}root-ca-cert-publisher"]
    assert deletions == [f"{CONTROLLER}namespace-controller"]


def test_rejected_default_account_is_retried_and_does_not_block_the_root_ca(apiserver: Server) -> None:
    is_open = False

    def gate(_request: AdmissionRequest) -> None:
        if not is_open:
            raise Denied("not yet")

    apiserver.webhooks.validate("ServiceAccount", gate)
    apiserver.apply(TEAM)
    apiserver.wait_for("ConfigMap", "kube-root-ca.crt", namespace="team")
    assert apiserver.list("ServiceAccount", namespace="team") == []
    is_open = True
    apiserver.wait_for("ServiceAccount", "default", namespace="team")


def test_role_aggregation_is_admitted(apiserver: Server) -> None:
    users = record_users(apiserver, "ClusterRole", "UPDATE")
    role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole"}
    rule = {"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}
    selector = {"clusterRoleSelectors": [{"matchLabels": {"part": "yes"}}]}
    apiserver.apply(role | {"metadata": {"name": "part", "labels": {"part": "yes"}}, "rules": [rule]})
    apiserver.apply(role | {"metadata": {"name": "whole"}, "aggregationRule": selector})
    apiserver.wait_for("ClusterRole", "whole", lambda whole: whole["rules"] == [rule])
    assert users == [f"{CONTROLLER}clusterrole-aggregation-controller"]
    apiserver.delete("ClusterRole", "part")
    wait_until(lambda: not apiserver.get("ClusterRole", "whole")["rules"])


def test_deletion_webhook_blocks_a_namespace_until_it_relents(apiserver: Server) -> None:
    is_protected = True

    def protect(request: AdmissionRequest) -> None:
        if is_protected:
            raise Denied("still needed")

    def content_failure(namespace: dict) -> bool:
        return any("still needed" in condition["message"] for condition in namespace["status"]["conditions"])

    apiserver.webhooks.validate("Secret", protect, operations=["DELETE"])
    apiserver.apply(TEAM)
    apiserver.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "key", "namespace": "team"}})
    apiserver.delete("Namespace", "team")
    apiserver.wait_for("Namespace", "team", content_failure)
    assert len(apiserver.list("Secret", namespace="team")) == 1
    is_protected = False
    apiserver.wait_for_deletion("Namespace", "team")
