"""How a test chooses what becomes of pods, Nodes, claims and load balancers."""

from datetime import timedelta
from ipaddress import ip_address
from typing import Any

import pytest

from crdkit.simulation.kubelet.behavior import parse_behavior
from crdkit.testing import Server
from scripts.workloads.steps import manifest
from tests.support.simulation.cluster import annotate, conditions, messages, start, status

pytestmark = pytest.mark.slow


def container(cluster: Server, pod: str) -> dict[str, Any]:
    return status(cluster, f"Pod/{pod}")["containerStatuses"][0]


def test_node_exists_from_the_start(cluster: Server) -> None:
    node = cluster.get("Node", "crdkit")
    assert node["spec"] == {}
    assert node["status"]["nodeInfo"]["architecture"] == node["metadata"]["labels"]["kubernetes.io/arch"]
    assert node["status"]["daemonEndpoints"] == {"kubeletEndpoint": {"Port": 10250}}
    assert "InPlacePodVerticalScalingInitContainers" in node["status"]["declaredFeatures"]
    cluster.simulation.advance(0)
    lease = cluster.get("Lease", "crdkit", namespace="kube-node-lease")
    assert lease["metadata"]["ownerReferences"][0]["uid"] == node["metadata"]["uid"]


def test_manual_node_gets_no_lease(cluster: Server) -> None:
    metadata = {"name": "own", "annotations": {"crdkit/simulate": "manual"}}
    cluster.apply({"apiVersion": "v1", "kind": "Node", "metadata": metadata})
    cluster.simulation.advance(0)
    assert [lease["metadata"]["name"] for lease in cluster.list("Lease", namespace="kube-node-lease")] == ["crdkit"]


def test_pod_starts_after_the_startup_time(cluster: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cluster._backend.simulation.cluster().kubelet, "startup_seconds", 600)
    for _ in range(2):  # A new pod with the same name takes as long.
        start(cluster, "Pod/web")
        cluster.simulation.advance(300)
        assert container(cluster, "web")["state"] == {"waiting": {"reason": "ContainerCreating"}}
        cluster.simulation.advance(300)
        assert container(cluster, "web")["ready"]
        cluster.delete("Pod", "web")
        cluster.simulation.advance(0)


def test_waiting_reason(cluster: Server) -> None:
    start(cluster, "Pod/web", {"fate": "pending,reason=ImagePullBackOff"})
    assert container(cluster, "web")["state"] == {"waiting": {"reason": "ImagePullBackOff"}}
    annotate(cluster, "Pod/web", "unready")
    assert "running" in container(cluster, "web")["state"]
    assert conditions(cluster, "Pod/web")["Ready"] == "False/ContainersNotReady"


def test_exit_code_after_a_duration(cluster: Server) -> None:
    start(cluster, "Pod/task", {"fate": "fail,exitCode=42,after=1h", "restartPolicy": "Never"})
    cluster.simulation.advance(timedelta(minutes=30))
    assert status(cluster, "Pod/task")["phase"] == "Running"
    cluster.simulation.advance(timedelta(minutes=31))
    assert container(cluster, "task")["state"]["terminated"]["exitCode"] == 42


def test_out_of_memory_crash_loop(cluster: Server) -> None:
    start(cluster, "Pod/web", {"fate": "fail,reason=OOMKilled,restarts=5"})
    found = container(cluster, "web")
    last = found["lastState"]["terminated"]
    assert (found["restartCount"], last["reason"], last["exitCode"]) == (5, "OOMKilled", 137)


def test_active_deadline(cluster: Server) -> None:
    start(cluster, "Pod/web", {"activeDeadlineSeconds": 600})
    cluster.simulation.advance(601)
    assert (status(cluster, "Pod/web")["phase"], status(cluster, "Pod/web")["reason"]) == ("Failed", "DeadlineExceeded")


def test_rules_apply_to_existing_and_future_pods_unless_they_are_annotated(cluster: Server) -> None:
    start(cluster, "Pod/old", {"image": "db:1"})
    cluster.simulation.behave("fail", image="db:*")
    cluster.simulation.behave("pending", labels={"app": "labeled"})
    for name, pod in ("new", {}), ("labeled", {}), ("chosen", {"fate": "running"}), ("other", {"image": "web:1"}):
        start(cluster, f"Pod/{name}", {"image": "db:2"} | pod)
    states = {
        name: container(cluster, name)["state"].get("waiting", {}).get("reason")
        for name in ("old", "new", "labeled", "chosen", "other")
    }
    crashing = "CrashLoopBackOff"
    assert states == {"old": crashing, "new": crashing, "labeled": "ContainerCreating", "chosen": None, "other": None}


