"""PodDisruptionBudgets."""

from tests.support.apiserver.registry import Api
from tests.support.apiserver.resources import create_errors
from tests.support.apiserver.workloads import ObjectClient


async def test_a_strategic_merge_patch_replaces_the_selector(api: Api) -> None:
    client = ObjectClient(api, "policy/v1/poddisruptionbudgets")
    await client.create({"spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "shop"}}}})
    spec = {"selector": {"matchLabels": {"tier": "web"}}}
    response = await client.request("patch", {"spec": spec}, type="application/strategic-merge-patch+json")
    assert response.body["spec"] == {"minAvailable": 1, **spec}


def test_rejects_a_percentage_above_100() -> None:
    assert create_errors("PodDisruptionBudget", {"spec": {"minAvailable": "101%"}}) == [
        'spec.minAvailable: Invalid value: "101%": must not be greater than 100%'
    ]
