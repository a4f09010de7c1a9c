"""Simulated endpoints, load balancers and volumes."""

from __future__ import annotations

from tests.controllers.simulation.conftest import LABELS, Cluster, outcome, workload

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


async def test_endpoints_follow_the_pods(cluster: Cluster) -> None:
    await cluster.create("Service", {"selector": LABELS, "ports": [{"port": 80, "targetPort": "http"}]})
    await cluster.create("Deployment", workload(replicas=2))
    (subset,) = (await cluster.get("Endpoints"))["subsets"]
    assert subset["ports"] == [{"port": 8080, "protocol": "TCP"}]
    assert {item["ip"] for item in subset["addresses"]} == {pod["status"]["podIP"] for pod in await cluster.all("Pod")}
    await cluster.patch("Deployment", metadata=outcome("fail"), spec={"replicas": 1})
    (endpoint_slice,) = await cluster.all("EndpointSlice")
    assert [item["conditions"]["ready"] for item in endpoint_slice["endpoints"]] == [False]
    await cluster.delete("Service")
    assert await cluster.all("Endpoints") == await cluster.all("EndpointSlice") == []


async def test_a_load_balancer_gets_an_address_unless_pending(cluster: Cluster) -> None:
    await cluster.create("Service", {"type": "LoadBalancer", "ports": [{"port": 80}]}, **outcome("pending"))
    assert (await cluster.get("Service"))["status"]["loadBalancer"] == {}
    await cluster.patch("Service", metadata=outcome(None))
    assert (await cluster.get("Service"))["status"]["loadBalancer"]["ingress"][0]["ip"].startswith("198.")


async def test_claims_outlive_their_stateful_set_and_deleting_them_deletes_their_volumes(cluster: Cluster) -> None:
    await cluster.create("StatefulSet", workload(volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}]))
    await cluster.delete("StatefulSet")
    claim = await cluster.get("PersistentVolumeClaim", "data-web-0")
    volume = await cluster.get("PersistentVolume", claim["spec"]["volumeName"])
    assert claim["status"]["phase"] == volume["status"]["phase"] == "Bound"
    await cluster.delete("PersistentVolumeClaim", "data-web-0")
    assert await cluster.all("PersistentVolume") == []


async def test_a_claim_is_expanded(cluster: Cluster) -> None:
    storage_class = {"metadata": {"name": "fast"}, "provisioner": "example.com/fast", "allowVolumeExpansion": True}
    await cluster.api.request("create", body=storage_class, of=("storage.k8s.io", "v1", "storageclasses"))
    await cluster.create("PersistentVolumeClaim", CLAIM | {"storageClassName": "fast"})
    await cluster.patch("PersistentVolumeClaim", spec={"resources": {"requests": {"storage": "2Gi"}}})
    assert (await cluster.get("PersistentVolumeClaim"))["status"]["capacity"] == {"storage": "2Gi"}


async def test_a_named_volume_is_bound_to_one_claim_and_retained(cluster: Cluster) -> None:
    await cluster.create("PersistentVolumeClaim", CLAIM | {"volumeName": "web"}, "first")
    volume = {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/data"}}
    await cluster.create("PersistentVolume", volume)
    await cluster.create("PersistentVolumeClaim", CLAIM | {"volumeName": "web"}, "second")
    assert [claim["status"]["phase"] for claim in await cluster.all("PersistentVolumeClaim")] == ["Bound", "Pending"]
    await cluster.delete("PersistentVolumeClaim", "first")
    assert (await cluster.get("PersistentVolume"))["status"]["phase"] == "Released"