MIGRATE = {"initContainers": [{"name": "migrate", "image": "migrate:1"}]}


@pytest.mark.parametrize("match", [{"container": "migrate"}, {"image": "migrate:*"}])
def test_init_container_that_fails_holds_back_the_pod(cluster: Server, match: dict[str, Any]) -> None:
    cluster.simulation.behave("fail", **match)
    start(cluster, "Pod/web", MIGRATE)
    found = status(cluster, "Pod/web")
    assert (found["phase"], conditions(cluster, "Pod/web")["Initialized"]) == (
        "Pending",
        "False/ContainersNotInitialized",
    )
    assert found["initContainerStatuses"][0]["state"]["waiting"]["reason"] == "CrashLoopBackOff"
    assert container(cluster, "web")["state"] == {"waiting": {"reason": "PodInitializing"}}
    start(cluster, "Pod/task", MIGRATE | {"restartPolicy": "Never"})
    assert status(cluster, "Pod/task")["phase"] == "Failed"
    cluster.simulation.behave("succeed,after=1m", **match)
    cluster.simulation.advance(61)
    assert conditions(cluster, "Pod/web")["Ready"] == "True/"


def test_rule_for_a_whole_pod_leaves_its_init_containers_alone(cluster: Server) -> None:
    cluster.simulation.behave("running", image="*")
    start(cluster, "Pod/web", MIGRATE)
    assert conditions(cluster, "Pod/web")["Ready"] == "True/"


def test_one_container_of_two_fails_alone(cluster: Server) -> None:
    cluster.simulation.behave("fail", container="b")
    start(cluster, "Pod/web", spec={"containers": [{"name": name, "image": "app:1"} for name in "ab"]})
    found = status(cluster, "Pod/web")
    assert (found["phase"], [each["ready"] for each in found["containerStatuses"]]) == ("Running", [True, False])


def test_restarts_of_a_job_grow_until_its_backoff_limit(cluster: Server) -> None:
    start(cluster, "Job/work", {"fate": "fail", "restartPolicy": "OnFailure"}, spec={"backoffLimit": 4})
    cluster.simulation.advance(35)
    assert [pod["status"]["containerStatuses"][0]["restartCount"] for pod in cluster.list("Pod")] == [3]
    cluster.simulation.advance(40)
    assert conditions(cluster, "Job/work")["Failed"] == "True/BackoffLimitExceeded"


@pytest.mark.parametrize(("shutdown", "seconds", "exit_code"), [("10s", 10, 0), ("1h", 30, 137)])
def test_pod_stays_terminating(cluster: Server, shutdown: str, seconds: int, exit_code: int) -> None:
    start(cluster, "Pod/web", {"fate": f"running,shutdown={shutdown}", "finalizers": ["example.com/keep"]})
    cluster.delete("Pod", "web")
    cluster.simulation.advance(seconds - 8)
    assert "running" in container(cluster, "web")["state"]
    cluster.simulation.advance(9)
    assert container(cluster, "web")["state"]["terminated"]["exitCode"] == exit_code


def test_new_image_restarts_the_container(cluster: Server) -> None:
    start(cluster, "Pod/web")
    cluster.patch("Pod", "web", [{"op": "replace", "path": "/spec/containers/0/image", "value": "app:2"}])
    cluster.simulation.advance(1)
    found = container(cluster, "web")
    assert (found["image"], found["restartCount"], found["ready"]) == ("docker.io/library/app:2", 1, True)
    assert "terminated" in found["lastState"]


def test_summary_names_pods_that_succeed_by_default_and_rules_that_match_nothing(cluster: Server) -> None:
    cluster.simulation.behave("succeed", pod="chosen-*")
    cluster.simulation.behave("fail", image="typo:*")
    for name in ("hook", "chosen"):
        start(cluster, f"Job/{name}")
    cluster.simulation.advance(1)
    cluster.delete("Job", "chosen")
    cluster.simulation.advance(1)
    first, second = cluster.simulation.gaps()
    assert first.startswith("Job hook: The command of a container is not simulated")
    assert second == "no pod matched the behavior rule for image=typo:*"


def test_addresses_are_reserved_ones(cluster: Server) -> None:
    start(cluster, "Pod/web")
    assert all(ip_address(status(cluster, "Pod/web")[name]).is_reserved for name in ("podIP", "hostIP"))


