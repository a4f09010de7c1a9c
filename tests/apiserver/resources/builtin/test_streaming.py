"""The subresources that connect to a container."""

import pytest

from tests.support.apiserver.registry import Api

PODS = {"of": ("", "v1", "pods"), "namespace": "default"}


@pytest.mark.parametrize(
    ("node", "subresource", "query", "code", "message"),
    [
        ("", "exec", "", 400, "pod a does not have a host assigned"),
        ("n", "log", "container=x", 400, "container x is not valid for pod a"),
        ("n", "log", "", 501, "pods/log is not available: crdkit runs no nodes or containers"),
        ("", "proxy", "", 501, "pods/proxy is not available: crdkit runs no nodes or containers"),
    ],
)
async def test_connections_fail_clearly(
    api: Api, node: str, subresource: str, query: str, code: int, message: str
) -> None:
    assert (await api.request("get", "a", subresource=subresource, **PODS)).code == 404
    spec = {"nodeName": node, "containers": [{"name": "c", "image": "i"}]}
    await api.request("create", body={"metadata": {"name": "a"}, "spec": spec}, **PODS)
    response = await api.request("get", "a", subresource=subresource, query=query, **PODS)
    assert (response.code, response.message) == (code, message)
