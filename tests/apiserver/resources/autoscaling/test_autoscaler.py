"""HorizontalPodAutoscalers in both versions."""

import pytest

from crdkit.apimachinery.meta.version import V1_36, V1_37, KubeVersion
from tests.support.apiserver.objects import Objects
from tests.support.apiserver.registry import Api
from tests.support.apiserver.resources import create_errors
from tests.support.apiserver.workloads import ObjectClient

V1, V2 = (f"autoscaling/{version}/horizontalpodautoscalers" for version in ("v1", "v2"))
TARGET = {"kind": "Deployment", "name": "shop", "apiVersion": "apps/v1"}
SPEC = {"scaleTargetRef": TARGET, "maxReplicas": 5}
AVERAGE = {"type": "AverageValue", "averageValue": "3"}
QUEUE = {"name": "queue", "selector": {"matchLabels": {"Tier": "web"}}}
METRICS = [
    {
        "type": "Object",
        "object": {"describedObject": TARGET, "metric": QUEUE, "target": {"type": "Value", "value": "1"}},
    },
    {"type": "External", "external": {"metric": QUEUE, "target": AVERAGE}},
    {"type": "Pods", "pods": {"metric": QUEUE, "target": AVERAGE}},
    {"type": "ContainerResource", "containerResource": {"name": "cpu", "container": "app", "target": AVERAGE}},
]


async def test_a_write_through_v1_keeps_the_fields_of_v2(api: Api) -> None:
    created = await ObjectClient(api, V2).create({"spec": SPEC | {"metrics": METRICS, "behavior": {}}})
    await ObjectClient(api, V1).patch(spec={"maxReplicas": 9})
    assert (await ObjectClient(api, V1).patch("status", metadata={"annotations": None})).code == 200
    obj = (await ObjectClient(api, V2).request("get")).body
    assert obj["spec"] == created["spec"] | {"maxReplicas": 9}
    assert "annotations" not in obj["metadata"]
    assert any("f:metrics" in entry["fieldsV1"].get("f:spec", {}) for entry in obj["metadata"]["managedFields"])


@pytest.mark.parametrize("name", ["metrics", "behavior", "current-metrics", "conditions"])
@pytest.mark.parametrize("value", ["{", "1", "[1]", '[{"pods": 1, "type": 1}]', '{"ScaleUp": []}'])
async def test_drops_malformed_annotations(api: Api, name: str, value: str) -> None:
    annotations = {f"autoscaling.alpha.kubernetes.io/{name}": value}
    obj = await ObjectClient(api, V1).create({"spec": SPEC}, annotations=annotations)
    assert "annotations" not in obj["metadata"]


@pytest.mark.parametrize(("kube", "valid"), [(V1_36, False), (V1_37, True)])
def test_scaling_to_zero_depends_on_the_release(kube: KubeVersion, valid: bool) -> None:
    obj = {"spec": SPEC | {"minReplicas": 0, "metrics": METRICS}}
    assert (create_errors("autoscaling/v2/HorizontalPodAutoscaler", obj, kube) == []) is valid


async def test_only_empty_metrics_get_a_default(objects: Objects) -> None:
    kind = "HorizontalPodAutoscaler"
    created = await objects.create(kind, spec=SPEC | {"metrics": [], "behavior": {}})
    assert [metric["resource"]["name"] for metric in created["spec"]["metrics"]] == ["cpu"]
    response = await objects.patch(kind, spec={"behavior": {"scaleUp": {"policies": []}}})
    assert response.causes == ["spec.behavior.scaleUp.policies: Required value: must specify at least one Policy"]