def test_controllers_let_a_second_write_come_first(cluster: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.simulation.informers._REACTION_SECONDS", 60)
    path = "/apis/apps/v1/namespaces/default/deployments"
    created = cluster.request("POST", path, manifest("Deployment", "web", {}, {})).body
    for _ in range(20):  # Each request gives the controllers a turn.
        assert cluster.list("ReplicaSet") == []
    assert cluster.request("PUT", f"{path}/web", created).code == 200


@pytest.mark.parametrize("target", ["Deployment/web", "Namespace/default"])
def test_inherited_annotation_takes_effect_until_it_is_removed(cluster: Server, target: str) -> None:
    start(cluster, "Deployment/web")
    annotate(cluster, target, "fail")
    assert conditions(cluster, "Deployment/web")["Available"].startswith("False")
    annotate(cluster, target, None)
    assert conditions(cluster, "Deployment/web")["Available"].startswith("True")


def test_controllers_follow_a_status_that_the_test_has_taken_over(cluster: Server) -> None:
    start(cluster, "StatefulSet/db", {"fate": "manual"})
    assert "containerStatuses" not in status(cluster, "Pod/db-0")
    ready = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    cluster.patch("Pod", "db-0", {"status": ready}, subresource="status")
    cluster.simulation.advance(0)
    assert status(cluster, "StatefulSet/db")["readyReplicas"] == 1
    cluster.delete("StatefulSet", "db")
    cluster.wait_for_deletion("Pod", "db-0")


def test_pods_leave_a_node_that_is_not_ready_after_five_minutes(cluster: Server) -> None:
    start(cluster, "Deployment/web")
    start(cluster, "Node/spare")
    annotate(cluster, "Node/crdkit", "fail")
    assert conditions(cluster, "Deployment/web")["Available"].startswith("False")
    cluster.simulation.advance(301)
    assert conditions(cluster, "Deployment/web")["Available"].startswith("True")
    assert {pod["spec"]["nodeName"]: "deletionTimestamp" in pod["metadata"] for pod in cluster.list("Pod")} == {
        "crdkit": True,
        "spare": False,
    }
    annotate(cluster, "Node/crdkit", None)
    assert [pod["spec"]["nodeName"] for pod in cluster.list("Pod")] == ["spare"]


def test_pod_on_a_node_that_does_not_exist_never_starts(cluster: Server) -> None:
    start(cluster, "Pod/web", {"nodeName": "missing"})
    assert status(cluster, "Pod/web")["phase"] == "Pending"
    cluster.simulation.advance(60)
    assert cluster.list("Pod") == []


def test_invalid_annotation_is_reported_and_counts_as_pending(cluster: Server) -> None:
    start(cluster, "Pod/web", {"fate": "fial"})
    assert status(cluster, "Pod/web")["phase"] == "Pending"
    assert "'fial' is not one of" in messages(cluster, "InvalidAnnotation")[0]
    assert len(cluster.simulation.gaps()) == 1


@pytest.mark.parametrize(
    "value", ["", "succeed,exitCode=1", "fail,exitCode=0", "fail,after=soon", "fail,after=-1s", "pending,reason=a b"]
)
def test_invalid_values(value: str) -> None:
    with pytest.raises(ValueError, match=r"not|must|invalid"):
        parse_behavior(value)


def test_claims_and_load_balancers_wait_while_pending(cluster: Server) -> None:
    annotate(cluster, "Namespace/default", "pending")
    start(cluster, "PersistentVolumeClaim/data")
    start(cluster, "Service/web", spec={"type": "LoadBalancer", "ports": [{"port": 80}]})
    assert (status(cluster, "pvc/data")["phase"], status(cluster, "Service/web")["loadBalancer"]) == ("Pending", {})
    annotate(cluster, "Namespace/default", None)
    assert status(cluster, "pvc/data")["phase"] == "Bound"
    assert status(cluster, "Service/web")["loadBalancer"]["ingress"][0]["ip"].startswith("198.1")


def test_claim_is_expanded(cluster: Server) -> None:
    start(cluster, "PersistentVolumeClaim/data")
    start(cluster, "PersistentVolumeClaim/data", spec={"resources": {"requests": {"storage": "2Gi"}}})
    assert status(cluster, "pvc/data")["capacity"] == cluster.list("pv")[0]["spec"]["capacity"] == {"storage": "2Gi"}


def test_without_controllers_only_the_kubelet_and_the_provisioners_run() -> None:
    with Server(simulate=True, controllers=False, tls=False) as server:
        start(server, "Deployment/web")
        start(server, "Pod/unscheduled")
        start(server, "Pod/placed", {"nodeName": "crdkit"})
        phases = {pod["metadata"]["name"]: pod["status"]["phase"] for pod in server.list("Pod")}
        assert phases == {"placed": "Running", "unscheduled": "Pending"}
        assert server.get("Lease", "crdkit", namespace="kube-node-lease")["spec"]["holderIdentity"] == "crdkit"
