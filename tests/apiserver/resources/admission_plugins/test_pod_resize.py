"""From Kubernetes 1.36 on, a resize is checked against the pod's node. The messages are those of 1.37.2."""

import pytest

from crdkit.apimachinery.meta.version import V1_35, V1_37
from tests.support.apiserver.registry import MERGE

POD_LEVEL = "InPlacePodLevelResourcesVerticalScaling"
INIT = "InPlacePodVerticalScalingInitContainers"
SIZE = {"allocatable": {"cpu": "4", "memory": "1Gi"}}


def containers(name, **requests):
    return [{"name": name, "image": "a", "resources": {"requests": requests}}]


async def resize(objects, change, **fields):
    spec = {"nodeName": "a", "containers": containers("a", cpu="1"), "initContainers": containers("b", cpu="1")}
    await objects.create("Pod", spec=spec | fields)
    return await objects.request("patch", "Pod", "a", {"spec": change}, type=MERGE, subresource="resize")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kube", "node", "cpu", "code"),
    [(V1_35, "a", "2", 200), (V1_37, "a", "2", 403), (V1_37, "a", "1", 200), (V1_37, "", "2", 200)],
)
async def test_node_of_a_changed_pod_must_exist(objects, node, cpu, code):
    response = await resize(objects, {"containers": containers("a", cpu=cpu)}, nodeName=node)
    assert response.code == code


@pytest.mark.parametrize("kube", [V1_37])
@pytest.mark.parametrize(
    ("system", "reason", "detail"),
    [
        ("windows", "UnsupportedPlatform", 'pod resize is only supported on linux nodes, node "a" is "windows"'),
        (
            "linux",
            "NodeCapacity",
            (
                "node didn't have enough allocatable resources: cpu, requested: 5000, allocatable: 4000; "
                "memory, requested: 2147483648, allocatable: 1073741824"
            ),
        ),
    ],
)
async def test_unsuitable_node(objects, system, reason, detail):
    await objects.create("Node", metadata={"name": "a", "labels": {"kubernetes.io/os": system}}, status=SIZE)
    response = await resize(objects, {"containers": containers("a", cpu="5", memory="2Gi")})
    assert response.message == f'pods "a" is forbidden: {detail}'
    assert response.body["details"]["causes"] == [{"reason": reason}]


@pytest.mark.parametrize("kube", [V1_37])
@pytest.mark.parametrize(
    ("declared", "missing"), [([], f"{POD_LEVEL}, {INIT}"), ([POD_LEVEL], INIT), ([POD_LEVEL, INIT], None)]
)
async def test_declared_features(objects, declared, missing):
    await objects.create("Node", status=SIZE | {"declaredFeatures": declared})
    change = {"resources": {"requests": {"cpu": "4"}}, "initContainers": containers("b", cpu="2")}
    response = await resize(objects, change, resources={"requests": {"cpu": "3"}})
    if missing:
        assert response.message.endswith(f'pod update requires features {missing} which are not available on node "a"')
    else:
        assert response.code == 200
