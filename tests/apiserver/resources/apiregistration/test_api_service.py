"""APIServices."""

from tests.support.apiserver.registry import Api


async def test_a_local_api_service_is_available_at_once(api: Api) -> None:
    spec = {"group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}
    body = {"metadata": {"name": "v1.example.com"}, "spec": spec}
    response = await api.request(
        "create", body=body, of=("apiregistration.k8s.io", "v1", "apiservices"), form=("Table", "v1")
    )
    assert response.body["rows"][0]["cells"][:3] == ["v1.example.com", "Local", "True"]
