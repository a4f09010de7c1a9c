"""The options of the test server for admission, and the controllers that meet them."""

import pytest

from crdkit.testing import Rejected, Server

POD = {"metadata": {"labels": {"app": "a"}}, "spec": {"containers": [{"name": "a", "image": "a"}]}}
SERVICE = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "hooks"},
    "spec": {"selector": {"app": "a"}, "ports": [{"port": 443}]},
}
CONFIG_MAP = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}

pytestmark = pytest.mark.slow


def webhook_configuration(phase: str) -> dict:
    webhook = {
        "name": f"{phase.lower()}.example.com",
        "clientConfig": {"service": {"namespace": "default", "name": "hooks"}},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"], "operations": ["CREATE"]}],
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
    }
    type_meta = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": f"{phase}WebhookConfiguration"}
    return {**type_meta, "metadata": {"name": "hooks"}, "webhooks": [webhook]}


def workload(kind: str, **spec) -> dict:
    spec = {"selector": {"matchLabels": {"app": "a"}}, "template": POD, **spec}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": kind.lower()}, "spec": spec}


def test_webhook_without_a_server_names_the_remedies():
    with Server(controllers=False) as server:
        server.apply(webhook_configuration("Validating"))
        with pytest.raises(Rejected, match=r'service "hooks" not found$'):
            server.apply(CONFIG_MAP)
        server.apply(SERVICE)
        with pytest.raises(
            Rejected, match=r"--service-resolver hooks.default=HOST:PORT, or .*--skip-unresolved-webhooks"
        ):
            server.apply(CONFIG_MAP)


def test_webhooks_without_a_server_can_be_skipped(caplog):
    with Server(controllers=False, skip_unresolved_webhooks=True) as server:
        for obj in (webhook_configuration("Mutating"), webhook_configuration("Validating"), CONFIG_MAP):
            server.apply(obj)
        assert server.get("ConfigMap", "a")["metadata"]["name"] == "a"
    assert 'skipped the admission webhook "mutating.example.com"' in caplog.text
    assert 'skipped the admission webhook "validating.example.com"' in caplog.text


def test_api_service_with_endpoints_is_not_proxied_and_blocks_nothing():
    spec = {"group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}
    spec["service"] = {"namespace": "default", "name": "hooks"}
    api = {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": "v1.example.com"}}
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "a"}}
    for version in ("1.33", "1.34"):
        with Server(simulate=True, kube_version=version) as server:
            for obj in ({**api, "spec": spec}, SERVICE, workload("Deployment"), namespace):
                server.apply(obj)
            server.wait_for("APIService", "v1.example.com", lambda obj: "NotProxied" in str(obj["status"]))
            server.delete("Namespace", "a")
            server.wait_for_deletion("Namespace", "a")


def test_simulated_controllers_have_the_permissions_to_set_owners():
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    stateful_set = workload(
        "StatefulSet",
        volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": claim}],
        persistentVolumeClaimRetentionPolicy={"whenDeleted": "Delete", "whenScaled": "Delete"},
    )
    volumes = [{"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"spec": claim}}}]
    job = {"template": {"spec": {**POD["spec"], "restartPolicy": "Never", "volumes": volumes}}}
    cron_job = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "a"}}
    controller = {"apiVersion": "v1", "kind": "ReplicationController", "metadata": {"name": "a"}}
    with Server(simulate=True, enable_admission_plugins=["OwnerReferencesPermissionEnforcement"]) as server:
        for obj in (workload("Deployment"), workload("DaemonSet"), stateful_set, SERVICE):
            server.apply(obj)
        server.apply({**controller, "spec": {"template": POD}})
        server.apply({**cron_job, "spec": {"schedule": "* * * * *", "jobTemplate": {"spec": job}}})
        server.simulation.advance(60)
        for kind, name in (
            ("Deployment", "deployment"),
            ("StatefulSet", "statefulset"),
            ("ReplicationController", "a"),
        ):
            server.wait_for(kind, name, lambda obj: obj["status"].get("readyReplicas"))
        server.wait_for("DaemonSet", "daemonset", lambda obj: obj["status"].get("numberReady"))
        server.wait_for(
            "PersistentVolumeClaim", "data-statefulset-0", lambda obj: obj["metadata"].get("ownerReferences")
        )
        assert server.list("EndpointSlice", namespace="default")
        assert [event["message"] for event in server.list("Event") if "forbidden" in event["message"]] == []
