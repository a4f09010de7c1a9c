"""Scaling, rollouts, failures and deletion of simulated workloads."""

from __future__ import annotations

import pytest

from crdkit.controllers.simulation.workloads import MAX_PODS
from tests.controllers.simulation.conftest import Cluster, conditions, outcome, template, workload
from tests.support.waiting import eventually

each_kind = pytest.mark.parametrize("kind", ["Deployment", "StatefulSet", "DaemonSet"])
JOB = {"template": template(restartPolicy="Never")}


@each_kind
async def test_pods_are_created_updated_replaced_and_deleted(cluster: Cluster, kind: str) -> None:
    await cluster.create(kind, workload())
    assert await cluster.ready_images() == ["web:1"]
    await cluster.patch(kind, spec={"template": template("web:2")})
    (pod,) = await cluster.all("Pod")
    await cluster.delete("Pod", pod["metadata"]["name"])
    (replacement,) = await cluster.all("Pod")
    assert replacement["metadata"]["uid"] != pod["metadata"]["uid"]
    assert await cluster.ready_images() == ["web:2"]
    obj = await cluster.get(kind)
    assert obj["status"]["observedGeneration"] == obj["metadata"]["generation"] == 2
    await cluster.delete(kind, propagationPolicy="Foreground")
    assert await cluster.all("Pod") == await cluster.all(kind) == []


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
async def test_scaling(cluster: Cluster, kind: str) -> None:
    await cluster.create(kind, workload())
    for replicas in (4, 2, 0):
        await cluster.patch(kind, spec={"replicas": replicas})
        assert len({pod["status"]["podIP"] for pod in await cluster.all("Pod")}) == replicas
        assert (await cluster.get(kind))["status"].get("readyReplicas", 0) == replicas


@each_kind
async def test_the_annotation_takes_effect_until_it_is_removed(cluster: Cluster, kind: str) -> None:
    await cluster.create(kind, workload(), **outcome("pending"))
    assert [pod["status"]["phase"] for pod in await cluster.all("Pod")] == ["Pending"]
    for value, ready in ((None, ["web:1"]), ("fail", []), (None, ["web:1"]), ("typo", [])):
        await cluster.patch(kind, metadata=outcome(value))
        assert await cluster.ready_images() == ready
    assert {event["reason"] for event in await cluster.all("Event")} == {"InvalidAnnotation"}


@each_kind
async def test_orphans_are_adopted(cluster: Cluster, kind: str) -> None:
    await cluster.create(kind, workload())
    (before,) = await cluster.all("Pod")
    await cluster.delete(kind, propagationPolicy="Orphan")
    await cluster.create(kind, workload())
    assert [pod["metadata"]["uid"] for pod in await cluster.all("Pod")] == [before["metadata"]["uid"]]
    await cluster.delete(kind)
    assert await cluster.all("Pod") == []


@pytest.mark.parametrize(("strategy", "survivors"), [("RollingUpdate", 2), ("Recreate", 0)])
async def test_a_failed_rollout_is_rolled_back(cluster: Cluster, strategy: str, survivors: int) -> None:
    await cluster.create("Deployment", workload(replicas=2, strategy={"type": strategy}))
    await cluster.patch("Deployment", spec={"template": {"metadata": outcome("fail")}})
    assert len(await cluster.ready_images()) == survivors
    assert conditions(await cluster.get("Deployment"))["Progressing"] == "False"
    await cluster.patch("Deployment", spec={"template": {"metadata": outcome(None)}, "revisionHistoryLimit": 0})
    deployment = await cluster.get("Deployment")
    assert conditions(deployment) == {"Available": "True", "Progressing": "True"}
    assert deployment["metadata"]["annotations"] == {"deployment.kubernetes.io/revision": "3"}
    assert len(await cluster.all("ReplicaSet")) == 1


