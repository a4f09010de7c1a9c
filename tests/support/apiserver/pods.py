"""Builds pod specs from YAML fragments, and sends requests for pods."""

import yaml

from crdkit.apimachinery.meta.types import Json, JsonObject
from tests.support.apiserver.registry import Api, ApiResponse

PODS = {"of": ("", "v1", "pods"), "namespace": "default"}
STRATEGIC = "application/strategic-merge-patch+json"


async def create(api: Api, fragment: str = "", **metadata: Json) -> Json:
    body = {"metadata": {"name": "a", **metadata}, "spec": pod_spec(fragment)}
    response = await api.request("create", body=body, **PODS)
    assert response.code == 201, response.body
    return response.body


async def patch(api: Api, subresource: str = "", name: str = "a", **body: Json) -> ApiResponse:
    return await api.request("patch", name, body, subresource=subresource, type=STRATEGIC, **PODS)


def pod_spec(fragment: str | JsonObject = "") -> JsonObject:
    """Return a spec with the fragment's fields. Its "container" is merged into the only container."""
    fields = yaml.safe_load(f"{{{fragment}}}") if isinstance(fragment, str) else dict(fragment)
    return {"containers": [{"name": "app", "image": "app:1", **fields.pop("container", {})}], **fields}
