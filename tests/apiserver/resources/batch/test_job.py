"""Jobs: generated labels, updates, status and deletion."""

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import V1_34, V1_36, V1_37
from tests.support.apiserver.registry import Api
from tests.support.apiserver.workloads import ObjectClient, job, pod_template


@pytest.fixture
def client(api: Api) -> ObjectClient:
    return ObjectClient(api, "batch/v1/jobs")


@pytest.mark.parametrize("labels", [{}, {"app": "shop"}])
async def test_inherits_the_generated_labels(client: ObjectClient, labels: JsonObject) -> None:
    obj = await client.create(job(template=pod_template(restartPolicy="Never") | {"metadata": {"labels": labels}}))
    assert obj["metadata"]["labels"] == obj["spec"]["template"]["metadata"]["labels"]
    assert obj["metadata"]["labels"]["controller-uid"] == obj["metadata"]["uid"]
    assert (await client.request("update", obj)).body == obj


@pytest.mark.parametrize(("existing", "expected"), [([], ["orphan"]), (["foregroundDeletion"], ["foregroundDeletion"])])
async def test_orphans_pods_by_default(client: ObjectClient, existing: list[str], expected: list[str]) -> None:
    await client.create(job(), finalizers=existing)
    response = await client.request("delete")
    assert response.body["metadata"]["finalizers"] == expected
    assert response.warnings[0].startswith("child pods are preserved by default")
    assert (await client.request("delete", query="propagationPolicy=Background")).warnings == []
    assert (await client.request("get")).code == 404


@pytest.mark.parametrize(("kube", "suspend", "code"), [(V1_34, True, 422), (V1_36, True, 200), (V1_36, False, 422)])
async def test_resources_may_change_while_suspended(client: ObjectClient, suspend: bool, code: int) -> None:
    obj = await client.create(job(suspend=suspend))
    obj["spec"]["template"]["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "1"}}
    assert (await client.request("update", obj)).code == code


@pytest.mark.parametrize("kube", [V1_37])
async def test_drops_alpha_fields(client: ObjectClient) -> None:
    assert "scheduling" not in (await client.create(job(scheduling={})))["spec"]


@pytest.mark.parametrize(
    ("status", "message"),
    [
        ({"completedIndexes": "3,1"}, "non-increasing order, previous: 3, current: 1"),
        ({"completedIndexes": "0-9"}, 'too large index: "9"'),
        ({"failedIndexes": "1,"}, 'cannot convert string to integer for index: ""'),
        ({"completedIndexes": "0-5", "failedIndexes": "3,7"}, "overlap at index: 3"),
        ({"ready": 1}, "cannot set more ready pods than active"),
        ({"uncountedTerminatedPods": {"succeeded": ["a"], "failed": ["a"]}}, 'failed[0]: Duplicate value: "a"'),
    ],
)
async def test_validates_the_status(client: ObjectClient, status: JsonObject, message: str) -> None:
    await client.create(job(completionMode="Indexed", completions=9, backoffLimitPerIndex=1))
    [cause] = (await client.patch("status", status=status)).causes
    assert cause.endswith(message)


async def test_completes_only_with_times_and_the_interim_condition(client: ObjectClient) -> None:
    await client.create(job())
    conditions = [{"type": name, "status": "True"} for name in ("Complete", "SuccessCriteriaMet")]
    assert len((await client.patch("status", status={"conditions": conditions[:1]})).causes) == 3
    times = {"startTime": "2020-01-01T00:00:00Z", "completionTime": "2020-01-01T00:05:00Z"}
    await client.patch("status", status={"conditions": conditions, "succeeded": 1, **times})
    table = (await client.request("get", form=("Table", "v1"))).body
    assert table["rows"][0]["cells"][:4] == ["a", "Complete", "1/1", "5m"]
