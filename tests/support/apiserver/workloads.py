"""Minimal workloads, and a client for one object."""

from crdkit.apimachinery.meta.types import Json, JsonObject
from tests.support.apiserver.registry import MERGE, Api, ApiResponse


def pod_template(**spec: Json) -> JsonObject:
    return {
        "metadata": {"labels": {"app": "shop"}},
        "spec": {"containers": [{"name": "app", "image": "app:1"}], **spec},
    }


def workload(**spec: Json) -> JsonObject:
    return {"spec": {"selector": {"matchLabels": {"app": "shop"}}, "template": pod_template(), **spec}}


def job(**spec: Json) -> JsonObject:
    return {"spec": {"template": pod_template(restartPolicy="Never"), **spec}}


class ObjectClient:
    """Sends requests for the object default/a of a resource such as ``apps/v1/deployments``."""

    def __init__(self, api: Api, resource: str) -> None:
        self._api, self._resource = api, tuple(resource.split("/"))

    async def request(self, verb: str, body: Json = None, **options: Json) -> ApiResponse:
        name = "" if verb == "create" else "a"
        return await self._api.request(verb, name, body, of=self._resource, namespace="default", **options)

    async def create(self, obj: JsonObject, **metadata: Json) -> JsonObject:
        response = await self.request("create", {"metadata": {"name": "a", **metadata}, **obj})
        assert response.code == 201, response.body
        return response.body

    async def patch(self, subresource: str = "", **patch: Json) -> ApiResponse:
        return await self.request("patch", patch, type=MERGE, subresource=subresource, query="fieldManager=patcher")