async def test_a_relabeled_pod_is_not_replaced(cluster: Cluster) -> None:
    await cluster.create("ReplicaSet", workload())
    (pod,) = await cluster.all("Pod")
    await cluster.patch("Pod", pod["metadata"]["name"], metadata={"labels": None})
    assert len(await cluster.all("Pod")) == 1


async def test_a_replica_set_keeps_the_annotations_for_a_rollback(cluster: Cluster) -> None:
    await cluster.create("Deployment", workload(), annotations={"team": "shop", "crdkit/simulate": "fail"})
    (replica_set,) = await cluster.all("ReplicaSet")
    assert replica_set["metadata"]["annotations"] == {"team": "shop", "deployment.kubernetes.io/revision": "1"}


async def test_a_paused_deployment_scales_but_does_not_roll_out(cluster: Cluster) -> None:
    await cluster.create("Deployment", workload())
    await cluster.patch("Deployment", spec={"paused": True, "replicas": 2, "template": template("web:2")})
    assert await cluster.ready_images() == ["web:1", "web:1"]


async def test_a_partition_limits_an_update(cluster: Cluster) -> None:
    await cluster.create("StatefulSet", workload(replicas=3, updateStrategy={"rollingUpdate": {"partition": 1}}))
    await cluster.patch("StatefulSet", spec={"template": template("web:2")})
    assert await cluster.ready_images() == ["web:1", "web:2", "web:2"]


async def test_rejected_pods_are_reported_once_and_retried(cluster: Cluster) -> None:
    await cluster.create("ResourceQuota", {"hard": {"pods": "0"}})
    await cluster.create("Deployment", workload())
    assert conditions(await cluster.get("Deployment"))["ReplicaFailure"] == "True"
    (event,) = await cluster.all("Event")
    assert "exceeded quota" in event["message"]
    await cluster.delete("ResourceQuota")
    await eventually(cluster.ready_images)
    assert "ReplicaFailure" not in conditions(await cluster.get("Deployment"))


async def test_the_number_of_pods_is_limited(cluster: Cluster) -> None:
    await cluster.create("Deployment", workload(replicas=2**31 - 1))
    deployment = await cluster.get("Deployment")
    assert (deployment["status"]["readyReplicas"], conditions(deployment)["ReplicaFailure"]) == (MAX_PODS, "True")


async def test_scheduling_gates_hold_a_pod_back(cluster: Cluster) -> None:
    await cluster.create("Pod", template(schedulingGates=[{"name": "example.com/wait"}])["spec"])
    assert await cluster.ready_images() == []
    await cluster.patch("Pod", spec={"schedulingGates": None})
    assert await cluster.ready_images() == ["web:1"]
    assert (await cluster.get("Node", "crdkit"))["spec"] == {}


@pytest.mark.parametrize("mode", ["Indexed", "NonIndexed"])
async def test_a_job_runs_is_suspended_and_completes(cluster: Cluster, mode: str) -> None:
    await cluster.create(
        "Job", JOB | {"completions": 3, "parallelism": 2, "completionMode": mode}, **outcome("running")
    )
    assert (await cluster.get("Job"))["status"]["active"] == 2
    await cluster.patch("Job", spec={"suspend": True})
    assert await cluster.all("Pod") == []
    await cluster.patch("Job", spec={"suspend": False}, metadata=outcome(None))
    assert conditions(await cluster.get("Job"))["Complete"] == "True"
    assert [pod["status"]["phase"] for pod in await cluster.all("Pod")] == ["Succeeded"] * 3


async def test_a_namespace_makes_its_jobs_fail(cluster: Cluster) -> None:
    await cluster.patch("Namespace", "default", metadata=outcome("fail"))
    await cluster.create("Job", JOB)
    assert conditions(await cluster.get("Job")) == {"FailureTarget": "True", "Failed": "True"}


async def test_a_job_with_another_controller_is_left_alone(cluster: Cluster) -> None:
    await cluster.create("Job", JOB | {"managedBy": "example.com/queue"})
    assert (await cluster.get("Job"))["status"] == {}
