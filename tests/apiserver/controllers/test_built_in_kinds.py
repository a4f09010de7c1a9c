"""The controllers for namespace defaults, pod termination, storage protection and quota."""

import pytest

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.controllers.manager import ControllerManager, CRDControllers
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from scripts.support.waiting import eventually
from tests.support.apiserver.objects import CLAIM_SPEC, Objects, pod_spec

pytestmark = pytest.mark.slow

POD_WITH_CLAIM = pod_spec(nodeName="node", volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "a"}}])


class Cluster(Objects):
    def __init__(self, registry):
        super().__init__(registry, "shop")
        self.manager = ControllerManager(registry, grace=0, root_ca="PEM")

    async def settled(self, kind, name="a"):
        """Return an object once every controller has seen the changes so far."""
        for controller in self.manager.controllers:
            await controller.sync()
        return await self.get(kind, name)

    async def wait_until_gone(self, kind, name="a"):
        async def is_gone():
            return await self.get(kind, name) is None

        await eventually(is_gone)


@pytest.fixture
async def cluster(caplog):
    cache = Cache(MemoryDriver())
    await cache.start()
    registry = Registry(cache, V1_36)
    await registry.start(CRDControllers(registry))
    cluster = Cluster(registry)
    await cluster.manager.start()
    await cluster.create("Namespace", "shop")
    yield cluster
    await cluster.manager.stop()
    await registry.stop()
    await cache.close()
    assert not caplog.get_records("call")


async def test_namespace_defaults_are_restored(cluster):
    account = await cluster.settled("ServiceAccount", "default")
    await cluster.delete("ServiceAccount", "default")
    assert (await cluster.patch("ConfigMap", "kube-root-ca.crt", data={"ca.crt": "other"})).code == 200
    assert (await cluster.settled("ServiceAccount", "default"))["metadata"]["uid"] != account["metadata"]["uid"]
    assert (await cluster.get("ConfigMap", "kube-root-ca.crt"))["data"] == {"ca.crt": "PEM"}


async def test_pod_in_a_new_namespace_gets_the_default_account(cluster):
    spec = (await cluster.create("Pod", spec=pod_spec()))["spec"]
    assert spec["serviceAccountName"] == spec["serviceAccount"] == "default"
    assert spec["volumes"][0]["name"] == spec["containers"][0]["volumeMounts"][0]["name"]
    assert (await cluster.patch("Pod", metadata={"labels": {"a": "b"}})).body["spec"] == spec


async def test_pod_follows_its_account(cluster):
    spec = pod_spec(serviceAccountName="a")
    assert (await cluster.dry_run("Pod", spec=spec)).message.endswith('shop/a: serviceaccount "a" not found')
    await cluster.create("ServiceAccount", automountServiceAccountToken=False, imagePullSecrets=[{"name": "pull"}])
    spec = (await cluster.create("Pod", spec=spec))["spec"]
    assert (spec.get("volumes"), spec["imagePullSecrets"]) == (None, [{"name": "pull"}])


async def test_storage_is_held_until_its_pod_is_gone(cluster):
    volume = {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/data"}}
    await cluster.create("VolumeAttributesClass", driverName="example.com", parameters={"speed": "high"})
    await cluster.create("PersistentVolume", spec=volume | {"claimRef": {"namespace": "shop", "name": "a"}})
    await cluster.patch("PersistentVolume", status={"phase": "Bound"})
    await cluster.create("PersistentVolumeClaim", spec=CLAIM_SPEC | {"volumeAttributesClassName": "a"})
    await cluster.create("Pod", spec=POD_WITH_CLAIM)
    kinds = ("PersistentVolumeClaim", "PersistentVolume", "VolumeAttributesClass")
    for kind in kinds:
        await cluster.delete(kind)
        assert await cluster.settled(kind)
    await cluster.delete("Pod")
    for kind in kinds:
        await cluster.wait_until_gone(kind)


async def test_pod_is_left_to_its_kubelet(cluster):
    await Objects(cluster.api.registry, "kube-node-lease").create("Lease", "node")
    await cluster.create("Pod", spec=POD_WITH_CLAIM)
    await cluster.delete("Pod")
    assert (await cluster.settled("Pod"))["metadata"]["deletionGracePeriodSeconds"] == 30


@pytest.mark.parametrize("year", [2020, 2200])
async def test_pod_is_deleted_if_its_kubelet_has_no_recent_heartbeat(cluster, year):
    spec = {"renewTime": f"{year}-01-01T00:00:00.000000Z", "leaseDurationSeconds": 40}
    await Objects(cluster.api.registry, "kube-node-lease").create("Lease", "node", spec=spec)
    await cluster.create("Pod", spec=POD_WITH_CLAIM)
    await cluster.delete("Pod")
    await cluster.wait_until_gone("Pod")


async def test_job_and_namespace_deletions_complete(cluster):
    for name in "ab":
        await cluster.create("Job", name, spec={"template": {"spec": pod_spec(restartPolicy="Never")}})
    await cluster.create("PersistentVolumeClaim", spec=CLAIM_SPEC)
    await cluster.create("Pod", spec=POD_WITH_CLAIM)
    await cluster.delete("Job")
    await cluster.wait_until_gone("Job")
    await cluster.delete("Namespace", "shop")
    await cluster.wait_until_gone("Namespace", "shop")
    assert not [entry.key for entry in cluster.api.registry.cache.list("").entries if "/shop/" in entry.key]


async def test_quota_is_counted_and_released(cluster):
    await cluster.create("Pod", spec=pod_spec({"resources": {"requests": {"memory": "1Gi"}}}))
    await cluster.create("ResourceQuota", spec={"hard": {"memory": "1Gi", "count/pods": "2"}})
    assert (await cluster.settled("ResourceQuota"))["status"]["used"] == {"memory": "1Gi", "count/pods": "1"}
    await cluster.patch("Pod", status={"phase": "Succeeded"})
    assert (await cluster.settled("ResourceQuota"))["status"]["used"] == {"memory": "0", "count/pods": "1"}
    await cluster.delete("Pod")
    assert (await cluster.settled("ResourceQuota"))["status"]["used"] == {"memory": "0", "count/pods": "0"}


async def test_quota_counts_devices_as_extended_resources(cluster):
    await cluster.create("DeviceClass", spec={"extendedResourceName": "example.com/gpu"})
    await cluster.create("Pod", spec=pod_spec({"resources": {"limits": {"example.com/gpu": "1"}}}))
    request = {"name": "a", "exactly": {"deviceClassName": "a", "count": 2}}
    await cluster.create("ResourceClaim", spec={"devices": {"requests": [request]}})
    await cluster.create("ResourceQuota", spec={"hard": {"requests.example.com/gpu": "9"}})
    assert (await cluster.settled("ResourceQuota"))["status"]["used"] == {"requests.example.com/gpu": "3"}
    await cluster.delete("ResourceClaim")
    assert (await cluster.settled("ResourceQuota"))["status"]["used"] == {"requests.example.com/gpu": "1"}
