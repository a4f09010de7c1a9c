"""ComponentStatuses."""

from tests.support.apiserver.registry import Api


async def test_component_statuses_are_computed(api: Api) -> None:
    target = {"of": ("", "v1", "componentstatuses"), "form": ("Table", "v1")}
    response = await api.request("list", query="fieldSelector=metadata.name=etcd-0", **target)
    assert [row["cells"] for row in response.body["rows"]] == [["etcd-0", "Healthy", "ok", ""]]
    assert response.warnings == ["v1 ComponentStatus is deprecated in v1.19+"]
    assert (await api.request("get", "other", **target)).code == 404
