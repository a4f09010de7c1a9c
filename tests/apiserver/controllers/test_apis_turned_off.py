"""A server and its controllers keep working while ``--runtime-config`` turns off built-in APIs."""

import asyncio
import logging

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, V1_33, KubeVersion
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apiserver.controllers.work_queue import WorkQueue
from crdkit.apiserver.resources.registry import KindNotServed
from crdkit.testing import Server
from scripts.support.waiting import wait_until

TEMPLATE = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "a", "image": "a"}]}}
POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "namespace": "shop"}, "spec": TEMPLATE["spec"]}
SERVICE = POD | {"kind": "Service", "spec": {"selector": {"a": "b"}, "ports": [{"port": 80}]}}
DEPLOYMENT = {
    "apiVersion": "apps/v1",
    "kind": "Deployment",
    "metadata": {"name": "a"},
    "spec": {"selector": {"matchLabels": {"a": "b"}}, "template": TEMPLATE},
}


def errors_in(caplog: pytest.LogCaptureFixture) -> list[str]:
    return [record.getMessage() for record in caplog.records if record.exc_info or "retrying" in record.getMessage()]


async def test_work_for_a_kind_that_is_off_is_reported_once_and_not_retried(caplog: pytest.LogCaptureFixture) -> None:
    async def reconcile(_key: str) -> None:
        await asyncio.sleep(0)
        raise KindNotServed("batch/v1/jobs is turned off")

    queue = WorkQueue(reconcile, name="CronJobs", workers=1)
    queue.start()
    queue.add("a", "b")
    with caplog.at_level(logging.WARNING):
        await queue.drain()
    assert len(queue) == 0
    assert caplog.messages == ["CronJobs: cannot finish its work, since batch/v1/jobs is turned off"]


@pytest.mark.slow
@pytest.mark.parametrize("kube", [V1_33, DEFAULT], ids=str)
def test_a_server_with_only_the_needed_apis_runs_pods(kube: KubeVersion, caplog: pytest.LogCaptureFixture) -> None:
    needed = {kind.resource_path: True for kind in all_kinds(kube) if "server" in kind.needed_by}
    plugins = sorted({plugin for kind in all_kinds(kube) for plugin in kind.needed_by} - {"server"})
    apis = {"api/all": False} | needed
    with Server(kube_version=kube, runtime_config=apis, disable_admission_plugins=plugins, simulate=True) as server:
        server.apply([{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}])
        server.wait_for("serviceaccount", "default", lambda _: True, namespace="shop")
        server.apply([SERVICE, POD | {"metadata": POD["metadata"] | TEMPLATE["metadata"]}])
        server.wait_for("pod", "a", lambda pod: pod["status"]["phase"] == "Running", namespace="shop")
        server.wait_for("endpoints", "a", lambda endpoints: "subsets" in endpoints, namespace="shop")
        for path in ("/openapi/v2", "/openapi/v3", "/openapi/v3/api/v1", "/apis", "/metrics", "/readyz"):
            assert server.request("GET", path).code == 200
        assert server.request("GET", "/apis/apps/v1/deployments").code == 404
        server.delete("namespace", "shop")
        server.wait_for_deletion("namespace", "shop")
        server.reset()
    assert errors_in(caplog) == []


@pytest.mark.slow
def test_a_controller_whose_children_are_off_does_not_retry(caplog: pytest.LogCaptureFixture) -> None:
    with Server(runtime_config={"apps/v1/replicasets": False}, simulate=True) as server:
        server.apply([DEPLOYMENT])
        wait_until(lambda: "apps/v1/replicasets is turned off" in caplog.text)
        server.delete("deployment", "a")
    assert errors_in(caplog) == []
