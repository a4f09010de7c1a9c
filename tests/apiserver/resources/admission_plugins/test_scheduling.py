"""The plugins for priority, runtime classes and nodes."""

import pytest

from tests.support.apiserver.objects import pod_spec


async def test_priority_comes_from_the_class(objects):
    await objects.create("PriorityClass", value=7, globalDefault=True)
    await objects.create("Pod", spec=pod_spec())
    assert (await objects.patch("Pod", spec={"priority": None, "tolerations": None})).body["spec"]["priority"] == 7
    assert "controller computed 7" in (await objects.dry_run("Pod", spec=pod_spec(priority=1))).message
    assert (
        "no PriorityClass with name b" in (await objects.dry_run("Pod", spec=pod_spec(priorityClassName="b"))).message
    )
    assert (await objects.request("delete", "PriorityClass", "system-node-critical")).code == 403


async def test_runtime_class_is_merged_into_the_pod(objects):
    scheduling = {"nodeSelector": {"sandbox": "yes"}, "tolerations": [{"operator": "Exists"}]}
    await objects.create("RuntimeClass", handler="sandbox", overhead={"podFixed": {"cpu": "1"}}, scheduling=scheduling)
    spec = (await objects.create("Pod", spec=pod_spec(runtimeClassName="a")))["spec"]
    assert spec == spec | scheduling | {"overhead": {"cpu": "1"}}
    for conflict in ({"overhead": {"cpu": "2"}}, {"nodeSelector": {"sandbox": "no"}}, {"runtimeClassName": None}):
        assert (await objects.dry_run("Pod", spec=spec | conflict)).code == 403


async def test_only_new_nodes_are_tainted(objects):
    assert (await objects.create("Node"))["spec"]["taints"][0]["key"] == "node.kubernetes.io/not-ready"
    assert (await objects.patch("Node", spec={"taints": None})).body["spec"] == {}


async def test_pods_get_the_zone_of_their_node(objects):
    zone = {"topology.kubernetes.io/zone": "north"}
    await objects.create("Node", metadata={"name": "a", "labels": zone | {"other": "label"}})
    assert (await objects.dry_run("Pod", spec=pod_spec(nodeName="a"))).body["metadata"]["labels"] == zone
    await objects.create("Pod", spec=pod_spec())
    binding = {"metadata": {"name": "a"}, "target": {"kind": "Node", "name": "a"}}
    await objects.request("create", "Pod", "a", binding, subresource="binding")
    assert (await objects.get("Pod"))["metadata"]["labels"] == zone


@pytest.mark.parametrize(
    ("name", "message"),
    [("", "resource name may not be empty"), ("a/b", "invalid resource name \"a/b\": [may not contain '/']")],
)
async def test_runtime_class_name_that_cannot_be_looked_up(objects, name, message):
    response = await objects.dry_run("Pod", spec=pod_spec(runtimeClassName=name))
    assert (response.code, response.message) == (500, message)
